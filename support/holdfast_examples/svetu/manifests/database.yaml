# A patch for both databases, on top of the examples' common PostgreSQL server.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any                          # ignored: the patch's target selects the objects
spec:
  template:
    spec:
      volumes:
        - {name: sql, configMap: {name: svetu-sql}}
      containers:
        - name: postgres
          resources:
            requests: {cpu: 120m, memory: 96Mi}   # its queries count towards a call's 500 ms timeout
            limits: {memory: 384Mi}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 256Mi}}
