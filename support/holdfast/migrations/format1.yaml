# Maps release c1a437c (format 1), which supported only the jewelry shop, to the current one.

# Old tag -> today's.
tags:
  needs.fences: needs.network_policies
  needs.served_by_header: needs.own.served_by_header
  needs.drafts: needs.own.drafts
  needs.jobs: needs.own.jobs
  needs.receipts: needs.own.receipts
  needs.gold_price: needs.own.gold_price
  needs.export: needs.own.export
  needs.web_sign_in: needs.own.web_sign_in

# Tags that have no successor -> why.
retired_tags:
  JS-1201: the verdict is checked by holdfast's own tests, not by a scenario
  JS-1202: a diagnosis is attached to every red scenario
  needs.confirmed_by_header: &capability a profile has no such capability any more
  needs.database_read: *capability
  needs.direct_writes: *capability
  needs.config_patch: *capability

# The values that a profile of format 1 implied.
profile_base:
  promises: [jewelry-shop]
  workloads:
    application: {health: /health/, reaches: [database, cache, cache watcher]}
    front: {health: /nginx-health, reaches: [application]}
    background worker: {reaches: [database, cache, cache watcher]}
    scheduler: {reaches: [database, cache, cache watcher]}
  postgres:
    database: {account: {table_schema: probe}, patroni: {}, reaches: [database]}
  redis:
    cache: {reaches: [cache, cache watcher], sentinel: {reaches: [cache, cache watcher]}}
  web:
    shop: {workloads: [front, application]}
  own: {served_by_header: true, drafts: true, jobs: true, receipts: true, gold_price: true, export: true, web_sign_in: true}

# Old key -> today's, with all that is below it. The first match counts, and * stands for any one key.
# A key that is null here, or missing, has no successor. After "=": a text that is appended to the value.
profile_keys:
  kube.fault_opt_in_label: cluster.fault_label
  kube: cluster
  platform.hpa_sync_s: cluster.times.autoscaler_s
  platform: cluster.times
  entrance.ingress_namespace: web.shop.entrance
  entrance: web.shop
  parts.database.role_label: postgres.database.patroni.role_label
  parts.database.leader: postgres.database.patroni.leader
  parts.database.follower: postgres.database.patroni.follower
  parts.database.api_port: postgres.database.patroni.port
  parts.watcher.master: redis.cache.sentinel.master
  parts.watcher.quorum: redis.cache.sentinel.quorum
  parts.*.role_label: null
  parts.*.leader: null
  parts.*.follower: null
  parts.*.api_port: null
  parts.*.master: null
  parts.*.quorum: null
  parts.*.number: null
  parts.django: workloads.application
  parts.nginx: workloads.front
  parts.worker: workloads.background worker
  parts.database: postgres.database
  parts.cache: redis.cache
  parts.watcher: redis.cache.sentinel
  parts: workloads
  services.django: workloads.application.service
  services.front: workloads.front.service=:80
  services.leader: postgres.database.service
  services.followers: postgres.database.followers
  services.cache: redis.cache.service
  services.watchers: redis.cache.sentinel.service
  autoscaler.window_s: null
  autoscaler.rush_per_s: workloads.application.autoscaler.peak_per_s
  autoscaler: workloads.application.autoscaler
  quota: quota
  sizes: container_sizes
  configuration: configuration
  credentials.platform_admin: own.platform_admin
  credentials.reader: own.reader
  credentials.probe: postgres.database.account
  credentials.signing_key.secret: own.signing_key
  credentials.cache.secret: redis.cache.password
  settings.app: own.settings
  application.version: own.version
  application.manage: own.manage
  capabilities.served_by_header: own.served_by_header
  capabilities.drafts: own.drafts
  capabilities.jobs: own.jobs
  capabilities.receipts: own.receipts
  capabilities.gold_price: own.gold_price
  capabilities.export: own.export
  capabilities.web_sign_in: own.web_sign_in
  capabilities.instance_access: lacks.instance_access
  capabilities.exec: lacks.exec
  capabilities.evict: lacks.evict
  capabilities.scale: lacks.scale
  capabilities.fences: lacks.network_policies
  capabilities.destructive: lacks.destructive
  expected.*.verdict: null
  expected.JS-1201: null
  expected.JS-1202: null
  expected: expected

# Old workload name -> today's, in configuration.secrets.
profile_parts: {django: application, nginx: front, worker: background worker, watcher: cache watcher}

