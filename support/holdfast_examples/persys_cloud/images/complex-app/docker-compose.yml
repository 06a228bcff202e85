# Two services that show their environment variables. WORKLOAD_ID tells holdfast which containers an order has created.
name: ${WORKLOAD_ID}
services:
  web:
    image: localhost/persys-web:1
    environment: {DB_HOST: "${DB_HOST}", API_KEY: "${API_KEY}"}
    ports: ["${WEB_PORT}:80"]
    labels: {workloadId: "${WORKLOAD_ID}"}
    network_mode: bridge   # a network of its own would be left behind
  worker:
    image: localhost/persys-web:1
    environment: {DB_HOST: "${DB_HOST}", API_KEY: "${API_KEY}"}
    ports: ["${WORKER_PORT}:80"]
    labels: {workloadId: "${WORKLOAD_ID}"}
    network_mode: bridge
