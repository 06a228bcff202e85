- op: add
  path: /spec/template/spec/containers/0/image
  value: localhost/holdfast/hello-dd:1
- op: add
  path: /spec/template/spec/containers/0/envFrom
  value: [{configMapRef: {name: hello-dd-settings}}]
# A busy node shares CPU in proportion to requests. With the component's 10m, a service would be starved under load.
- op: add
  path: /spec/template/spec/containers/0/resources/requests/cpu
  value: 40m
