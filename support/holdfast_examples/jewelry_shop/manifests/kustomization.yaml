# The whole shop. This is the only manifest that sets its namespace.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: jewelry-shop
resources:
  - budget.yaml
  - network-policies.yaml
  - network-policies-stores.yaml
  - configuration.yaml
  - configuration-backup.yaml
  - configuration-database.yaml
  - configuration-front.yaml
  - database.yaml
  - backup.yaml
  - cache.yaml
  - application.yaml
  - workers.yaml
  - front.yaml
labels:
  - pairs: {app.kubernetes.io/part-of: jewelry-shop}
    includeTemplates: true
patches:
  - path: ../../common/manifests/patroni/member.yaml
    target: {kind: StatefulSet, name: jewelry-shop-db}
  - path: backup-member.yaml
  - path: ../../common/manifests/pod-settings.yaml   # settings shared by all pods
    target: {kind: Deployment|StatefulSet|Job}
  - path: shop-settings.yaml       # settings shared by the application's long-running pods
    target: {kind: Deployment, name: django|celery-worker|celery-beat}
