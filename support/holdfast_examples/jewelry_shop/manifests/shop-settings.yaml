- op: add
  path: /spec/template/spec/automountServiceAccountToken
  value: false
- op: add
  path: /spec/template/spec/volumes
  value: [{name: run, emptyDir: {medium: Memory, sizeLimit: 32Mi}}]
- op: add
  path: /spec/template/spec/containers/0/volumeMounts
  value: [{name: run, mountPath: /run/shop}]
- op: add
  path: /spec/template/spec/containers/0/envFrom
  value: [{configMapRef: {name: app-config}}]
- op: add
  path: /spec/template/spec/containers/0/env
  value:
    - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
    - {name: SHOP_SERVICE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['component']"}}}
    - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: postgres-secrets, key: app-password}}}
    - {name: POSTGRES_PLATFORM_PASSWORD, valueFrom: {secretKeyRef: {name: postgres-secrets, key: platform-password}}}
    - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: redis-secrets, key: password}}}
    # Optional: without it every pod signs with a key of its own and warns about it.
    - {name: DJANGO_SECRET_KEY, valueFrom: {secretKeyRef: {name: app-secrets, key: DJANGO_SECRET_KEY, optional: true}}}
