namespace: b-market
prefix: b-
