# The gateway reuses the embedded cluster's Traefik image, which exists on the install route `prebuilt`.
- names: [localhost/holdfast/gateway-backend:1]
  containerfile: images/Containerfile