# By step placeholder: old phrase -> today's. With "*", other phrases stay as they are; without it, they do not match.
words:
  cache_loss: {crashes: crashes, is deleted by force: is killed without warning}
  database_loss: {has all its processes killed: crashes, is deleted by force: is killed without warning}
  instance_loss: {is deleted: is shut down, is deleted by force: is killed without warning}
  follower: {synchronous follower: first copy, other follower: second copy}
  side: {below the smallest size: few, above the largest size: many}
  worker: {background worker: the busy background worker, working process: one process of the busy background worker}
  demand:
    more memory than one instance may have: needs more memory than one instance may have
    more processor time than one instance may have: needs more processor time than one instance may have
    more than the whole budget: needs more than the whole system may have
    no sizes of its own: does not say what it needs
  offence:
    the same article number: the article number of another ring
    a price below its cost: a selling price below its cost price
  credentials:
    almost the right password: the right password without its last character
    more than the right password: the right password and one more character
    a sign-in that somebody else has signed: a forged sign-in
    an unsigned sign-in: a sign-in without a signature
    "*": true
  defect: {an image that does not exist: a program that cannot be downloaded, "*": true}
  person: {sales person: salesperson, "*": true}
  reduction: {nothing: "no", "*": true}

# Old step -> the steps that together do and check the same. Model-labelled, by comparing the steps of both releases.
sentences:
  the budget of the shop is read:
    - the resource limits are looked up
  its figures and the sizes of a single instance are exactly the agreed ones:
    - they are exactly as agreed
  somebody wants to start something with "{demand}":
    - a program that {demand} is started
  it is refused by the rule for that, and nothing is left behind:
    - it is refused because it needs too much
    - nothing of it remains
  it is given the agreed sizes:
    - it gets exactly the agreed share
  the need at the largest size is added up, with one replacement of every part in progress:
    - the needs of the busiest day are looked up
  at least "{share}" of every line of the budget is left:
    - at least {share} of every resource is left
  the settings and secrets of the shop are read:
    - the settings and passwords are looked up
  no secret stands in a setting:
    - no password and no other secret can be read in the settings
  the running instances tell what they work with:
    - the settings and passwords in use are looked up
  every instance took its secrets from where they are kept:
    - every instance uses the current passwords
  every instance works with the settings as they are now:
    - every instance uses the current settings
  every instance of the application tells the configured version:
    - every instance uses the installed version
  all servers and watchers of the cache are asked who is the master:
    - the leader of the cache is looked up
  the sales person parks a basket:
    - the salesperson parks a basket
  the basket lies on the server that the name of the master leads to:
    - the basket is found on the leading cache server
  a basket parked for "300 seconds" lies on every server of the cache:
    - a parked basket is kept on every cache server
  the cache master crashes and then every server of the cache is lost in turn:
    - every cache server is lost, one after the other
  both followers of the cache stop answering for "{span}":
    - every copy of the cache stops answering for {span}
  each of them is back within "{limit}" and the basket lies unchanged on every server:
    - the cache is complete again within {limit}
  the shop shows the basket unchanged, and its lifetime has only fallen:
    - the parked basket is still there
  at no moment two servers of the cache were master:
    - there was never more than one leading cache server
  from "{limit}" on every write is refused and none of them is stored:
    - the cache refuses new data within {limit}
  the application has its smallest size:
    - the application runs with as few instances as agreed
  the autoscaler of the application is asked what it sees and holds:
    - the rules of the automatic scaling are looked up
  somebody sets the application by hand to one instance "{side}":
    - the application is set to one instance too {side}
  a rush of customers looks through the goods for "{span}":
    - a rush of customers comes for {span}
  it sees processor and memory use, no figure older than "{limit}":
    - it is known how busy every instance was in the last {limit}
  targets, smallest and largest size are as agreed:
    - they are exactly as agreed
  the size is within the agreed ones again within "{limit}":
    - the number of instances is as agreed again within {limit}
  within "{limit}" as many instances serve as the demand asks for, never more than agreed:
    - enough instances serve them within {limit}
  all the time "{failed}" of requests failed at most, and "{share}" took "{limit}" at most:
    - at most {failed} of customers were turned away
    - '{share} of the served customers waited at most {limit}'
  all sources are asked who leads the database:
    - the leader of the database is looked up
  the sale is visible on "2" followers within "{limit}":
    - the sale is on both copies within {limit}
  every follower refuses to be written to:
    - the copies accept no changes of their own
  the follower that is left is the synchronous one:
    - the remaining copy has every sale before it is confirmed
  the former leader follows the new one within "{limit}", without the rows of its own:
    - the database is complete again within {limit}
    - nothing that only the former leader had stored is left
  a customer asks for the shop under its public name:
    - 1 customers visit the shop under its public name
  '"{number}" customers ask for the shop under its public name':
    - '{number} customers visit the shop under its public name'
  a customer asks for the shop under an unknown name:
    - 1 customers visit the shop under an unknown name
  the application answers within "{limit}":
    - every answer comes within {limit}
  every one of them is answered within "{limit}":
    - every answer comes within {limit}
  the journals of the front and of the application know the question:
    - every request reaches the application
  every ready instance of the front and of the application has served at least one:
    - every running instance has served at least one of them
  nobody is found there:
    - they are told that there is no such shop
  the question has not reached the shop:
    - no request reaches the shop
  the leading database member is on a machine that may fail:
    - one machine that may be switched off carries the leading database
  the leading database member {database_loss}:
    - the leading database {database_loss}
  the leading database member freezes for "{span}":
    - the leading database freezes for {span}
  the supervisor of the leading database member freezes for "{span}":
    - the watchdog of the leading database freezes for {span}
  the volume of the leading database member is full for "{span}":
    - the disk of the leading database is full for {span}
  the {follower} of the database freezes for "{span}":
    - the {follower} of the database freezes for {span}
  the member that takes over {database_loss}:
    - the new leading database {database_loss}
  the former leader stores "10" rows of its own while another member leads:
    - the former leader stores something that no customer is told about
  all database members freeze for "{span}":
    - every database freezes for {span}
  the application is cut off from the database for "{span}":
    - the application is cut off from the database for {span}
  all instances of the shop are deleted by force at once:
    - every part of the system is killed without warning
  all machines lose their power for "{span}":
    - every machine is without power for {span}
  the leader role is handed over as planned:
    - the leading database hands over to a copy
  the machine of the leading database member loses its power:
    - the machine of the leading database loses its power
  a machine that may fail carries every kind of part but not the leading database member:
    - one machine that may be switched off carries an instance of every part
  the machine has its power back:
    - this machine gets its power back
  that machine is cut off from the others for "{span}":
    - the machine of the leading database is cut off from the network for {span}
  all database members are restarted:
    - every database is restarted
  the cache master {cache_loss}:
    - the leading cache server {cache_loss}
  the cache master stops answering for "{span}":
    - the leading cache server stops answering for {span}
  all servers of the cache stop answering for "{span}":
    - every cache server stops answering for {span}
  an instance of the "{part}" is deleted:
    - an instance of the {part} is shut down
  one instance of the application and one of the front {instance_loss}:
    - an instance of the application {instance_loss}
    - an instance of the front {instance_loss}
  every part tries every way that it needs:
    - all parts try to reach what they need
  every part tries the stores that it has no need of for "5 seconds":
    - all parts try to reach the databases and caches that they do not need
  each of these ways is answered within "{limit}":
    - every answer comes within {limit}
  not one of these ways is open:
    - every attempt is blocked
  every instance of the application is asked for all its health pages:
    - the status pages are looked up
  every instance of the "{part}" stops answering for "{span}":
    - every instance of the {part} stops answering for {span}
  a sales person asks the shop "200" times and sells "20" times:
    - the salesperson opens many pages and makes some sales
  the platform is asked what every running instance uses:
    - the processor and memory figures are looked up
  people sign in rightly and wrongly, sell, and hand work to the background:
    - people sign in, mistype their passwords, sell, and order background work
  each page says within "{limit}" that all is well, with the agreed fields:
    - every status page says within {limit} that everything works
  when it is back every page says within "{limit}" that all is well:
    - every status page says within {limit} that everything works again
  the shop's counters have risen by exactly what it has served:
    - all of this is counted exactly once
  no counter of any instance has ever gone back:
    - no count ever goes down
  the use of exactly the running instances is known within "60 seconds", none older than "60 seconds":
    - it is known how busy every instance was in the last 60 seconds
  each request is found in the journals under its number, from the front to the worker:
    - every request can be followed through the logs
  every line of the shop's own services has the agreed fields:
    - every line in the logs says when, where and what
  no line of any instance holds a password, token or key:
    - no password and no other secret can be read in the logs
  the fences between the shops are inspected in the database:
    - the access rules of the database are looked up
  '"{intruder}" tries to "{attempt}" a piece of "{victim}"':
    - '"{intruder}" tries to {attempt} a ring of "{victim}"'
  each of them sees exactly what is stored for it:
    - each shop sees only what is its own
  every table with data of shops is fenced and the application cannot climb the fence:
    - everything that belongs to a shop is protected from the others
  the piece is unknown to "{intruder}":
    - it is refused because the shop has no such ring
  everything stored about the piece is unchanged:
    - nothing stored has changed
  '"{intruder}" takes a ring into stock with the "{what}" of "{victim}", in the name of "{owner}"':
    - '"{intruder}" adds a ring to the {what} of "{victim}" and names "{owner}" as its owner'
  it is refused as a mistake, and nothing of it is stored in either shop:
    - it is refused because it contains a mistake
    - nothing stored has changed
  '"{company}" takes the same ring into stock with its own branch and category':
    - '"{company}" adds the ring to its own branch and category'
  the people of both shops are at work at every instance:
    - the people of both shops are at work
  the platform administrator suspends "{company}":
    - the platform administrator suspends the shop "{company}"
  the platform administrator opens "{company}" again:
    - the platform administrator reopens the shop "{company}"
  both shops search, look, park and sell side by side for "20 seconds":
    - both shops search, look, park baskets and sell at the same time
  each of at least "200" answers to a shop carries nothing but its own:
    - each shop sees only what is its own
  '"{company}" has "{number}" tills':
    - '"{company}" has {number} tills'
  all tills sell one ring at the same moment:
    - every till tries to sell one ring at the same moment
  '"{company}" goes through a day of sales, a rush, refused sales and corrections':
    - '"{company}" goes through a day of sales, a rush, refused sales and corrections of the stock'
  exactly "{number}" sales are confirmed under different numbers:
    - exactly {number} sales are confirmed
  the others are told how many rings are left, and left no trace:
    - everybody else is told that too few are left
  stock and money of every shop of this run add up:
    - stock and money of every shop match its sales
  each of them is refused as a mistake and leaves no trace:
    - it is refused because it contains a mistake
    - nothing stored has changed
  the sales person sells "{goods}" less "{reduction}" at "{tax}" tax:
    - the salesperson sells {goods} with {reduction} discount at {tax} tax
  the sale costs "{total}" when asked before, when confirmed and in the books:
    - the sale costs {total}
  the platform is asked for the parts of the shop:
    - the parts of the system are looked up
  every agreed part is complete "{limit}" after delivery at the latest:
    - every part was running within {limit} after the installation
  the internal addresses of the shop are looked up:
    - the internal addresses are looked up
  each address leads to exactly the ready parts behind it:
    - each address leads to exactly the instances that work
  every part behind an address answers within "{limit}":
    - every answer comes within {limit}
  the front asks for the health of the shop under its internal name:
    - the front calls the application at its internal address
  it learns within "{limit}" that the configured version of the shop is well:
    - every answer comes within {limit}
    - the answers come from the installed version
  the journal of the application knows each of these questions:
    - every request reaches the application
  the lives of all parts are looked at:
    - the restarts of all parts are looked up
  none of them has failed since delivery:
    - no part has crashed since the installation
  for "{span}" none of them is restarted, replaced or kept from running:
    - during the next {span} no part restarts
  sales are confirmed again within "{limit}":
    - customers can buy again within {limit}
  sales were interrupted for "{limit}" at most:
    - customers can buy again within {limit}
  another member takes over and sales are confirmed again within "{limit}":
    - customers can buy again within {limit}
    - another database leads
  every instance of before writes "{limit}" after the new leader at the latest, without a restart:
    - every part of the shop uses the new leader within {limit}
  it still is when the former leader has come back within "{limit}":
    - the database is complete again within {limit}
    - every confirmed sale is stored exactly once
  when the former leader has come back within "{limit}", no confirmed sale is missing:
    - the database is complete again within {limit}
    - every confirmed sale is stored exactly once
  every confirmed sale is stored exactly once on every member:
    - every confirmed sale is stored exactly once
  at no moment two members have confirmed {what}:
    - there was never more than one leading database
  the former leader follows again within "{limit}":
    - the database is complete again within {limit}
  the cache accepts writes again within "{limit}":
    - the cache accepts new data again within {limit}
  every write that was confirmed with a copy is there, also when the former master is back:
    - the data that the cache has confirmed is still there
  all watchers name another server within "{limit}":
    - another cache server leads within {limit}
  every part that is bound to no machine has its full number elsewhere, in the time that the settings allow:
    - every part that stores no data runs on another machine
  customers were served again within "{limit}" at every entrance that was left:
    - customers can buy again within {limit}
  the whole shop is at full strength again within "{limit}", with no restart unexplained:
    - the whole system is complete again within {limit}
  every label, setting and size of the shop is as it was before the first fault:
    - every setting is as it was before the first failure
  sales are confirmed again within "{limit}" of the second failure:
    - customers can buy again within {limit} after the second loss
  until then every customer is refused with a reason, within "{limit}":
    - customers who cannot buy are told so within {limit}
  every instance says within "{limit}" that the database is away, and all the time that it is alive:
    - every instance reports within {limit} that the database is missing
  sales are confirmed again "{limit}" after the leader is back at the latest:
    - customers can buy again within {limit} after the database is back
  sales are confirmed again "{limit}" after the way to it is open again at the latest:
    - customers can buy again within {limit} after the connection is back
  the shop is whole again and sells within "{limit}", no instance having restarted more than once:
    - the whole system is complete again within {limit}
  every sale that was confirmed before the power went is stored exactly once on every member:
    - every confirmed sale is stored exactly once
  the sign-in and the basket are still there:
    - the sign-in is still there
    - the parked basket is still there
  customers of "Goldregen" look and buy "25" times a second:
    - customers are looking and buying
  customers look at the goods of "Goldregen" at every instance "5" times a second:
    - customers are looking at goods at every instance
  every instance of the application is busy with long requests:
    - every instance of the application is busy with requests that take long
  a release with "{defect}" is rolled out:
    - a version with {defect} is released
  the release is taken back:
    - the release is withdrawn
  one instance of the application hangs:
    - an instance of the application hangs
  maintenance asks each part for an instance, and for a second one at once:
    - maintenance tries to stop two instances of each part at once
  every long request has ended well:
    - every long request was finished
  it is reported as stuck within "{limit}", with every instance of before in service:
    - the release is reported as stuck within {limit}
  nothing of it remains and the instances of before serve on:
    - every instance uses the old version
  it receives no more requests after "{limit}":
    - it receives no more requests after {limit}
  it serves again after exactly one restart within "{limit}":
    - the application is complete again within {limit}
  every look at the other instances was answered:
    - no customer of the other instances was turned away
  every part has given its first instance and refused its second:
    - it may stop only one of each
  '"{company}" has "{number}" rings at "{price}" in stock':
    - '"{company}" has {number} rings at {price} in stock'
  the platform administrator opens the shop "{company}":
    - the platform administrator creates the shop "{company}"
  the platform administrator opens another shop under the same short name:
    - the platform administrator creates another shop under the same short name
  the owner takes a ring with "{offence}" into stock:
    - the owner adds a ring with {offence} to the stock
  the sales person sells "{number}" ring at "{tax}" tax:
    - the salesperson sells {number} ring at {tax} tax
  a complete working day of a new shop is played through the public entrance:
    - a new shop is created and stocked and makes its first sale
  another complete working day of a new shop is played through the public entrance:
    - a new shop is created and stocked and makes its first sale
  the shop is stored in the leading database member:
    - the database has the shop exactly as confirmed
  the shop is open within "{limit}":
    - the shop is open within {limit}
  exactly the same shop, branch and till are stored:
    - the database has the shop exactly as confirmed
  nothing of the second shop is stored:
    - nothing stored has changed
  within "{limit}" the shop recognises the "{person}" by name, role and shop:
    - the {person} is recognised within {limit}
  within "{limit}" the sales person finds it in the stock list, on its own page and in the till search:
    - the salesperson finds it within {limit}
  the ring is stored with the same values:
    - the database has the ring exactly as confirmed
  it is refused as a mistake:
    - it is refused because it contains a mistake
  the stock of "{company}" is as it was:
    - nothing stored has changed
  'the sale is completed within "{limit}" with these sums:':
    - 'the sale is completed within {limit} with these sums:'
  the sale has a number of its own:
    - the sale gets a number that no other sale has
  '"{number}" rings are left, in the shop and in its database':
    - '{number} rings are left'
  the sale is stored exactly once, as it was confirmed:
    - the database has the sale exactly as confirmed
  the day succeeds within "{limit}":
    - all of this succeeds within {limit}
  the platform administrator signs in at every instance of the application:
    - the platform administrator signs in at each instance, one after the other
  every instance honours each of these sign-ins:
    - each of these sign-ins is valid at every instance
  somebody signs in as the owner with "{credentials}":
    - somebody tries to use the shop as its owner with {credentials}
  somebody looks, sells and changes the stock with "{credentials}":
    - somebody tries to use the shop as its owner with {credentials}
  nothing stored has changed, not even the time of the owner's last sign-in:
    - nothing stored has changed
  customers of "Goldregen" buy "10" times a second:
    - customers are buying
  customers look at the goods of "Goldregen" "25" times a second:
    - customers are looking at goods
  customers look at the goods of "Goldregen" "10" times a second:
    - customers are looking at goods as usual
  every instance of the application and of the background workers has work:
    - every part of the shop is busy
  somebody asks every instance of the application how it is, and buys there:
    - every instance of the application is asked all the time whether it works
  the sales person has signed in on the web and parked a basket:
    - the salesperson has signed in on the website and parked a basket
  somebody writes to the cache "20" times a second and has each write copied:
    - data is being saved in the cache all the time
  somebody on the machine of the leading database member writes to it directly:
    - a program on this machine keeps writing to the leading database
  no sale has failed and "{share}" of them took "{limit}" at most:
    - no customer was turned away
    - '{share} of the served customers waited at most {limit}'
  a visitor of "{company}" is signed in and opens the dashboard at every instance once a second:
    - the owner of "{company}" is signed in on the website
  the owner of "{company}" has the stock valued "2" times a second:
    - the owner of "{company}" keeps ordering valuations of the stock
  '"{limit}" later at the latest every instance shows the visitor''s name again':
    - the owner is recognised within {limit}
  the sign-in is stored as it was:
    - the sign-in is still there
  every valuation that was accepted is finished exactly once within "{limit}", and no other is found:
    - every accepted valuation is finished exactly once within {limit}
  the volumes of the stores are looked up:
    - the disks are looked up
  '"{company}" has "{number}" kinds of rings in stock':
    - '"{company}" has {number} kinds of rings in stock'
  a background worker is at work on a slow valuation of the stock:
    - a background worker is busy with a long valuation of the stock
  the owner has the stock valued:
    - the owner orders a valuation of the stock
  the "{worker}" that is at work on it is killed without warning:
    - '{worker} is killed without warning'
  the sales person makes "{number}" sales:
    - the salesperson makes {number} sales
  every kind of ring has been valued exactly once:
    - every kind of ring was valued exactly once
  each of them has exactly one receipt within "{limit}" after the last one:
    - every sale has exactly one receipt within {limit}
  the total of the day is the sum of its sales within "{limit}" after the last one:
    - the total of the day is right within {limit}
  for "7 seconds" no receipt is added and no total changes:
    - receipts and total stay the same afterwards
  for "40 seconds" the gold price is never older than "{limit}":
    - the gold price is at most {limit} old from then on
  every period of "{period}" in that time has had its price exactly once:
    - a new gold price comes exactly once every {period}
  the gold price is refreshed again within "{limit}":
    - the gold price is refreshed within {limit}
  at most "{missing}" periods of "10 seconds" have no price, and none has had it twice:
    - at most {missing} new gold prices are missing
  it is restarted and answers again within "{limit}":
    - the background worker is complete again within {limit}
  meanwhile the others never paused for more than "15 seconds", and every valuation is done:
    - the other workers went on without losing a valuation

