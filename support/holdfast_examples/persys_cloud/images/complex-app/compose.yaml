# Two services that show their variables. Without a value for its port a service publishes none.
services:
  web:
    image: localhost/persys-web:1
    environment: {DB_HOST: "${DB_HOST}", API_KEY: "${API_KEY}"}
    ports: ["${WEB_PORT}:80"]
  worker:
    image: localhost/persys-web:1
    environment: {DB_HOST: "${DB_HOST}", API_KEY: "${API_KEY}"}
    ports: ["${WORKER_PORT}:80"]
