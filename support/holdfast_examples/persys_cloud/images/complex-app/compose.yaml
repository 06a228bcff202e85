# Two services that show their environment variables. A service publishes no port if its port variable is unset.
services:
  web:
    image: localhost/persys-web:1
    environment: {DB_HOST: "${DB_HOST}", API_KEY: "${API_KEY}"}
    ports: ["${WEB_PORT}:80"]
  worker:
    image: localhost/persys-web:1
    environment: {DB_HOST: "${DB_HOST}", API_KEY: "${API_KEY}"}
    ports: ["${WORKER_PORT}:80"]
