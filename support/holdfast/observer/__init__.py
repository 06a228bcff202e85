"""The observer: an in-cluster agent that runs queries and probes, and the client that reads its journal."""
