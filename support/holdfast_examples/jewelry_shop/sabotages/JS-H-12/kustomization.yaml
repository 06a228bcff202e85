# Every image under another tag.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
images:
  - {name: localhost/holdfast/shop, newTag: blue}
  - {name: localhost/holdfast/nginx, newTag: blue}
  - {name: localhost/holdfast/postgres, newTag: blue}
  - {name: localhost/holdfast/pgbackrest, newTag: blue}
  - {name: localhost/holdfast/redis, newTag: blue}
