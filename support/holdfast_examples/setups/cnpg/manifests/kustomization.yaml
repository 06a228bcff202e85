# CloudNativePG, a PostgreSQL cluster and its backup archive. module.yaml is the upstream manifest: see delivery.yaml.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: orders
resources: [module.yaml, archive.yaml, database.yaml]
patches:
  - path: operator.yaml
  # Remove the admission webhooks, which would have to be running before the first Cluster can be applied. Without them,
  # the operator validates each resource itself.
  - target: {kind: MutatingWebhookConfiguration|ValidatingWebhookConfiguration|Service, name: cnpg-.*}
    patch: |
      $patch: delete
      kind: any
      metadata: {name: any}
