# Secrets made at delivery and kept at redelivery: name -> key -> how the value is made.
persys-ca: {ca.crt: authority}
api-gateway-tls: {leaf: {name: api-gateway, for: [server, client]}}
prow-scheduler-tls: {leaf: {name: prow-scheduler, for: [server, client]}}
agent-hmac: {AGENT_SECRET: hmac}
gateway-jwt: {JWT_KEY: random}
github-oauth: {GITHUB_CLIENT_SECRET: random}
# For the suite alone: it plays a customer, an operator, and those who must be refused.
customer-tls: {leaf: {name: customer-anna, for: [client]}}
operator-tls: {leaf: {name: persys-operator, for: [client]}}
expired-tls: {leaf: {name: customer-anna, for: [client], days: -1}}
server-only-tls: {leaf: {name: customer-anna, for: [server]}}
