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
  one copy of the: a replica of the
  a copy of the cache: a former primary of the cache
  is silent: does not respond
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
  leading: [master]
  leader: [master]
  released: [deployed]
  processor: [CPU]
  customer: [user, visitor]
  customers: [users, visitors]
  website: [site]
  database: [db, DB, database server]
  writing: [saving data]
  copier: [sync service]
  the engine of this server: [the container engine of this server]
  the way to this server: [the connection to this server]
  the DNS server is as before: [the DNS server works again]
  the entry of a scheduler is deleted from the database: [the leading scheduler loses its entry in the database]
  the record of the work: [the record of the workflow]
  the table of usage: [the usage table]

# ---- Whole sentences, in a team's features ----
#
# Each line below a key is one way to say it, and must match the step from its first word to its last.
#
#   pod/instance     one of these words          [the], [a | one of]   may be left out
#   (a b | c)        one of these phrases        crash~                also crashes, crashed, crashing
#   <target>         any wording of the phrase "target"; in the key, what that wording means
#
# A step that fits two keys is ambiguous, and is rejected. A key that ends in ? is only suggested, and never run.
# <duration>, <percent>, <rest> (100 % minus a percentage), <percentile> (p95) and <word> are built in.

# These are replaced first, so the lines below need only the key.
forms:
  "": [should, must, shall, will, do, does, did, "'s", "'", ","]
  is: [are, was, were, be, is being, are being, has been, have been]
  is not: [not be, has not been, have not been]
  is never: [never be]
  has: [have, had]
  a: [an]
  "1 second": [a second]
  "1 minute": [a minute]
  "30 seconds": [half a minute]

numbers: {
  one: 1, two: 2, three: 3, four: 4, five: 5, six: 6, seven: 7, eight: 8, nine: 9, ten: 10, fifteen: 15, twenty: 20,
  thirty: 30, forty: 40, fifty: 50, sixty: 60, ninety: 90,
}

# The profile adds its own names to these, and they take precedence. Together they make the phrases <website>,
# <workload>, <service> (a website or its only workload), <store>, <external store> (one that a provider runs), and
# <server> (a store, as in "one cache server"). <named server> is one of several stores of a kind, <unnamed store> is
# any other, and <store entry> is either, for the steps that take a name without quotes.
names:
  website: [website, site, web site, app, web app, application, web application, service, shop]
  database: [database, db]
  cache: [cache]
  queue: [queue, message queue, broker, message broker]
  postgres: [postgres, postgresql, pg]
  redis: [redis, valkey]
  mysql: [mysql, mariadb]
  mongodb: [mongodb, mongo]
  kafka: [kafka]
  rabbitmq: [rabbitmq, rabbit]

