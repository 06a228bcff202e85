# The other words in which a step may be written. A key is a wording of holdfast's steps, and its list means the same.
# This table is used only for a team's step that matches no definition as it stands.

# ---- Words that may be replaced in any shipped step ----

words:
  a pod: [an instance, one instance, one pod]
  pod: [instance]
  pods: [instances]
  node: [machine]
  nodes: [machines]
  primary: [leader, leading, master]
  leading scheduler: [primary scheduler, master scheduler]
  replica of the: [copy of the]
  a replica of the: [one copy of the, one replica of the]
  a former primary of the cache: [a copy of the cache]
  to a replica: [to a copy]
  hangs: [freezes, stops answering]
  does not respond: [is silent]
  drained: [emptied for maintenance]
  deployed: [released]
  the workers are redeployed: [the workers are replaced by a new version]
  DNS: [the name service, name service]
  from the DNS: [from DNS]
  Patroni on: [the watchdog of, the Patroni of, Patroni of]
  stores unconfirmed writes: [stores something that no customer is told about]
  CPU: [processor]
  metrics: [figures]
  customer: [user, visitor]
  customers: [users, visitors]
  website: [site]
  database: [db, DB, database server]
  # These keys are names in a profile.
  a pod of the cache sentinel: [a Sentinel, one Sentinel]
  every pod of the cache sentinel: [every Sentinel]
  cache sentinel: [Sentinel, Sentinels]
  the cache sentinel: [Sentinel]
  sentinel: [Sentinel, watcher]
  front: [proxy]
  copier: [sync service]

# ---- Whole sentences, in a team's features ----
#
# Each line below a key is one way to say it, and must match the step from its first word to its last.
#
#   pod/instance     one of these words          [the], [a | one of]   may be left out
#   (a b | c)        one of these phrases        crash~                also crashes, crashed, crashing
#   <target>         any wording of the phrase "target"; in the key, what that wording means
#
# A step that fits two keys is ambiguous, and is rejected. A key that ends in ? is only suggested, and never run.
# It must check at least as much as its wordings say. To that end it may have two steps, on two lines.
#
# Built in: <duration>, <percent>, <rest> (100 % minus a percentage), <percentile> (p95), <count>, <status> (200),
# <quote>, <path> (in quotes), <word> (any word; only for suggestions) and <plain word> (a name; see `reserved`).

# These are replaced first, so the lines below need only the key.
forms:
  "": [should, must, shall, will, do, does, did, "'s", "'", ","]
  is: [are, was, were, be, is being, are being, has been, have been]
  is not: [not be, has not been, have not been]
  is still: [still be]
  is never: [never be]
  has: [have, had]
  a: [an]
  "1 second": [a second]
  "1 minute": [a minute]
  "30 seconds": [half a minute]
  nobody: [no one, no-one]
  cannot: [can not]
  can: [is able to, are able to, be able to]

# A step that fits no line is tried again without these. "still" is not one: "is healthy" waits for a recovery.
fillers:
  given: [already, currently, actively, busy, happily, normally, as usual, in the background, right now]
  when: [then, accidentally, by accident, by mistake, for maintenance, manually]
  then: [
    afterwards, eventually, ever, also, successfully, automatically, all by itself, by itself, by themselves,
    on its own, on their own, without help, without intervention, without manual intervention, as usual,
    without human intervention, verify that, check that, i verify that, i check that,
  ]

# A <plain word> is any word but these, a number, an adverb in -ly, or a name from below or the profile.
reserved: [
  a, the, is, has, can, keep, keeps, and, or, but, while, when, until, unless, if, without, with, as, for, from, in, on,
  at, to, of, over, via, after, before, during, per, only, all, every, each, few, half, once, twice, fast, hard,
  neither, stop, stopped, finished, done, dozens, hundreds, thousands, millions, data, records, rows, keys, messages,
  replica, replicas, primary, error, errors, offline, many, cached, uncached, stale,
  i, we, he, she, it, they, somebody, someone, no, not, never, none, nothing, nobody, cannot, zero,
]

numbers: {
  one: 1, two: 2, three: 3, four: 4, five: 5, six: 6, seven: 7, eight: 8, nine: 9, ten: 10, fifteen: 15, twenty: 20,
  thirty: 30, forty: 40, fifty: 50, sixty: 60, ninety: 90,
}

