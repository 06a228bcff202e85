FROM python:3.15.1-trixie
RUN apt-get update \
 && apt-get install -y --no-install-recommends curl python3-psycopg2 python3-redis \
 && rm -rf /var/lib/apt/lists/*
COPY app.py /app.py
USER 10002
EXPOSE 8000
CMD ["python3", "/app.py"]
