# Django's admin site: two web pods, two Celery workers, the set-up `patroni` with safe settings, and one Redis.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: django
resources: [../../patroni/manifests, cache.yaml, website.yaml, worker.yaml]
configMapGenerator:
  - name: postgres-config
    behavior: merge
    files: [../../patroni/sabotages/PG-H-01/safe.yml, three.yml]
  - name: django-settings
    files: [settings.py, urls.py, reports.py, gunicorn.conf.py, prepare.py, ../sabotages/spent_pool.py]
  - name: django-switches
    literals: [SABOTAGE=]
generatorOptions: {disableNameSuffixHash: true}   # a change must not restart all members at once
patches:
  - path: ../../../common/manifests/pod-settings.yaml
    target: {kind: Deployment}
  - path: ../../../common/manifests/pod-settings.yaml
    target: {kind: StatefulSet, name: redis}