# Old step without an exact successor -> how today's steps differ, then the nearest ones. Model-labelled.
nearest:
  every agreed setting and secret is there with a real value:
    - it also checks the length of the signing key
    - they are exactly as agreed
  the key that signs the sign-ins has at least "{length}" characters:
    - the length cannot be chosen
    - they are exactly as agreed
  '"{watchers}" watchers agree on one master with "{followers}" followers':
    - the number of Sentinels is the profile's
    - there is exactly one leader
    - '{followers} copies follow it'
  a basket parked for "{span}" lies on every server of the cache:
    - it is parked for 300 seconds
    - a parked basket is kept on every cache server
  another server than the first is master of the cache:
    - 'the fault itself arranges this: remove the line'
    - a copy of the cache is killed without warning
  the first server of the cache is restarted:
    - it first moves the primary away from that server
    - a copy of the cache is killed without warning
  the restarted server follows the master that the watchers name:
    - it needs a time limit
    - the cache is complete again within 60 seconds
  writes are accepted again as soon as the followers are back:
    - it needs a time limit
    - the cache accepts new data again within 30 seconds
  the extra instances are given back within "{limit}" after the rush:
    - it also checks that the size then holds for 30 seconds
    - the extra instances are stopped within {limit} after the rush
  for "{span}" the smallest size holds, and the size has not risen again since it began to fall:
    - this is part of the check for scaling down, for 30 seconds
    - the extra instances are stopped within 5 minutes after the rush
  they agree on one leader and "{followers}" followers, one of them synchronous:
    - leader, replicas and synchronous replication are checked apart
    - there is exactly one leader
    - '{followers} copies follow it'
    - its loss would cost no confirmed data
  the sale is visible on "{followers}" followers within "{limit}":
    - it expects two replicas
    - the sale is on both copies within {limit}
  another member leads, exactly one timeline later:
    - it does not name the timeline
    - another database leads
  one member leads and "{followers}" followers stream again within "{limit}":
    - the number of replicas is the profile's
    - the database is complete again within {limit}
  for "{span}" no second leader appears:
    - the time cannot be chosen
    - there was never more than one leading database
  the leading database member crashes:
    - it kills all processes of the container, not only the server
    - the leading database crashes
  the leading database member is deleted:
    - there is no graceful deletion of the primary
    - the leading database is killed without warning
    - the leading database hands over to a copy
  the leading database member <{column}>:
    - not every row of the examples has a successor
    - the leading database crashes
    - the leading database is killed without warning
  the member that takes over {loss}:
    - there are two kinds of loss
    - the new leading database crashes
    - the new leading database is killed without warning
  the former leader stores "{rows}" rows of its own while another member leads:
    - it stores 10 rows
    - the former leader stores something that no customer is told about
  the cache master {loss}:
    - there are two kinds of loss
    - the leading cache server crashes
    - the leading cache server is killed without warning
  one instance of the application and one of the front {loss}:
    - an instance is shut down or killed
    - an instance of the application is killed without warning
    - an instance of the front is killed without warning
  strangers outside the shop, some of them in its own colours:
    - 'the attempt itself starts these pods: remove the line'
    - unknown programs outside the system try to reach the database, the cache and the application
  a stranger inside the shop who is free to call anybody:
    - 'the attempt itself starts this pod: remove the line'
    - unknown programs inside the system try to reach the database and the cache
  they try every way to the stores and to the application for "{span}":
    - it names the callers, and tries for 5 seconds
    - unknown programs outside the system try to reach the database, the cache and the application
  the stranger tries every way to the stores for "{span}":
    - it names the callers, and tries for 5 seconds
    - unknown programs inside the system try to reach the database and the cache
  every part tries the stores that it has no need of for "{span}":
    - it tries for 5 seconds
    - all parts try to reach the databases and caches that they do not need
  a sales person asks the shop "{requests}" times and sells "{sales}" times:
    - the numbers cannot be chosen
    - the salesperson opens many pages and makes some sales
  every detailed health page names exactly that as missing, answered within "{limit}":
    - it names the part, and the limit is for noticing, not for one answer
    - every status page says within 6 seconds that the cache is missing
  the use of exactly the running instances is known within "{limit}", none older than "{age}":
    - one time stands for both
    - it is known how busy every instance was in the last {age}
  the ring is taken into stock:
    - it also compares what is stored
    - the database has the ring exactly as confirmed
  every further call of "{company}" is refused at every instance because it is suspended:
    - it is a When and a Then
    - the people of "{company}" try to go on
    - it is refused because the shop is suspended
  '"{company}" sells at every instance':
    - it tries more than selling
    - the people of "{company}" can go on working
  the people of "{company}" work on with the sign-ins they had:
    - it tries more than looking
    - the people of "{company}" can go on working
  both shops search, look, park and sell side by side for "{span}":
    - it lasts 20 seconds
    - both shops search, look, park baskets and sell at the same time
  each of at least "{number}" answers to a shop carries nothing but its own:
    - it needs 200 answers
    - each shop sees only what is its own
  'the sales person tries sales with these mistakes:':
    - in its table "a second line above stock" is now "more rings than are in stock"
    - 'the salesperson tries one sale for each of these mistakes:'
  for "{span}" nothing of them turns up in stock, sales or receipts:
    - the time cannot be chosen
    - nothing stored has changed
  'the database tells one outcome: a restart in place or a promotion':
    - it is no check of its own
    - the database is complete again within 120 seconds
    - there was never more than one leading database
  the history of the database tells when and why:
    - it is no check of its own
    - another database leads
  every sale that was confirmed is found stored:
    - it reads every member, so the database must be complete first
    - the database is complete again within 120 seconds
    - every confirmed sale is stored exactly once
  every confirmed sale is stored exactly once, for the shop and on every follower:
    - it reads every member, so the database must be complete first
    - the database is complete again within 120 seconds
    - every confirmed sale is stored exactly once
  no write that was confirmed on either side is missing:
    - it does not demand a writer on the cut-off side
    - every confirmed sale is stored exactly once
  indexes and tables of the sales are sound:
    - it is no check of its own
    - every confirmed sale is stored exactly once
  the former master is a follower and "{followers}" followers are online within "{limit}":
    - the number of replicas is the profile's
    - the cache is complete again within {limit}
  a new instance of the "{part}" works within "{limit}":
    - it also checks the number of instances
    - the {part} is complete again within {limit}
  the "{part}" has its full number again, without the deleted instance:
    - it needs a time limit, and also checks the replacement
    - the {part} is complete again within 60 seconds
  customers of "{company}" look and buy "{rate}" times a second:
    - they do so at "Goldregen", 25 times a second
    - customers are looking and buying
  customers look at the goods of "{company}" at every instance "{rate}" times a second:
    - they do so at "Goldregen", 5 times a second
    - customers are looking at goods at every instance
  version "{version}" is released:
    - the version cannot be chosen
    - a new version is released
  the release is complete within "{limit}" and every instance reports version "{version}":
    - the version cannot be chosen
    - the release is complete within {limit}
    - every instance uses the new version
  the "{person}" of "{company}" signs in:
    - it names no shop, so the scenario must have only one
    - the owner signs in
    - the salesperson signs in
  'the owner takes a ring into stock that the sales person has just looked for in vain:':
    - its table has karat, weight in grams, cost price, selling price and quantity
    - 'the owner adds a ring to the stock:'
  the application calls itself ready:
    - it also checks the migrations
    - the shop is ready to sell
  no change of the database layout is missing:
    - it also checks readiness
    - the shop is ready to sell
  the stored "{person}" of "{company}" is the same:
    - it also checks that the sign-in is noted
    - the database has the person exactly as confirmed
  its sale reads the same at every instance of the application and in the leading database member:
    - it is no check of its own
    - the database has the sale exactly as confirmed
  the "{person}" of "{company}" signs in at every instance of the application:
    - it names no shop, so the scenario must have only one
    - the owner signs in at each instance, one after the other
    - the salesperson signs in at each instance, one after the other
  everything is refused as "{refusal}":
    - it names the reason
    - it is refused because the name or password is wrong
    - it is refused because the name or password is missing
    - it is refused because nobody is signed in
  the sign-in is noted with its time:
    - it also compares the stored person
    - the database has the person exactly as confirmed
  customers of "{company}" buy "{rate}" times a second:
    - they do so at "Goldregen", 10 times a second
    - customers are buying
  customers look at the goods of "{company}" "{rate}" times a second:
    - they do so at "Goldregen", 25 or 10 times a second
    - customers are looking at goods
    - customers are looking at goods as usual
  somebody writes to the cache "{rate}" times a second and has each write copied:
    - it writes 20 times a second
    - data is being saved in the cache all the time
  of at least "{number}" requests none has failed:
    - the number of requests cannot be chosen
    - no customer was turned away
  of at least "{number}" requests at most "{share}" have failed, with no gap over "{gap}":
    - the number of requests cannot be chosen
    - at most {share} of customers were turned away
    - the shop was never away for longer than {gap}
  the owner of "{company}" has the stock valued "{rate}" times a second:
    - it orders 2 a second
    - the owner of "{company}" keeps ordering valuations of the stock
  a run of its own judges the promise "{promise}": &verdict
    - the verdict is checked by holdfast's own tests, so remove the scenario
  a run of its own ends in every possible way: *verdict
  a run of its own is asked for a promise that no scenario checks: *verdict
  report, summary and exit code of that run agree: *verdict
  that run is green: *verdict
  its results are kept in a folder with the time of the run: *verdict
  of its promises "{kept}" are kept, "{part}" in part, "{broken}" broken: *verdict
  '"{share}" of the agreed promises are known to be kept': *verdict
  that run is not green and says that nothing was checked: *verdict
  the earlier tests are looked up in the catalogue: *verdict
  each of "{groups}" groups and "{steps}" steps has a promise that is checked: *verdict
  the platform is asked how its "{area}" is:
    - a diagnosis is attached to every red scenario
    - the parts of the system are looked up
    - the leader of the database is looked up
    - the rules of the automatic scaling are looked up
  the diagnosis says so in ten lines at most:
    - 'a diagnosis is attached to every red scenario: remove the line'
  it names no cause of trouble:
    - a diagnosis is attached to every red scenario
    - no part has crashed since the installation
    - there is exactly one leader
    - they are exactly as agreed
  '"{number}" agreed volumes are bound, each under the data of one living store':
    - the number follows from the profile
    - every database and cache server keeps its data on a disk of its own
  the owner has the stock valued "{rate}" times a second:
    - it opens the shop itself, and orders 2 a second
    - the owner of "Goldregen" keeps ordering valuations of the stock
  the valuation is finished with the right sum within "{limit}":
    - it also checks the worker's log
    - the valuation is finished with the right sum within {limit}
  the journal of the worker that did it tells of the same valuation:
    - this is part of the check of the valuation
    - the valuation is finished with the right sum within 15 seconds
  '"{finisher}" background worker finishes it with the right sum within "{limit}"':
    - which worker may finish it follows from the fault
    - the valuation is finished with the right sum within {limit}
  for "{span}" no receipt is added and no total changes:
    - it watches for 7 seconds
    - receipts and total stay the same afterwards
  for "{span}" the gold price is never older than "{limit}":
    - it watches for 40 seconds
    - the gold price is at most {limit} old from then on
  at most "{missing}" periods of "{period}" have no price, and none has had it twice:
    - a period is 10 seconds
    - at most {missing} new gold prices are missing
  meanwhile the others never paused for more than "{gap}", and every valuation is done:
    - it allows 15 seconds
    - the other workers went on without losing a valuation
