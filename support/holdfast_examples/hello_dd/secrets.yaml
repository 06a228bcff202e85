# Secrets made at delivery and kept at redelivery: name -> key -> how the value is made.
hello-dd-postgres:
  INVENTORY_PASSWORD: random
  PRICING_PASSWORD: random
  ORDERS_PASSWORD: random
  ACCEPTANCE_RO_PASSWORD: random
hello-dd-failure-mode:
  TOKEN: random