# The profile adds its own names to these, and they take precedence. Together they make the phrases <website>,
# <workload>, <service> (a website or its only workload), <store>, <external store> (one that a provider runs), and
# <server> (a store, as in "one cache server"). <named server> is one of several stores of a kind, <unnamed store> is
# any other, and <store entry> is either, for the steps that take a name without quotes. A <backend> is a workload
# that is not a whole website. <counted part> ("two checkout"), <counted server> and <pair> (a part with two pods) match
# only if the profile has that number of replicas. <sentinel> is the Sentinel of a Redis store. A <record> is what an
# action writes and reads back, such as "bookmarks".
names:
  website: [website, site, web site, app, web app, application, web application, web, service, shop]
  database: [database, db]
  cache: [cache]
  queue: [queue, message queue, broker, message broker]
  postgres: [postgres, postgresql, pg]
  redis: [redis, valkey]
  mysql: [mysql, mariadb]
  mongodb: [mongodb, mongo]
  kafka: [kafka]
  rabbitmq: [rabbitmq, rabbit]

sentinel: [sentinel, sentinels, redis sentinel, redis sentinels]

phrases:
  the: "[the | our | my]"
  a: a/one/1 [single | random]
  one of: (one | any) of <the>
  all: every/each | all [of] <the>
  is: is | get~ | got | has got

  # People, and what they do
  we: we/I/somebody/someone/kubernetes/ops [has] | a/the/our operator/admin/engineer/developer/team [has]
  customers: |
    [end] user~ | customer~/visitor~/shopper~/buyer~/guest~/reader~/viewer~/people/everyone/everybody
    colleague~/coworker~/employee~/staff | team~ [member~]
  users: <the> (<customers> | client~)
  anybody: "[some | several | a] <users> | we/I/he/she/they/somebody/someone"
  nobody: nobody | (no | none of | not a single) <users>
  person:
    # Each has a session: "the alice" is the Alice of a journey's step.
    the <plain word>: "[a | the] <plain word>"
    a customer: I/we/somebody/someone
  keep: "[<is busy> | <always>]"
  is busy: (is | keep~ [on] | continue~ [to]) [<always>]
  go on: keep~ [on] | continue~ [to] | carry/carries on | go/goes on
  browse: browse~/visit~/view~/read~/surf~/explore~/navigate~ | look~ at/through | click~ around/through
  open: open~/visit~/load~/request~/view~/fetch~/access~/get~ | go/goes/navigate~/browse~ to
  on the website: on/in/to/of/against/at <the> <service>
  home page: <the> [<service>] (homepage | home/front/start/landing/main page) [of <the> <service>]
  the page: (it | [the] (page | response [body] | body)) [still]
  contain: contain~/mention~/show~/say~/include~/display~/has
  the text: "[the text/word/words]"
  traffic: "[a | some] [steady | constant | continuous | normal | regular | ongoing | live | background] <load>"
  load: "[<customers> | web | http] traffic/load | [stream/flow of] requests/visitors"

  # Servers
  primary: "[current] primary/master/leader/leading"
  pod: pod/instance
  pods: pods/instances
  node: "[kubernetes | worker] node/machine/host"
  replica: "[read] replica/standby/secondary/follower/slave"
  replicas: "[read] replicas/standbys/secondaries/followers/slaves"
  hosting: with | [that | which] [is] run~/host~/hold~/carrying/carries

  # Requests and limits
  requests: "[the] ([<users> | http | web | page] request~ | visit~ | page load~/view~ | page~) [<on the website>]"
  errors: "[a | any] (error~ [page~] | failure~ | failed request~ | downtime | outage | interruption~)"
  see: see~/saw/get~/got/notice~/receive~/experience~/hit~/encounter~ | is shown
  fail: "[has] fail~ | <is> dropped/lost/rejected | (return~/get~ | end~/result~ in) [a] error~"
  succeed: "[has | still] (succeed~ | work~/load~ | go/goes through) | is [still] successful/served/ok"
  stays: is [still] | stay~ | remain~
  below: below | under | less/lower/fewer/shorter/faster than | <
  at most: at most | up to | no/not more/longer/higher than | <= | max/maximum | a maximum of
  at least: at least | no/not less/fewer than | >= | minimum | a minimum of
  above: above | over | more/longer/higher/greater than | >
  stays at most: <stays> <at most> | not/never (exceed~ | go~/rise~ <above>) | is never/not <above>
  always: always | continuously | continually | constantly | steadily | nonstop | non-stop | all the time | in a loop
  event: |
    [the] failure/fault/outage/failover/switchover/crash/restart/drain
    [the] deploy/deployment/rollout/release/update/upgrade/test
  meanwhile: |
    [meanwhile | in the meantime | at all | overall | throughout | the whole/entire time | all the time | at all times]
    during/throughout <event>
  within:
    within <duration>: |
      (within | in) [<below> | <at most>] <duration> [or less | at most | of/after the crash/kill]
      after (<below> | <at most>) <duration> | after <duration> at (most | the latest)
  for:
    for <duration>: for/during <duration>
    for up to <duration>: for <at most> <duration>

  # Recovery
  recovers: |
    (is | come~ | came) back [up [and running] | online] [again] | [has | is] recover~ | heal~ [itself] | self-heal~
    (is | become~ | come~) (up [and running] | available | online) [again]
  is back: |
    <recovers> | (is | become~) reachable/accessible/usable/operational [again]
    [is] work~/respond~/answer~/load~ again
    [is] serve~/answer~ [<users> | requests | traffic | pages] again
  is healthy: |
    (is | become~) [fully | all] healthy/ready [again] | [has | is] fully recover~ | recover~ fully/completely
    (is back | return~) to/at full strength/health/capacity
  is running: is (up | running | up and running | up and healthy | deployed and running)
  is down: is down/unavailable/offline/unreachable
  ready pods: "[ready | healthy | running] (<pod> | <pods>) [ready | running | up]"
  ready replicas: <ready pods> | [ready | healthy | running] replica~ [ready | running | up]
  has again: has | [is] run~ [with] | (is back | come~ back | return~ | recover~) to/at/with

  # Data
  confirmed: confirmed | committed | acknowledged | saved | written | stored | accepted | inserted
  write: write~/save~/insert~/store~
  written: written/saved/stored/inserted/added
  records: data/write~/record~/row~/transaction~/key~/entries
  data: "[the | our] [<confirmed>] <records> [<that was saved>]"
  that was saved: "[that] [is | we [has] | it [has]] (<confirmed> | wrote)"
  is kept: |
    [still] (is [still] there/present/kept/preserved/intact/readable/retained | exist~)
    survive~ [<event>] | can is [still] read back

  version: "[a | the] new version/release/build | a release/update"
  latency: "[request] latency | response time~ | page load time~"
  error rate: "[the] ([request | http] error/failure rate/ratio | percentage/share/rate of (errors | failed requests))"
  success rate: "[the] (success rate | availability)"
  downtime: "[the | any] downtime/outage/interruption"
  abruptly: suddenly | unexpectedly | abruptly | forcibly | forcefully | force | hard | without warning | with sigkill

  part:
    <website>: <website>
    <workload>: <workload> [service | deployment | workload | app]

  checked part:
    <part>: <part>
    <store entry>: <store entry>

  its pods:
    <checked part>: |
      [<all> | the] <checked part> <pods> | <all> <checked part> <pod>
      (<all> | the) (<pod> | <pods>) of <the> <checked part>
    <pair>: both <pair> (<pods> | replicas) | both (<pods> | replicas) of <the> <pair>
    <part>: <all> (<part> replica~ | replica~ of <the> <part>)

  state:
    the <checked part> is healthy: <the> <checked part> (is [fully] healthy/ready | is running) [again]
    the <its pods> is healthy: <its pods> (is [all] healthy/ready | <is running>)
    the whole system is healthy?: |
      (everything | <all> (<pod> | <pods>) | the system/cluster) (<is healthy> | <is running>)
    <pod count>: <pod count>

  pod count:
    the <checked part> has at least <count> ready pods: |
      <the> <checked part> <has again> <at least> <count> <ready pods>
      <at least> <count> <checked part> (<pod> | <pods>) is ready/running/up/healthy
    the <part> has at least <count> ready pods: <the> <part> <has again> <at least> <count> <ready replicas>
    the <checked part> has <count> ready pods: |
      <the> <checked part> <has again> [exactly | all | its] <count> <ready pods> [again]
      [all] <count> (<checked part> <pods> | <pods> of <the> <checked part>) is ready/running/up/healthy [again]
      there is <count> [ready | running | healthy] <checked part> (<pod> | <pods>) [ready | running] [again]
    # A store's "2 replicas" may or may not include its primary.
    the <part> has <count> ready pods: <the> <part> <has again> [exactly | all | its] <count> <ready replicas> [again]
    the <store entry> has <count> ready pods?: <the> <store entry> <has again> <count> replicas/nodes/members

  # Where the store is left out, the step has one reading for each kind of store in the profile.
  the primary:
    the primary <server>: |
      <the> <primary> [<server>] [<pod> | server]
      <the> <server> <primary> [<pod> | server]
      <the> <primary> [<pod> | server | database] of <the> <server>
    the primary <server>?: <the> main/active <server> [<pod> | server]

  one pod:
    a pod of the <part>: |
      (<a> | the) (<pod> | replica) of <the> <part>
      (<a> | the) <part> (<pod> | replica)
      <one of> <part> (<pods> | replicas | servers)
      <one of> (<pods> | replicas) of <the> <part>
    a pod of the <website>: <a> <website> server
    a pod of the <counted part>: <one of> <counted part> (<pods> | replicas | servers)
    a pod of the <part>?: <a> <pod> | <a> <part> server/node | <one of> [<count>] [<part>] <pods>

  all pods:
    every pod of the <part>: |
      <all> (<pod> | <pods> | replica~) of <the> <part>
      <all> <part> (<pod> | <pods> | replica~ | servers)
    every pod of the <counted part>: all <counted part> (<pods> | replicas | servers)
    every pod of the <pair>: both (<pair> (<pods> | replicas | servers) | (<pods> | replicas) of <the> <pair>)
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
    <the primary>?: <the primary> <node>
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
    one <counted server>: <one of> <counted server> (<pods> | servers | members)
    one <server>?: |
      <a> <server> node | <a> node of <the> <server> | <one of> <server> nodes
    a pod of the <sentinel>: <a> <sentinel> [<pod>] | <one of> <sentinel> [<pods>]
    every pod of the <sentinel>: <all> <sentinel> [<pod> | <pods>]
    one queue server: <one of> brokers
    every queue server: <all> brokers
    every <server>: |
      <all> <server> (<pod> | <pods> | server~ | member~ | brokers)
      <all> server~/member~ of <the> <server>
    the <store>: <the> <store> <pod> | the <pod> of <the> <store>

  a node:
    the node of <the primary>: |
      the <node> (of | <hosting>) <the primary>
      the <node> (where | on which) <the primary> [is] run~
    a node with a pod of the <service>: |
      (<a> | the) <node> (<hosting> <the> <service> | (of | <hosting>) <a> (<service> <pod> | <pod> of <the> <service>))
    # "The primary node" or "a web node" is often a member or a pod, and not the Kubernetes node below it.
    the node of <the primary>?: <the primary> <node>
    the node of the primary <server>?: the <node> (of | <hosting>) <the> <server>
    a node with a pod of the website?: (<a> | the) <node> [of <the> <service>] | <a> <service> <node>

  goes down: "[has] (fail~ | die~ | go~/went/gone down/offline/away) | (is | become~) down/lost/unavailable"
  fault:
    crashes: "[has | is | suddenly | unexpectedly] crash~ [suddenly | unexpectedly] | <goes down>"
    is killed without warning: |
      <is> [<abruptly>] killed/force-killed/hard-killed/sigkilled [<abruptly>]
      <goes down> | <is> terminated
    is shut down: |
      <is> [gracefully] shut down [gracefully] | shuts down [gracefully]
      <is> (gracefully terminated/stopped | terminated/stopped gracefully)
      <goes down> | <is> terminated
    runs out of memory: run~ out of memory | <is> (oom-killed/oomkilled | oom killed)
    is starved of CPU <for>: (<is> starved of/for cpu | run~ out of cpu) <for>
    is shut down?: <is> stopped/evicted/removed/replaced | stops
    is restarted?: "[<is>] reboot~/bounce~"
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
    is killed without warning: kill~ | <abruptly> kill~ | force-kill~ | terminate~ | take~ down
    is shut down: "[gracefully] shut~ down | terminate~ | take~ down"
    is restarted: "[gracefully] restart~"
  causes lasting fault:
    hangs: freeze~ | froze | pause~ | hang~
    is stopped: stop~
    is cut off from the network: isolate~ | partition~ | disconnect~ | cut~ off
  deploy: deploy~ | release~ | ship~ | roll~ out
  rolling update: a (rolling update/upgrade/deploy/deployment/restart | rollout restart | deploy/deployment/rollout)
  happens: happen~ | run~ | occur~ | is performed/started/triggered/done
  failover:
    <server>: <the> [<primary>] <server> [<primary>] [<is> | has] fail~ over | <the> <primary> fail~ over
  election:
    <server>: |
      (a new | another) (<primary> [<server>] | <server> <primary>) (<is> elected/promoted/chosen | take~/took over)
      (<a> | the | another) [<server>] <replica> (<is> promoted [to <primary>] | take~/took over [as <primary>])
      (<a> | the | another) [<server>] <replica> become~ [the] [new] <primary>
      <the> <server> ([has] fail~ over [to a <replica>] | has/elect~ a new <primary>)
      <the> <server> promote~ <a> <replica>
      [the | a] [<server>] failover ([is] complete~ | finish~ | happen~)

  # These tell what a step is about. An actor who does nothing to the platform performs a business action.
  about the website: <service> | <customers> | nobody | page~ | visit~
  about the platform: |
    <pod> | <pods> | <node> | <primary> | <replica> | <replicas> | <errors> | <causes fault> | <deploy> | <status>
    database | cache | backup | row~ | wait~ | notice~ | scale~ | (use~ | browse~) <the> <service>
  actor: "[a | the] [<word>] <customers> | I/they/he/she/somebody/someone"
  about a command: (run~/ran/execute~ <quote>) | command | helm/kubectl
  about a rate: (<count> | hundreds/thousands of) <customers> | per/every/each [<count>] second~/minute~

