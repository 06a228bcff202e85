namespace: b-databases
prefix: b-
wait_for: [StatefulSet/orders-db, Job/report]