phrases:
  the: "[the | our | my]"
  a: a/one/1 [single | random]
  one of: (one | any) of <the>
  all: every/each | all [of] <the>
  is: is | get~ | got | has got
  we: we/I/somebody/someone/kubernetes [has] | a/the operator/admin/engineer/developer/team [has]
  customers: customer~/user~/visitor~/shopper~/people
  users: <customers> | client~
  primary: "[current] primary/master/leader/leading"
  pod: pod/instance
  pods: pods/instances
  node: "[kubernetes | worker] node/machine/host"
  replica: "[read] replica/standby/secondary/follower"
  replicas: "[read] replicas/standbys/secondaries/followers"
  hosting: of | with | [that | which] [is] run~/host~/hold~/carrying/carries
  requests: "[the] [<users> | http] request~"
  fail: "[has] fail~ | <is> dropped/lost/rejected | return~/get~ [a] error~"
  succeed: "[has | still] succeed~ | is successful/served"
  stays: is | stay~ | remain~
  below: below | under | less/lower/fewer/shorter/faster than | <
  at most: at most | up to | no/not more/longer/higher than | <=
  above: above | over | more/longer/higher/greater than | >
  stays at most: <stays> <at most> | not/never (exceed~ | go~/rise~ <above>) | is never/not <above>
  always: always | continuously | constantly | steadily | all the time
  meanwhile: |
    [meanwhile | at all | throughout]
    during the failure/fault/outage/failover/crash/restart/drain/deploy/deployment/rollout/release/update
  within:
    within <duration>: (within | in) [<below> | <at most>] <duration> [or less] | after (<below> | <at most>) <duration>
  for:
    for <duration>: for <duration>
    for up to <duration>: for <at most> <duration>
  is back: |
    (is | come~ | came) back [up | online] [again]
    [has] recover~ [automatically | by itself]
    (is | become~) (up [and running] | available | reachable | online) [again]
    [is] work~/respond~/answer~ again
    [is] serve~ [<users> | requests | traffic | pages] again
  is healthy: (is | become~) [fully] healthy/ready [again] | [has | is] fully recover~
  data: "[the] [confirmed | committed | acknowledged | saved] data/write~/record~/transaction~"
  version: a/the new version/release | a release/update
  latency: "[request] latency | response time~"
  error rate: "[the] [request | http] error/failure rate"
  success rate: "[the] (success rate | availability)"
  downtime: "[the] downtime/outage"

  part:
    <website>: <website>
    <workload>: <workload> [service | deployment | workload | app]

  # Where the store is left out, the step has one reading for each kind of store in the profile.
  the primary:
    the primary <server>: |
      <the> <primary> [<server>] [<pod> | server]
      <the> <server> <primary> [<pod> | server]
      <the> <primary> [<pod> | server | database] of <the> <server>
    the primary <server>?: <the> <server>

  one pod:
    a pod of the <part>: |
      (<a> | the) (<pod> | replica) of <the> <part>
      (<a> | the) <part> (<pod> | replica)
      <one of> <part> (<pods> | replicas)
      <one of> (<pods> | replicas) of <the> <part>
    a pod of the <part>?: <a> [<word>] <pod> | <word> <part> <pods> | <word> <pods> of <the> <part>

  all pods:
    every pod of the <part>: |
      <all> (<pod> | <pods> | replica~) of <the> <part>
      <all> <part> (<pod> | <pods> | replica~)
    every pod of the <part>?: <all> (<pod> | <pods>) | <the> <part> <pods> | <the> <pods> of <the> <part>

  target:
    <pod target>: <pod target>
    <whole target>: <whole target>

  # To delete one of these would mean more than to delete its pods.
  whole target:
    a pod of the <part>: <the> <part>
    every pod of the <part>: <the> [whole | entire] <part>
    every <server>: <all> <server> | the whole/entire <server>
    the <store>: <the> <store> [server]

  pod target:
    <the primary>: <the primary>
    <one pod>: <one pod>
    <all pods>: <all pods>
    the new primary <server>: the new <primary> [<server>] | the new <server> <primary>
    a replica of the <store>: |
      (<a> | the) [<store>] <replica> [<pod>] | (<a> | the) <replica> <store>
      (<a> <replica> | the <replica> | <one of> <replicas>) of <the> <store>
      <one of> [<store>] <replicas>
    every replica of the <store>: |
      <all> [<store>] (<replica> | <replicas>)
      <all> (<replica> | <replicas>) of <the> <store>
    every replica of the <store>?: (both | the) ([<store>] <replicas> | <replicas> of <the> <store>)
    a pod of the <unnamed store>: <a> <pod> of <the> <unnamed store>
    every pod of the <unnamed store>: <all> (<pod> | <pods>) of <the> <unnamed store>
    one <named server>: <a> <pod> of <the> <named server>
    every <named server>: <all> (<pod> | <pods>) of <the> <named server>
    one <server>: |
      <a> <server> [<pod> | server | member]
      <a> server/member of <the> <server>
      <one of> <server> (<pods> | servers | members)
    one <server>?: <a> <server> node | two/2/three/3/some <server> (<pods> | servers | members | nodes)
    one queue server: <one of> brokers
    every queue server: <all> brokers
    every <server>: |
      <all> <server> (<pod> | <pods> | server~ | member~ | brokers)
      <all> server~/member~ of <the> <server>
    the <store>: <the> <store> <pod> | the <pod> of <the> <store>

  a node:
    the node of <the primary>: |
      the <node> <hosting> <the primary>
      the <node> (where | on which) <the primary> [is] run~
      <the primary> <node>
    a node with a pod of the <service>: |
      (<a> | the) <node> <hosting> (<the> <service> | <a> <service> <pod> | <a> <pod> of <the> <service>)
      <a> <service> <node>
    a node with a pod of the website?: (<a> | the) <node> [<hosting> (<one pod> | <the> <part>)]

  goes down: "[has] (fail~ | die~ | go~/went/gone down/offline/away) | (is | become~) down/lost/unavailable"
  fault:
    crashes: "[has | suddenly] crash~ [suddenly | unexpectedly] | <goes down>"
    is killed without warning: |
      <is> [suddenly | forcibly | forcefully] killed/force-killed [without warning | abruptly | with sigkill]
      <goes down> | <is> terminated
    is shut down: |
      <is> [gracefully] shut down [gracefully] | shuts down [gracefully]
      <is> (gracefully terminated/stopped | terminated/stopped gracefully)
      <goes down> | <is> terminated
    crashes?: run~ out of memory | <is> (oom-killed/oomkilled | oom killed)
    is shut down?: <is> stopped/evicted/removed/replaced | stops
    is restarted: "[<is> | has] [gracefully] restart~ [gracefully]"
    hangs: <hangs>
    hangs <for>: (<hangs> | <goes down>) <for>
    is stopped <for>: (<is> stopped | stops | <goes down>) <for>
    is cut off from the network <for>: (<is cut off> | <goes down>) <for>
    is cut off from the <store entry> <for>: |
      (<is> (cut off | disconnected | partitioned) from | cannot reach) <the> <store entry> <for>
      lose~/lost [its | their | the] connection/connectivity/access to <the> <store entry> <for>
  hangs: |
    [is] hang~ | [is | has] hung | freeze~ | froze | <is> frozen/paused
    stop~ responding/answering | (is | become~) unresponsive
  is cut off: |
    <is> (cut off | isolated | partitioned | disconnected) [from the network]
    lose~/lost [its | the] network [connection | connectivity]
  causes fault:
    crashes: crash~ | take~ down
    is killed without warning: kill~ | force-kill~ | terminate~ | take~ down
    is shut down: "[gracefully] shut~ down | terminate~ | take~ down"
    is restarted: "[gracefully] restart~"
  causes lasting fault:
    hangs: freeze~ | froze | pause~ | hang~
    is stopped: stop~
    is cut off from the network: isolate~ | partition~ | disconnect~ | cut~ off
  deploy: deploy~ | release~ | ship~ | roll~ out
  rolling update: a (rolling update/deployment/restart | deploy/deployment/rollout)
  happens: happen~ | run~ | occur~ | is performed/started/triggered/done
  failover:
    <server>: <the> [<primary>] <server> [<primary>] [<is> | has] fail~ over | <the> <primary> fail~ over
  election:
    <server>: |
      (a new | another) (<primary> [<server>] | <server> <primary>) (<is> elected/promoted/chosen | take~/took over)
      (<a> | the | another) [<server>] <replica> (<is> promoted [to <primary>] | take~/took over [as <primary>])
      (<a> | the | another) [<server>] <replica> become~ [the] [new] <primary>
      <the> <server> ([has] fail~ over [to a <replica>] | has/elect~ a new <primary>)
      [the | a] [<server>] failover ([is] complete~ | finish~ | happen~)