given:
  customers are looking at pages: |
    <anybody> <keep> (browse~/surf~ | <browse> (<the> <service> | pages [<on the website>])) [<always>]
    <anybody> <is busy> open~/load~/refresh~/reload~/request~ (<the> <service> | pages [<on the website>]) [<always>]
    there is <users> (browse~/surf~ | <browse> <the> <service>)
  customers are using the website: |
    <anybody> <keep> (use~ | access~ | hit~ | [active] on | work~ in/on/with) <the> <service> [<always>]
    <the> <service> [is] (receive~/get~/serve~/handle~/take~/has | under) <traffic>
    <the> <service> is (in use | used [by <users>] | serving <users>)
    [there is] <traffic> [[is] flowing/running/going] [<on the website> | [is] hit~ <the> <service>]
    <anybody> <keep> send~/make~/generate~/run~ <traffic> [<on the website>] [<always>]
    <traffic> is [<always>] [being] sent <on the website> [<always>]
  <state>: <state>
  the <checked part> is healthy: |
    <the> <checked part> (<is running> | is available/online) | a healthy/running <checked part>
  several customers have signed in: "[some | several] <users> is/has signed/logged in"
  customers are saving data?: <users> <keep> read~ and write~ [data]
  customers are saving data: <users> [is | keep~] [<always>] write~/save~ data [<always>]
  data is being saved in the <store> all the time: |
    [new] <records> is/keep~ [<always>] [being] <written> [<always>] [to/in/into <the> <store>] [<always>]
    <the> <store> <keep> (receive~/get~/take~/handle~ [steady | constant] writes | written to) [<always>]
    <the> <store> is under [steady | constant] write load
    (<we> | something | [a] client~/writer~) <keep> <write> [[new] <records>] to/in/into <the> <store> [<always>]
    we/I <keep> <write> [[new] <records>] [<always>]
    writes is [<always>] going/sent/flowing to <the> <store>
    [there is] [a] [steady | constant | continuous] ([stream of] writes | write load/traffic) to/on <the> <store>
  messages are being sent to the <store> all the time: |
    messages is [<always>] [being] sent/published to/on <the> <store> [<always>]
    (<we> | [a] producer~/publisher~) <keep> (send~ messages | publish~ [messages]) to/on <the> <store> [<always>]
  messages are being sent to the queue all the time: |
    messages is [<always>] published/produced [<always>]
    [a] producer~/publisher~ [is | keep~] send~/publish~/produce~ [messages] [<always>]
  messages are being sent to the queue all the time?: (<word> is | <we> <is busy>) queue~/enqueue~/publish~ [<word>]

