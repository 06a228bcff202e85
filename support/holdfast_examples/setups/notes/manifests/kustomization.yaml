# A website for notes: two pods and one database.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: notes
resources: [database.yaml, website.yaml]
configMapGenerator:
  - name: notes-sql
    files: [notes.sql]
  - name: notes-settings
    files: [kinto.ini, prepare.py, ../sabotages/stale_pool.py]
  - name: notes-urls
    envs: [urls.env]
generatorOptions: {disableNameSuffixHash: true}   # the database reads its file once: a change must not restart it
patches:
  - path: ../../../common/manifests/postgres/server.yaml
    target: {kind: StatefulSet}
  - path: ../../../common/manifests/pod-settings.yaml
    target: {kind: Deployment}
