# The gateway is the Traefik of the embedded cluster's route `prebuilt`.
- names: [docker.io/holdfast/gateway-backend:1]
  containerfile: images/Containerfile
