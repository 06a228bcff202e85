apiVersion: batch/v1
kind: Job
metadata:
  name: report
spec:
  template:
    metadata:
      labels: {application: patroni, cluster-name: orders-db}
    spec:
      restartPolicy: Never
      securityContext: {runAsNonRoot: true, runAsUser: 10002}
      containers:
        - name: report
          image: localhost/holdfast/postgres:1
          command: ["true"]
