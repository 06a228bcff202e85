# What both databases have beside the common server.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any                          # the target of the patch decides
spec:
  template:
    spec:
      volumes:
        - {name: sql, configMap: {name: svetu-sql}}
      containers:
        - name: postgres
          resources:
            requests: {cpu: 120m, memory: 96Mi}   # it works within the 500 ms of a call, too
            limits: {memory: 384Mi}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 256Mi}}
