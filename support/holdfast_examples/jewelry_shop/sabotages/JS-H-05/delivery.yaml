namespace: jewelry-shop-b
