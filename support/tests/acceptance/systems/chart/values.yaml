kind: Deployment
replicas: 2
image: ""
