orders-app: {username: {text: app}, password: random}
archive-writer: {id: {text: writer}, secret: random}
archive-reader: {id: {text: reader}, secret: random}   # for the databases that restore drills create
