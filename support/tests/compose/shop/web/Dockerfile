FROM debian:12-slim
RUN apt-get update \
 && apt-get install -y --no-install-recommends curl python3 python3-psycopg2 python3-redis \
 && rm -rf /var/lib/apt/lists/*
COPY app.py /app.py
USER 10002
EXPOSE 8000
CMD ["python3", "/app.py"]
