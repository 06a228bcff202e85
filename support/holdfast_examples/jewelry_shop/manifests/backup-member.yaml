# Adds a pgBackRest server to each database pod, from which the repository host pulls its backups.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: jewelry-shop-db
spec:
  template:
    spec:
      volumes:
        - {name: pgbackrest, configMap: {name: pgbackrest-config}}
        - {name: authority, secret: {secretName: pgbackrest-authority}}
        - {name: member, secret: {secretName: pgbackrest-member, defaultMode: 0440}}
      containers:
        - name: postgres
          args: [bash, -c, "setsid -f bash -c 'while :; do pgbackrest server; sleep 5; done'; exec postgres-start"]
          env: [{name: PGBACKREST_CONFIG, value: /etc/pgbackrest/member.conf}]
          volumeMounts:
            - {name: pgbackrest, mountPath: /etc/pgbackrest, readOnly: true}
            - {name: authority, mountPath: /etc/tls/authority, readOnly: true}
            - {name: member, mountPath: /etc/tls/member, readOnly: true}
