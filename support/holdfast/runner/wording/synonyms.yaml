# The other words in which a step may be written. A key is a wording of holdfast's steps, and its list means the same.
# This table is used only for a step that matches no definition as it stands.

# ---- Words that may be replaced in any shipped step ----

# The spellings that the shipped features and `holdfast steps` use.
preferred:
  an instance: a pod
  instance: pod
  instances: pods
  machine: node
  machines: nodes
  leading: primary
  leader: primary
  copy of the: replica of the
  to a copy: to a replica
  freezes: hangs
  stops answering: hangs
  emptied for maintenance: drained
  is released: is deployed
  the name service: DNS
  cache watcher: Sentinel
  the watchdog of: Patroni on
  front: proxy
  entrance: ingress
  figures: metrics
  stores something that no customer is told about: stores unconfirmed writes

words:
  one copy of the: [a replica of the, a standby of the]
  an instance: [one pod, one instance]
  an instance of the cache watcher: [a Sentinel, one Sentinel]
  every instance of the cache watcher: [every Sentinel]
  cache watcher: [Sentinels]
  the cache watcher: [Sentinel]
  watcher: [Sentinel]
  watchers: [Sentinels]
  watchdog: [Patroni]
  the watchdog: [Patroni]
  name service: [DNS]
  entrances: [ingresses]
  copy: [replica, standby]
  copies: [replicas, standbys]
  leading: [master]
  leader: [master]
  released: [deployed]
  processor: [CPU]
  customer: [user, visitor]
  customers: [users, visitors]
  website: [site]
  database: [db, DB, database server]
  is silent: [does not respond]
  writing: [saving data]
  copier: [sync service]
  the engine of this server: [the container engine of this server]
  the way to this server: [the connection to this server]
  the DNS server is as before: [the DNS server works again]
  the entry of a scheduler is deleted from the database: [the leading scheduler loses its entry in the database]
  the record of the work: [the record of the workflow]
  the table of usage: [the usage table]
  a copy of the cache: [a former primary of the cache]
