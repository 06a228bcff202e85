namespace: gateway
kustomization: manifests
wait_for: [Deployment/traefik, StatefulSet/portal, Deployment/api-stable, Deployment/api-canary]
