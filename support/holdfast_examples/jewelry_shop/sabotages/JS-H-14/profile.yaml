own: {served_by_header: false}
