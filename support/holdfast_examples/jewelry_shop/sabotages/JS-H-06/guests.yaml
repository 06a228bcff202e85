apiVersion: v1
kind: Pod
metadata: {name: idle-1, labels: {app: idle}}
spec:
  automountServiceAccountToken: false
  containers:
    - {name: idle, image: localhost/holdfast/shop:1, command: [tini, --, sleep, infinity]}
---
apiVersion: v1
kind: Pod
metadata: {name: idle-2, labels: {app: idle}}
spec:
  automountServiceAccountToken: false
  containers:
    - {name: idle, image: localhost/holdfast/shop:1, command: [tini, --, sleep, infinity]}
---
apiVersion: batch/v1
kind: Job
metadata: {name: done}
spec:
  template:
    metadata: {labels: {app: done}}
    spec:
      automountServiceAccountToken: false
      restartPolicy: Never
      containers:
        - {name: done, image: localhost/holdfast/shop:1, command: ["true"]}
