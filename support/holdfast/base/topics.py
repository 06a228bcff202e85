"""The three tags by which a product owner finds scenarios."""

TOPICS = {
    "journey": "a customer's task works from start to finish. No fault is injected",
    "failover": "a standby instance is ready, and takes over when the active one fails or hands over",
    "self-healing": "a failed or stuck part recovers without manual action",
}
