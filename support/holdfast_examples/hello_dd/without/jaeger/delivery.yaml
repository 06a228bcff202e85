absent: [Deployment/trace-store]
