# Stands in for python:3.11, which has libpq too.
FROM debian:12-slim
RUN apt-get update \
 && apt-get install -y --no-install-recommends python3 libpq5 ca-certificates \
 && rm -rf /var/lib/apt/lists/* \
 && ln -s /usr/bin/python3 /usr/local/bin/python3 \
 && ln -s /usr/bin/python3 /usr/local/bin/python
ENV LANG=C.UTF-8
CMD ["python3"]