when:
  <target> <fault>: <target> <fault>
  every pod of the <part> <fault>?: <the> <part> <fault> completely/entirely
  <all pods> <fault>: <all pods> <fault> (at once | at the same time)
  <target> <causes fault>: <we> <causes fault> <target>
  <pod target> is shut down: |
    <pod target> <is> [gracefully] deleted [gracefully] | <we> [gracefully] delete~ <pod target>
  <all pods> is shut down: <all pods> <is> deleted (at once | at the same time)
  <target> is shut down?: <target> receive~/get~ [a] sigterm
  <target> crashes?: <target> receive~/get~ [a] sigkill
  <target> crashes: <target> container/process crash~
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
  <the primary> is cut off from the network <for>: <the primary> <node> <is cut off> <for>
  the node of <the primary> is cut off from the network <for>: <the primary> <node> <is cut off> <for>
  a new version is deployed: |
    <we> <deploy> [<version>] | <version> <is> <deploy>
    <we> [start~ | perform~ | run~ | trigger~] <rolling update> | <rolling update> <happens>
  a new version of the <part> is deployed: |
    <we> <deploy> [<version> of] <the> <part> | <we> redeploy~ <the> <part>
    [<version> of] <the> <part> <is> (<deploy> | redeployed)
    a new <part> version/release <is> <deploy>
    <we> [start~ | perform~ | run~ | trigger~] <rolling update> of <the> <part>
    <rolling update> of <the> <part> <happens>
    <the> <part> [<is>] restart~ | <we> restart~ <the> <part>
    <we> <deploy> a new <part> version/release | <we> <deploy> <version> to <the> <part>
    <we> upgrade~/update~ <the> <part> to <version> | <the> <part> <is> upgraded/updated to <version>
  a new version of the <part> is deployed?: |
    <we> upgrade~/update~ <the> <part> | <the> <part> <is> upgraded/updated
    (<the> <part> [<pods>] <is> restarted | <we> restart~ <the> <part> [<pods>]) (<word> by <word> | one at a time)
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
    <we> [trigger~ | perform~] a [planned] switchover of/on <the> <server>
  the primary <failover> is killed without warning: <failover>
  the primary <failover> hands over to a replica: <failover>
  the primary <failover> crashes: <failover>
  the <external store> is failed over by its provider?: <the> <external store> [<primary>] [<is>] fail~ over
  DNS does not respond <for>: "[the] dns (<hangs> | <goes down> | [is] not respond~/answer~) <for>"
  a rush of customers comes for <duration>: (there is a load/traffic spike | [the] load/traffic spike~) for <duration>
  <person> opens the website: <person> <open> <the> <service>
  <person> opens the page "/": <person> <open> <home page>
  <person> opens the page <path>: |
    <person> <open> ([the] [page | path | url] <path> | the <path> page/endpoint) [<on the website>]
    <person> send~/make~ a [get] request to/for <path>
  a customer opens the page <path>: "[the page] <path> is opened/requested"
  a customer opens the page <path>?: he/she/they <open> [the page] <path>
  a customer opens the page "/path"?: <anybody> <open> [a | the] <word> [<word>] page

