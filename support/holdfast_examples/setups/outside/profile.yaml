# Django's admin site with PostgreSQL and Redis outside the cluster. Their provider has a failover API.
promises: [postgres, redis, web]
cluster: {namespace: outside}
observer: {image: "localhost/holdfast/observer:1"}
workloads:
  server: {deployment: django, replicas: 2, port: 8000, health: /healthz}
postgres:
  pages:
    external: {host: pages.outside.test, port: 5432}
    account: {secret: pages/password, user: holdfast, database: holdfast}
    tls: false   # these servers have no TLS; leave this out for a real provider
    fail_over: [curl, -fsS, --noproxy, "*", -X, POST, "http://198.18.0.101:8080/failover"]
    back_within_s: 30
redis:
  sessions:
    external: {host: sessions.outside.test, port: 6379}
    password: redis/password
    tls: false
    fail_over: [curl, -fsS, --noproxy, "*", -X, POST, "http://198.18.0.103:8080/failover"]
    back_within_s: 30
web:
  admin:
    url: http://django:8000
    page: /pages/welcome/   # read from the database at every request
    contains: Welcome
    workloads: [server]
    uses: [pages, sessions]
    actions:
      signs in:
        submit: /admin/login/?next=/admin/
        form: {username: admin, password: "{secret:django-admin/password}"}
        sign_in: true
      publishes the page "{title}":
        submit: /admin/flatpages/flatpage/add/
        form: {url: "/{id}/", title: "{title}", content: "{text}", sites: 1}
        values: {text: Open as usual.}
        expect: {headers: {Location: /admin/flatpages/flatpage/}}
        confirmed_by: finds the page in the list
        undone_by: deletes all new pages
      finds the page in the list:
        get: /admin/flatpages/flatpage/?q={id}
        expect: {contains: [">/{id}/</a>", ">{title}</td>"]}
      deletes all new pages:
        submit: /admin/flatpages/flatpage/?q={prefix}
        form: {action: delete_selected, select_across: 1, _selected_action: 0, post: "yes"}
    journey: {first: signs in, again: publishes the page "News"}
allow:
  node_agent: Only tests run on these nodes.
  fail_over:
    pages.outside.test: Only tests use it.
    sessions.outside.test: Only tests use it.