given:
  customers are looking at pages: |
    [the | some] <users> [is | keep~] [<always>] browse~/visit~/view~/read~ [<the> <service> | pages] [<always>]
  customers are using the website: |
    [the | some] <users> [is | keep~] [<always>] (use~ | access~ | [active] on) <the> <service> [<always>]
    <the> <service> [is] (receive~/get~/serve~/handle~/has | under) [steady | constant | normal] traffic/requests/load
    <the> <service> is (in use | used | serving <users>)
    [there is] [steady | constant | continuous | normal] [<users>] traffic [is flowing/running] [on/to <the> <service>]
    (<users> | <we>) [is | keep~] send~/make~ requests/traffic [to <the> <service>] [<always>]
    requests/traffic is [<always>] sent to <the> <service> [<always>]
  several customers have signed in: "[some | several] <users> is/has signed/logged in"
  customers are saving data?: <users> [is | keep~] (read~ and write~ [data] | place~/create~/submit~/post~ <word>)
  customers are using the website?: |
    <the> <service> is (up | running | up and running | healthy | available)
    [<word>] <users> is <word> [<word>] [<word>]
    <word> requests per second [is sent] [to <the> <service>]
  customers are saving data: <users> [is | keep~] [<always>] write~/save~ data [<always>]
  data is being saved in the <store> all the time: |
    data/records is [<always>] [being] written/saved/stored [<always>] [to/in/into <the> <store>] [<always>]
    <the> <store> [is] [<always>] (receive~/get~/take~/handle~ writes | written to | under write load) [<always>]
    (<we> | [a] client~) [is | keep~] [<always>] write~/save~ [data] to/in/into <the> <store> [<always>]
    writes is [<always>] going/sent/flowing to <the> <store>
  data is being saved in the <store> all the time?: |
    <the> <service> [is] write~ [data] to <the> <store>
    <the> <store> is (up | running | up and running | healthy | available)
  messages are being sent to the <store> all the time: |
    messages is [<always>] sent/published to <the> <store> [<always>]
    (<we> | [a] producer~) [is | keep~] send~/publish~ messages to <the> <store> [<always>]
  messages are being sent to the queue all the time: |
    messages is [<always>] published/produced [<always>]
    [a] producer~/publisher~ [is | keep~] send~/publish~/produce~ [messages] [<always>]

