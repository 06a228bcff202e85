# Describes the jewelry shop as a generic website. It keeps every promise of features/web except WB-107.
promises: [web]
cluster: {namespace: jewelry-shop}
workloads:
  front: {deployment: nginx, replicas: {at_least: 2}, port: 8080, health: /nginx-health}
  application:
    deployment: django
    autoscaler: {name: django-hpa, min: 3, max: 5, cpu_percent: 300, memory_average: 280Mi}
    port: 8000
    health: /health/
web:
  shop: {url: "http://jewelry-shop.local", page: /accounts/login/, contains: Sign in, workloads: [front, application]}
