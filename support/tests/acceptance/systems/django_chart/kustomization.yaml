# What the chart needs: the stores and settings of the set-up `django`, and the code of the application `banners`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: holdfast-watch
resources: [../../../../holdfast_examples/setups/django/manifests]
configMapGenerator:
  - name: banners
    files: [banners/middleware.py, banners/models.py, banners/settings.py]
  - name: banners-migrations
    literals: [__init__.py=]   # Django ignores the migrations of a namespace package
    files:
      - banners/migrations/0001_initial.py
      - banners/migrations/0002_add_link.py
      - banners/migrations/0003_backfill_under_lock.py
      - banners/migrations/0004_drop_colour.py
      - banners/migrations/0005_index_text.py
      - banners/migrations/0006_misspelt_column.py
generatorOptions: {disableNameSuffixHash: true}
patches:
  # The chart deploys the website, and no test needs the workers.
  - target: {kind: Deployment|Service|PodDisruptionBudget, name: django|worker}
    patch: |
      $patch: delete
      kind: any
      metadata: {name: any}
