# The price service works, but its health check never passes.
services:
  pricing-service:
    healthcheck:
      test: [CMD, curl, --fail, --silent, --show-error, "http://127.0.0.1:8002/nowhere"]
      start_period: 5s
