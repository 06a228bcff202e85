# Decides which examples of the shared steps are offered: by `holdfast steps`, in editors and as suggestions.
# A step that is not offered still runs if a feature has it.

# An example with one of these phrases is offered only to a profile that meets the need. A need is what follows
# `@needs.` in a tag, or a top-level key of the profile. `system` is met by a profile that promises a system's features.
needs:
  system:
    - shop
    - sale
    - buy
    - installation
    - installed
    - value
    - the proxy calls
    - every answer comes
    - every request reaches
    - every running pod has served
    - the number of customers grows
    - the application runs with
    - the application was taken out
    - every part of the system
    - the whole system
    - a pod of every part
    - the first replica
    - the second replica
    - a pod that
    - the refused pod
    - the pod gets
    - a wrong database address
  commands: [the command]
  clients: [the client]
  existing_data: [the existing data]
  traces: [the trace]
  quota: [resource quota, storage limits]
  configuration: [required setting, current passwords, current settings, no password]
  workloads.autoscaler:
    [autoscaler, number of pods, a rush, the rush, enough pods, one pod too few, one pod too many]
  workloads.reaches: [try to reach, every attempt is blocked]
  web: [customer, customers, requests to the other pods, hanging pod, DNS, the page, the response status, website is used]
  workloads:
    [a new version, a version, the current version, the deployment, the release, two pods, the second pod,
     every pod uses]
  cluster:
    [node, zone, Kubernetes, CPU, memory, disk, autoscaler, quota, maintenance, a new version, a version,
     the current version, the deployment, the release, hanging pod, ingress]
  web.job: [job, jobs]
  web.sign_in: [signed in, signed out]
  web.write: [customers are writing, customers are saving data, confirmed to customers]
  web.https_address: [browsers]
  web.uses: [that it uses]
  web.dependency: [dependency]
  database.failover: [new primary database, more than one primary database, the former primary]
  cache.failover: [new primary cache server, more than one primary cache server, a former primary of the cache]
  database.switchover: [database hands over]
  database.external: [the address of the database]
  cache.external: [the address of the cache]
  database.fail_over:
    [database is failed over, the database is not empty, the database accepts writes again within the time]
  cache.fail_over: [cache is failed over, the cache is not empty, the cache accepts writes again within the time]
  redis.sentinel: [Sentinel]
  postgres.patroni: [Patroni]
  postgres.copies: [every replica has, a replica that stays down, the replicas refuse]
  postgres.backup: [backup is not older]
  postgres.restore: [restored, backup interval]
  postgres.tables: [foreign keys]

# The example that stands for its step, if it fits the profile.
first:
  - customers are using the website
  - after the failure has ended
  - the website is healthy
  - the website has
