- op: add
  path: /spec/template/spec/containers/0/image
  value: holdfast/hello-dd:1
- op: add
  path: /spec/template/spec/containers/0/envFrom
  value: [{configMapRef: {name: hello-dd-settings}}]
# Who asks for more gets more when the processors are busy; with the component's 10m a crowd makes a service wait its turn.
- op: add
  path: /spec/template/spec/containers/0/resources/requests/cpu
  value: 40m