when:
  <target> <fault>: <target> <fault>
  <all pods> <fault>: <all pods> <fault> (at once | at the same time)
  <target> <causes fault>: <we> <causes fault> <target>
  <pod target> is shut down: |
    <pod target> <is> [gracefully] deleted [gracefully] | <we> [gracefully] delete~ <pod target>
  <all pods> is shut down: <all pods> <is> deleted (at once | at the same time)
  <whole target> is shut down?: <whole target> <is> deleted | <we> delete~ <whole target>
  <target> <causes lasting fault> <for>: <we> <causes lasting fault> <target> <for>
  <target> loses <percent> of its packets <for>: |
    <target> (lose~/drop~ <percent> of [its | the] packets | has/suffer~ <percent> packet loss) <for>
  the disk of <target> is full <for>: |
    (the disk/volume of <target> | <target> disk/volume) (is full | fill~ up) <for>
    <target> (run~/ran | is) out of (disk [space] | storage) <for>
  the node of the primary <server> loses its power?: <a> <node> (<goes down> | crash~)
  <a node> loses its power: |
    <a node> (lose~/lost [its] power | <is> powered/switched off | <goes down>)
    <we> power~/switch~ off <a node>
  <a node> is drained: (<a node> <is> drained | <we> drain~ <a node>) [for maintenance] | <a node> <goes down>
  <a node> loses its power?: <a node> (crash~ | <is> killed | [<is>] reboot~/restart~)
  <a node> is cut off from the network <for>: <a node> <is cut off> <for>
  a new version is deployed: |
    <we> <deploy> [<version>] | <version> <is> <deploy>
    <we> [start~ | perform~ | run~] <rolling update> | <rolling update> <happens>
  a new version of the <part> is deployed: |
    <we> <deploy> [<version> of] <the> <part> | <we> redeploy~ <the> <part>
    [<version> of] <the> <part> <is> (<deploy> | redeployed)
    a new <part> version/release <is> <deploy>
    <we> [start~ | perform~ | run~] <rolling update> of <the> <part>
    <rolling update> of <the> <part> <happens>
    <the> <part> [<is>] restart~ | <we> restart~ <the> <part>
  a version with a program that cannot be downloaded is deployed?: |
    <we> <deploy> a broken/bad/faulty version/release | a broken/bad/faulty version/release <is> <deploy>
  every pod of the <part> is stopped <for>?: (<we> scale~ <the> <part> | <the> <part> is scaled) [down] to 0/zero <for>
  every pod of the <part> is cut off from the <store entry> <for>: |
    the network/connection between <the> <part> and <the> <store entry> (<is> cut/partitioned | <goes down>) <for>
  the release is withdrawn: |
    the (release | deployment | new version) <is> rolled back
    <we> roll~ back [the (release | deployment | new version)]
  the primary <server> hands over to a replica: |
    <the> (<server> [<primary>] | <primary> [<server>]) [<is>] switch~/hand~ over [to a <replica>]
    <we> switch~ over <the> <server>
    <we> [trigger~ | perform~] a [<server>] switchover | a [<server>] switchover <happens>
  the primary <failover> is killed without warning: <failover>
  the primary <failover> hands over to a replica: <failover>
  the primary <failover> crashes: <failover>
  the <external store> is failed over by its provider?: <the> <external store> [<primary>] [<is>] fail~ over
  DNS does not respond <for>: "[the] dns (<hangs> | <goes down> | [is] not respond~/answer~) <for>"
  a rush of customers comes for <duration>: (there is a load/traffic spike | [the] load/traffic spike~) for <duration>
  a rush of customers comes for <duration>?: "[the] load/traffic double~/triple~/increase~/grow~ for <duration>"

