# Applied when SeaweedFS has not been added: no archive, no backup, and an image without Barman.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: Service|PersistentVolumeClaim|Deployment|Backup, name: archive|first}
    patch: |
      $patch: delete
      kind: any
      metadata: {name: any}
  - target: {kind: ImageCatalog}
    patch: |
      - {op: replace, path: /spec/images/0/image, value: "localhost/holdfast/postgres:1"}
  - target: {kind: Cluster}
    patch: |
      - {op: remove, path: /spec/backup}
      - {op: remove, path: /spec/postgresql/parameters/archive_timeout}
      - {op: replace, path: /spec/resources/limits/memory, value: 320Mi}
