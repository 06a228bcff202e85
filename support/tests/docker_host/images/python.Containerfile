# Stands in for the public Python image, which has libpq too.
FROM debian:12-slim
RUN apt-get update \
 && apt-get install -y --no-install-recommends libpq5 ca-certificates \
 && rm -rf /var/lib/apt/lists/*
ADD python.tar /usr/local/
ENV LANG=C.UTF-8
CMD ["python3"]