then:
  customers are served again <within>: |
    <the> <service> <is back> <within>
    (<users> is served | <anybody> can (use/reach/access/open | <browse>) <the> <service>) [again] <within>
    <anybody> can browse again <within>
    <requests> <succeed> again <within>
  customers are served again <within>?: (it <is back> | <the> <service> return~ 200 [again]) <within>
  customers are served again <within> after the failure has ended: |
    <the> <service> <is back> <within> after/of the fault/failure/partition/hang/freeze ([has] end~/heal~ | is over)
  the <part> is healthy again <within>: |
    <the> <part> (<is healthy> | is running again | has all [of] its <ready replicas> [back | again]) <within>
  the <sentinel> is healthy again <within>: <the> <sentinel> <is healthy> <within>
  the <backend> is healthy again <within>: <the> <backend> (<recovers> | start~ again) <within>
  the <its pods> is healthy again <within>: <its pods> (<is healthy> | <recovers> | is running [again]) <within>
  <state>: <state>
  the website is healthy: <the> <service> (is up/available/reachable/online | is up and running | work~/respond~)
  <pod count> <within>: <pod count> <within>
  the <part> is healthy again <within>?: <the> <part> <is back> <within>
  the whole system is healthy again <within>?: |
    (everything | the system/platform | <all> (<pod> | <pods>)) (<is healthy> | <is back> | is running) <within>
  the <store entry> is healthy again <within>: <the> <store entry> <is healthy> <within>
  the queue accepts messages again <within>: |
    (publishing (resume~ | work~/succeed~ again) | producer~/publisher~ can publish/send [messages] again) <within>
  the <store> accepts messages again <within>: <the> <store> [is] accept~/take~ [new] messages again <within>
  the <store> accepts writes again within <duration>?: |
    <the> <store> (downtime/outage <stays> | is down/unavailable [for]) (<below> | <at most>) <duration>
    ([the] write downtime <stays> | writes is blocked/unavailable/interrupted for) (<below> | <at most>) <duration>
  the <store> accepts writes again <within>: |
    <the> <store> (<is back> | [is | can] accept~/take~ [new] writes/data [again] | is writable [again]) <within>
    [<store>] writes [to <the> <store>] (resume~/recover~ | succeed~/work~ again | is accepted/possible again) <within>
    <we> can write/save [data] [to/in <the> <store>] again <within>
  a new primary <election> is elected: <election>
  a new primary <election> is elected <within>: <election> <within>
  a new primary cache server is elected <within>: |
    [the] sentinel~ elect~/promote~ (a new <primary> | a <replica>) <within>
  a new primary database is elected <within>: patroni elect~/promote~ (a new <primary> | a <replica>) <within>
  a new primary <server> is elected within <duration>: |
    [the] [<server>] failover take~/took (<below> | <at most>) <duration>
  the <store> has exactly one primary: (there is | <the> <store> has) only/exactly one <primary>
  the <store> is healthy again <within>?: |
    (it | the old/former <primary> | the <replica>) (rejoin~ | <is back>) [the cluster | as a <replica>] <within>
  there was never more than one primary <server>: |
    there is (no (split brain | split-brain) | never (more than one <primary> [<server>] | two primaries))
  no data is lost: |
    ((no | none of) <data> | nothing [<that was saved>]) (<is> | go/goes/went) lost/missing <meanwhile>
    (there is no/zero data loss | no/zero data loss [occur~] | <data> is not/never lost) <meanwhile>
    (<we> | <users>) [has] (lose~/lost (no <data> | nothing) | not lose ([any] <data> | anything))
    ([<all>] <data> | everything <that was saved>) <is kept>
  no customer was signed out?: no session~ <is> lost | (<person> | he/she/they) <stays> signed/logged in
  no data is lost?: no <record> <is> lost/missing | <all> <record> is still there | [the] rpo is zero/0
  the data that the <store> has confirmed is still there: |
    <the> <store> [has] (lose~/lost no | not lose/lost [any]) <data>
    no <data> <is> lost in/from <the> <store>
    ([<all>] <data> | everything <that was saved>) (is [still] | <is kept>) in <the> <store>
    <the> <store> [still] has/keep~/kept/contain~ <all> <data>
  no requests fail: |
    (no | zero | 0 | none of | not a single) <requests> <fail> <meanwhile>
    (<requests> (not/never fail | <go on> <succeed>) | <all> <requests> <succeed>) <meanwhile>
    [there is] no/zero <errors> [occur~ | is returned/seen/shown] <meanwhile>
    <anybody> (<see> no | not/never <see>) <errors> <meanwhile> | <nobody> <see> <errors> <meanwhile>
    <users> (can still | [can] <go on>) (browse~ | (use~ | <browse>) <the> <service>) [without <errors>] <meanwhile>
    <the> <service> (stay~/remain~ | is always) up/available/online/reachable/accessible <meanwhile>
    <the> <service> (is still up/available/online/reachable | still work~/respond~) <meanwhile>
    <the> <service> is up/available/online/reachable (throughout | the whole/entire time | during/throughout <event>)
    <the> <service> (has/return~/show~ no <errors> | is never down/unavailable | never/not go/goes down) <meanwhile>
    <the> <service> <go on> (work~/respond~/answer~ | serve~ [<load> | pages | <users>]) [without <errors>] <meanwhile>
    <error rate> <stays> [at] (zero | 0 [%])
  no requests fail?: |
    [there is | <anybody> <see>] no (5xx | <status> | server) [error~ | response~] | <all> requests complete~
  everything that was confirmed to customers is stored exactly once?: |
    <all> <record> is saved/stored [exactly once] | no <record> is (duplicated | saved/stored twice)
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
    (<success rate> <stays> <at least> <rest> | [<at least>] <rest> of [all] <requests> <succeed>) <meanwhile>
  the downtime is less than <duration>: |
    <downtime> (<stays> | last~) <below> <duration> | there is <below> <duration> of downtime
    <the> <service> <is down> [for] <below> <duration>
  the downtime is at most <duration>: |
    <downtime> (<stays at most> | last~ <at most> | not last <above>) <duration>
    there is <at most> <duration> of downtime
    <the> <service> <is down> [for] (<at most> <duration> | <duration> at most)
  the downtime is at most <duration>?: |
    [the] (rto | recovery [time]) (<stays> | take~) (<below> | <at most>) <duration>
  the website is never down for longer than <duration>: |
    <the> <service> is never/not down/unavailable/offline [for] <above> <duration>
  <percentile> of the served customers waited at most <duration>: |
    [the] (<percentile> [[of] [the] <latency>] | <latency> <percentile>) (<stays> <below> | <stays at most>) <duration>
  <percent> of the served customers waited at most <duration>: |
    [at least] <percent> of [the] (successful requests | responses) take~/took/is (<below> | <at most>) <duration>
  # That step leaves out the requests that fail, so it needs a second one to promise as much as these wordings.
  "<percent> of the served customers waited at most <duration>\nno requests fail?": |
    [at least] <percent> of <requests> (<succeed> | complete~ | finish~ | is answered) within/in [<below>] <duration>
    [at least] <percent> of <requests> take~/took/is (<below> | <at most>) <duration>
  "100 % of the served customers waited at most <duration>\nno requests fail?": |
    (<the> <service> | [<all>] <requests>) respond~/answer~/load~ within/in [<below>] <duration>
    [the] [average | mean] <latency> (<stays> <below> | <stays at most>) <duration>
    no (<requests> take~/took | <users> wait~) <above> <duration>
  browsers trust the website for at least <count> days?: the [tls] certificate is valid for [at least] <count> days
  the deployment is complete <within>: |
    the deployment/deploy/rollout/release/update ([is | has] complete~/finish~ | is done | succeed~) <within>
    the new version is (live | rolled out) <within>
  the node is empty <within>: the <node> is empty/drained <within> | the drain [is] complete~/finish~ <within>
  no pod of the <part> has restarted: |
    no (<part> (<pod> | <pods>) | (<pod> | <pods>) of <the> <part>) [is | has] restart~
    <the> (<part> [<pods>] | <pods> of <the> <part>) [is | has] not/never restart~
    none of <the> <part> <pods> [is | has] restart~
  no customer was signed out: <nobody> <is> signed/logged out | <users> (stay~ | remain~ | is still) signed/logged in
  the page loads: |
    <the page> (load~/open~ | is loaded/displayed/shown/served/successful) [fine | without <errors>]
    <anybody> <see> (the page | a successful response)
  the page loads?: (<the> <service> | <home page>) (load~ | is displayed/shown)
  the page loads <within>: <the page> (load~/open~/arrive~ | is loaded/displayed/shown/served) <within>
  the page loads <within>?: (it | the page | the home/front page | the homepage) load~/respond~/answer~ <within>
  the page loads within <duration>: <the page> take~/took (<below> | <at most>) <duration> to load
  the response status is <status>: |
    [the] [http] ([response] status [code] | response [code]) is <status>
    <anybody> <see> [a] [http] [status [code]] <status> [response | status [code]]
    <the page> (return~/has | respond~/answer~ [with]) [a] [http] [status [code]] <status>
  the page contains <quote>: |
    (<the page> <contain> | <anybody> [can] see/sees) <the text> <quote> [on the page]
    <the text> <quote> (appear~ | is shown/displayed) [on the page]
  the page does not contain <quote>: |
    (<the page> not <contain> | <anybody> not/cannot see) <the text> <quote> [on the page]
    <the text> <quote> (not appear | is not shown/displayed) [on the page]

# ---- Suggestions ----

# A suggestion must have each word of the step, or a related one, except for the unimportant ones.
related:
  fail: [error, failure]
  customer: [user, visitor, client, people]
  primary: [leader, master, leading]
  replica: [standby, secondary, follower, copy]
  pod: [instance, container]
  node: [machine, host]
  deploy: [release, rollout, deployment, upgrade, update, version]
  "no": [not, never, none, nothing, nobody, cannot, zero]
  lost: [lose, loss, missing]
  down: [downtime, outage, unavailable]
  again: [back, recover]
  website: [site, app]
  database: [db, postgres, postgresql, mysql, mongodb]
  cache: [redis, valkey]
  sign: [logged]
  sentinel: [watcher]
  rush: [spike, peak]
unimportant: [a, one, the, is, has, of, to, in, on, that, it, its, her, his, their, my, our, we, at, than, there, with]
# A fault in every pod is suggested only for a step with one of these words.
plurals: [all, every, each, both, whole, entire, pods, replicas]
