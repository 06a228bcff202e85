notes-database: {password: random}
notes-authority: {ca.crt: authority}
notes-tls: {leaf: {name: notes.example.test, for: [server]}}
expired-tls: {leaf: {name: other.example.test, for: [server], days: -1}}   # for the sabotage WB-S-09
