redis: {password: random, sentinel-password: random}
