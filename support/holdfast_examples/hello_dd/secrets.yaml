# Secrets that are generated on the first deployment and kept afterwards: name -> key -> how to generate the value.
hello-dd-postgres:
  INVENTORY_PASSWORD: random
  PRICING_PASSWORD: random
  ORDERS_PASSWORD: random
  ACCEPTANCE_RO_PASSWORD: random
hello-dd-failure-mode:
  TOKEN: random
