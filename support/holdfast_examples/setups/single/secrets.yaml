postgres: {password: random}
valkey: {password: random}
valkey-authority: {ca.crt: authority}
valkey-tls: {leaf: {name: valkey, for: [server, client]}}