then:
  customers are served again <within>: |
    <the> <service> <is back> <within>
    [the] <users> (is served | can use/reach/access/browse <the> <service>) [again] <within>
    <requests> <succeed> again <within>
  the <part> is healthy again <within>: |
    <the> <part> <is healthy> <within>
    <all> (<part> <pods> | (<pod> | <pods>) of <the> <part>) (<is healthy> | is back | is running again) <within>
  the <part> is healthy again <within>?: |
    <the> <part> <is back> <within>
    (<all> | the | a) [new] [<part>] (<pod> | <pods>) (<is healthy> | <is back> | is replaced/running) <within>
  the <store entry> is healthy again <within>: <the> <store entry> <is healthy> <within>
  the queue accepts messages again <within>: |
    (publishing (resume~ | work~/succeed~ again) | producer~/publisher~ can publish/send [messages] again) <within>
  the <store> accepts writes again within <duration>?: |
    <the> <store> (downtime/outage <stays> | is down/unavailable [for]) (<below> | <at most>) <duration>
  the <store> accepts writes again <within>: |
    <the> <store> (<is back> | [is | can] accept~/take~ [new] writes/data [again] | is writable [again]) <within>
    [<store>] writes (resume~ | succeed~/work~ again | is accepted/possible again) <within>
    <we> can write to <the> <store> again <within>
  a new primary <election> is elected: <election>
  a new primary <election> is elected <within>: <election> <within>
  a new primary <server> is elected within <duration>: |
    [the] [<server>] failover take~/took (<below> | <at most>) <duration>
  the <store> has exactly one primary: (there is | <the> <store> has) only/exactly one <primary>
  the <store> is healthy again <within>?: |
    (the old/former <primary> | the <replica>) (rejoin~ | <is back>) [the cluster | as a <replica>] <within>
    (the | <all>) [<store>] (<replica> | <replicas>) catch~/caught up <within>
  there was never more than one primary <server>: |
    there is (no (split brain | split-brain) | never (more than one <primary> [<server>] | two primaries))
  no data is lost: |
    (no <data> | nothing) <is> lost/missing <meanwhile> | <data> is not/never lost <meanwhile>
    (there is no/zero data loss | no data loss [occur~]) <meanwhile>
    (<we> | <users>) [has] (lose~/lost no | not lose [any]) <data>
    [<all>] <data> (is still there | is kept/preserved/intact | survive~)
  no customer was signed out?: no session~ <is> lost
  no data is lost?: no [<word>] <word> <is> lost/missing | <all> [<word>] <word> is still there
  the data that the <store> has confirmed is still there: |
    <the> <store> [has] (lose~/lost no | not lose/lost [any]) <data>
    no <data> <is> lost in/from <the> <store>
  no requests fail: |
    (no | zero | 0 | none of | not a single) <requests> [to <the> <service>] <fail> <meanwhile>
    (<requests> not/never fail | <all> <requests> <succeed>) <meanwhile>
    (there is no/zero (errors | failed requests | downtime) | no error~ occur~) <meanwhile>
    [the] <users> (see~/saw/get~/notice~ no | not/never see/get/notice [any | a]) error~/downtime <meanwhile>
    no <users> see~/saw/get~/notice~ [a | any] error~ <meanwhile>
    <the> <service> (stay~/remain~ up/available/online | has no downtime | is never down) <meanwhile>
    <the> <service> keep~ (working | serving [requests | traffic | <users>]) <meanwhile>
    <error rate> <stays> [at] (zero | 0 [%])
  no requests fail?: |
    <the> <service> (is still up/available | still work~) | <users> not notice [anything]
    <users> can still <word> [<word>] [<word>]
    reads/writes (keep~ working | still work~)
  at most 1 % of requests fail?: (<at most> | <below>) <word> <requests> <fail>
  everything that was confirmed to customers is stored exactly once?: |
    <all> [<word>] <word> is saved/stored [exactly once] | no <word> is (duplicated | saved/stored twice)
  the queue delivers every accepted message at least once: |
    no [confirmed | acknowledged | accepted] message~ <is> lost | there is no message loss
    <all> [confirmed | acknowledged | accepted] message~ is delivered [at least once]
  the error rate stays below <percent>: |
    (<error rate> | errors) <stays> <below> <percent> <meanwhile>
    <below> <percent> of [all] <requests> <fail> <meanwhile>
  the error rate stays below <rest>: |
    (<success rate> <stays> <above> <rest> | <above> <rest> of [all] <requests> <succeed>) <meanwhile>
  at most <percent> of requests fail: |
    (<error rate> <stays at most> <percent> | <at most> <percent> of [all] <requests> <fail>) <meanwhile>
  at most <rest> of requests fail: |
    (<success rate> <stays> at least <rest> | [at least] <rest> of [all] <requests> <succeed>) <meanwhile>
  the downtime is less than <duration>: |
    <downtime> (<stays> | last~) <below> <duration> | there is <below> <duration> of downtime
    <the> <service> is down/unavailable/offline [for] <below> <duration>
  the downtime is at most <duration>: |
    <downtime> (<stays at most> | last~ <at most>) <duration> | there is <at most> <duration> of downtime
    <the> <service> is down/unavailable/offline [for] <at most> <duration>
  the website is never down for longer than <duration>: |
    <the> <service> is never/not down/unavailable/offline [for] <above> <duration>
  <percentile> of the served customers waited at most <duration>: |
    [the] (<percentile> [[of] [the] <latency>] | <latency> <percentile>) (<stays> <below> | <stays at most>) <duration>
  <percent> of the served customers waited at most <duration>: |
    [at least] <percent> of [the] (successful requests | responses) take~/took/is (<below> | <at most>) <duration>
  # That step leaves out the requests that fail, so it promises less than these wordings do.
  <percent> of the served customers waited at most <duration>?: |
    [at least] <percent> of <requests> (<succeed> | complete~ | finish~ | is answered) within/in [<below>] <duration>
    [at least] <percent> of <requests> take~/took/is (<below> | <at most>) <duration>
  95 % of the served customers waited at most <duration>?: |
    (<the> <service> respond~/answer~ | pages load) within/in [<below>] <duration>
    [the] [average | mean] <latency> (<stays> <below> | <stays at most>) <duration>
  100 % of the served customers waited at most <duration>?: |
    no (<requests> take~/took | <users> wait~) <above> <duration>
  # That step judges only the requests that begin while a fault lasts, and a crash does not last.
  no customer waited longer than <duration> for an answer?: |
    no (<requests> take~/took | <users> wait~) <above> <duration>
  the deployment is complete <within>: |
    the deployment/deploy/rollout/release/update ([is | has] complete~/finish~ | is done | succeed~) <within>
    the new version is (live | rolled out) <within>
  the node is empty <within>: the <node> is empty/drained <within> | the drain [is] complete~/finish~ <within>
  no pod of the <part> has restarted: |
    no (<part> (<pod> | <pods>) | (<pod> | <pods>) of <the> <part>) [is | has] restart~
  no customer was signed out: |
    no <users> <is> signed/logged out | <users> (stay~ | remain~ | is still) signed/logged in

