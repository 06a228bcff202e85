# Secrets that are generated at the first deployment and then kept: name -> key -> how to generate the value.
persys-ca: {ca.crt: authority}
api-gateway-tls: {leaf: {name: api-gateway, for: [server, client]}}
prow-scheduler-tls: {leaf: {name: prow-scheduler, for: [server, client]}}
agent-hmac: {AGENT_SECRET: hmac}
gateway-jwt: {JWT_KEY: random}
github-oauth: {GITHUB_CLIENT_SECRET: random}
# Only for tests: holdfast acts as a customer, an operator, and clients that must be rejected.
customer-tls: {leaf: {name: customer-anna, for: [client]}}
operator-tls: {leaf: {name: persys-operator, for: [client]}}
expired-tls: {leaf: {name: customer-anna, for: [client], days: -1}}
server-only-tls: {leaf: {name: customer-anna, for: [server]}}
