"""The three tags by which a product owner finds scenarios."""

TOPICS = {
    "journey": "a customer's task works from start to finish. No fault is injected",
    "failover": "another pod or server is ready, and takes over when one fails or hands over",
    "self-healing": "a failed or stuck part recovers without manual action",
}
