cluster: {namespace: jewelry-shop-b}
