site-authority: {ca.crt: authority}
site-tls: {leaf: {name: site.example.test, for: [server]}}
