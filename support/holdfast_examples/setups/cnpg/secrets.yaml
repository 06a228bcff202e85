orders-app: {username: {text: app}, password: random}
