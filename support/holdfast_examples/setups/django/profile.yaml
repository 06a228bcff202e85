# Django's admin site, a third-party application, with PostgreSQL under Patroni and Redis as its session cache. Celery
# uses the same Redis as its broker.
promises: [web]
cluster: {namespace: django}
workloads:
  server: {deployment: django, replicas: 2, port: 8000, health: /healthz}
  worker: {deployment: worker, replicas: 2}
postgres:
  pages:
    statefulset: orders-db
    replicas: 3
    service: orders-db
    account: {secret: postgres-secrets/superuser-password, user: postgres, database: postgres}
    patroni: {}
redis:
  sessions:
    statefulset: redis
    service: redis
    password: redis/password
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
      reads the page:
        get: /pages/{id}/
        expect: {contains: ["<title>{title}</title>", "{text}"]}
      is asked to sign in for the list of pages:
        get: /admin/flatpages/flatpage/
        expect: {status: 302, headers: {Location: /admin/login/}}
      orders a report:
        submit: /reports/
        form: {name: "{id}"}
        expect: {status: 202}
        confirmed_by: finds the report
        undone_by: deletes all new pages
      sees that the report is being made:
        get: /reports/{id}/
        expect: {json: {$.running: true}}
        keep: {worker: $.worker}
      finds the report:
        get: /admin/flatpages/flatpage/?q={id}
        expect: {contains: [">/{id}/</a>", ">Report</td>"]}
        wait_s: 20
    background: {workers: [worker], job: orders a report, running: sees that the report is being made}
    journey: {first: signs in, again: publishes the page "News"}
allow: {cordon: "Only tests run on these nodes."}
