cache: {password: random}