# ---- Words that only rank suggestions ----

related:
  fail: [error, failure, 5xx, turned]
  customer: [user, visitor, client, people]
  primary: [leader, master, leading]
  replica: [standby, secondary, follower, copy]
  pod: [instance, container]
  node: [machine, host]
  deploy: [release, rollout, deployment, upgrade, update, version]
  wait: [latency, slow, fast, response, late, delay]
  lost: [lose, loss, missing]
  down: [downtime, outage, unavailable]
  again: [back, recover]
  website: [site, app]
  database: [db, postgres, postgresql, mysql, mongodb]
  cache: [redis, valkey]
  sign: [logged, login, session]
  watcher: [sentinel]
  rush: [spike, peak, load]
  certificate: [tls, https, trust]
unimportant: [a, the, is, has, of, to, in, on, for, that, it, its, and, we, at, than, there, with, no, not, within]
# A fault in every pod is suggested only for a step with one of these words.
plurals: [all, every, each, both, whole, entire, pods, replicas]
# These three tell a step that expects things to go well from its opposite.
negations: [no, not, never, none, nothing, nobody, cannot, zero]
limits: [below, under, less, fewer, most]
harms: [fail, lost, down, longer, more, exceed, restart, crash, out, drop, stuck, refuse, wrong, duplicate]
