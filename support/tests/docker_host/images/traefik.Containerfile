# Stands in for traefik:v3.7.
FROM debian:12-slim
COPY traefik /usr/local/bin/traefik
EXPOSE 80
ENTRYPOINT ["traefik"]
