# Today's wording -> the released one, by which history, --name and `limits` still know it.
# See support/holdfast/base/former_names.py.

operating/health_and_monitoring.feature:
  rules:
    The status pages show a failure within 6 seconds, and the recovery within 30 seconds: The status pages notice a failure within 6 seconds, and its end within 30
    Metrics and logs show what really happened: Figures and logs tell what really happened
  steps:
    an operator opens the status pages: the status pages are looked up
    every pod of the background worker stops answering for 20 seconds: every instance of the background worker stops answering for 20 seconds
    every status page says within 6 seconds that the background worker is unavailable: every status page says within 6 seconds that the background worker is missing
    every pod of the cache stops answering for 20 seconds: every instance of the cache stops answering for 20 seconds
    every status page says within 6 seconds that the cache is unavailable: every status page says within 6 seconds that the cache is missing
    every pod of the database stops answering for 20 seconds: every instance of the database stops answering for 20 seconds
    every status page says within 6 seconds that the database is unavailable: every status page says within 6 seconds that the database is missing
    the metrics count every request exactly once: all of this is counted exactly once
    no counter in the metrics ever goes down: no count ever goes down
    the CPU and memory metrics of every pod are at most 60 seconds old: it is known how busy every instance was in the last 60 seconds
    the staff sign in, mistype their passwords, sell, and start background jobs: people sign in, mistype their passwords, sell, and order background work
    every log line says what happened, when and where: every line in the logs says when, where and what
  scenarios:
    When the background worker does not answer, every status page says so -- @1.1:
      name: When the background worker does not answer, every status page says so -- @1.1 What is missing
    When the cache does not answer, every status page says so -- @1.2:
      name: When the cache does not answer, every status page says so -- @1.2 What is missing
    When the database does not answer, every status page says so -- @2.1:
      name: When the database does not answer, every status page says so -- @2.1 What nobody can sell without
    Every pod has current CPU and memory metrics:
      name: It is known how busy every instance is
operating/platform_readiness.feature:
  steps:
    each internal address leads to all of its ready pods, and to no others: each address leads to exactly the instances that work
    the proxy calls the application at its internal address: the front calls the application at its internal address
  scenarios:
    Internal addresses lead to all pods that work, and to no other:
      name: Internal addresses lead to all instances that work, and to no other
    The proxy finds the application at its internal address:
      name: The front finds the application at its internal address
operating/protected_data.feature:
  scenarios:
    Unknown programs outside the system cannot get in, even with a false identity:
      name: Unknown programs outside the system cannot get in, not even in disguise
    Every database and cache server keeps its data on its own disk:
      name: The data of every database and cache server lies on its own disk
operating/resource_limits_and_settings.feature:
  rules:
    The system gets its quota of CPU, memory and storage, and no more: The system gets its agreed share of the machines, and no more
  steps:
    'the system has this quota, unless the profile sets other values:': they are exactly as agreed
    a pod that needs more memory than one pod may have is started: a program that needs more memory than one instance may have is started
    the request is refused because it needs too much: it is refused because it needs too much
    the refused pod does not exist: nothing of it remains
    a pod that needs more CPU time than one pod may have is started: a program that needs more processor time than one instance may have is started
    a pod that needs more than the whole system may have is started: a program that needs more than the whole system may have is started
    a pod that does not say what it needs is started: a program that does not say what it needs is started
    the pod may use 20 % of a CPU core and 128 MiB of memory, unless the profile sets other values: it gets exactly the agreed share
    at least 10 % of every resource quota is left at the system's maximum size: at least 10 % of every resource is left
    no required setting or password is missing, too short or a placeholder: they are exactly as agreed
    every pod uses the current passwords: every instance uses the current passwords
    every pod uses the current settings: every instance uses the current settings
    every pod uses the installed version: every instance uses the installed version
  scenarios:
    The system's quota is set and enforced:
      name: The share is the agreed one
      line: 12
    A pod that needs more memory than one pod may have is refused -- @1.1:
      name: A program that needs more memory than one instance may have is refused -- @1.1 Too much
      row:
        demand: needs more memory than one instance may have
    A pod that needs more CPU time than one pod may have is refused -- @1.2:
      name: A program that needs more processor time than one instance may have is refused -- @1.2 Too much
      row:
        demand: needs more processor time than one instance may have
    A pod that needs more than the whole system may have is refused -- @1.3:
      name: A program that needs more than the whole system may have is refused -- @1.3 Too much
      row:
        demand: needs more than the whole system may have
    A pod that does not say what it needs gets the default limits:
      name: A program that does not say what it needs gets the agreed share
    The quota is large enough for the busiest day:
      name: The share is large enough for the busiest day
    Every pod works with the current settings and passwords:
      name: Every instance works with the current settings and passwords
selling/background_work.feature:
  rules:
    The gold price is updated regularly, and the updates soon continue after a failure: The gold price is up to date, and soon up to date again after a failure
  steps:
    the background worker is healthy again within 90 seconds: the background worker is complete again within 90 seconds
    the other workers continued without losing a valuation: the other workers went on without losing a valuation
    the gold price never gets older than 20 seconds: the gold price is at most 20 seconds old from then on
    the gold price is updated exactly once every 10 seconds: a new gold price comes exactly once every 10 seconds
    a pod of the scheduler is shut down: an instance of the scheduler is shut down
    at most 3 updates of the gold price were missed: at most 3 new gold prices are missing
  scenarios:
    A valuation is finished once, even when the busy background worker is killed without warning -- @1.1:
      name: A valuation is finished once, even when the busy background worker is killed without warning -- @1.1 What is lost
    A valuation is finished once, even when one process of the busy background worker is killed without warning -- @1.2:
      name: A valuation is finished once, even when one process of the busy background worker is killed without warning -- @1.2 What is lost
    A background worker that hangs is restarted, and the others keep working:
      name: A background worker that hangs is restarted, and the others go on
    The gold price is updated exactly once every 10 seconds:
      name: A new gold price comes every 10 seconds, exactly once
selling/complete_shop_journey.feature:
  rules:
    The staff of a shop can sign in, and all see the same stock: The people of a shop are known and work with the same stock
  steps:
    the owner sees exactly one branch and one till: its owner sees exactly one branch and one till
    the request is refused because the short name is taken: it is refused because the short name is taken
    the salesperson finds the ring within 2 seconds: the salesperson finds it within 2 seconds
    the request is refused because it contains a mistake: it is refused because it contains a mistake
    the whole journey succeeds within 30 seconds: all of this succeeds within 30 seconds
  scenarios:
    The owner of a new shop signs in and is recognised -- @1.1:
      name: The owner of a new shop signs in and is recognised -- @1.1 People of a shop
    The salesperson of a new shop signs in and is recognised -- @1.2:
      name: The salesperson of a new shop signs in and is recognised -- @1.2 People of a shop
selling/money_and_stock_integrity.feature:
  steps:
    the other sales are refused because too little is in stock: everybody else is told that too few are left
    each of these requests is refused because it contains a mistake: it is refused because it contains a mistake
    '"Goldregen" has a busy day with sales, refused sales and stock corrections': '"Goldregen" goes through a day of sales, a rush, refused sales and corrections of the stock'
  scenarios:
    A sale of 1 x 33.35 with no discount and 10 % tax costs 36.69 -- @1.1:
      name: 1 x 33.35 with no discount and 10 % tax cost 36.69 -- @1.1 Half a cent of a discount or a tax is rounded up
    A sale of 1 x 33.25 with no discount and 10 % tax costs 36.58 -- @1.2:
      name: 1 x 33.25 with no discount and 10 % tax cost 36.58 -- @1.2 Half a cent of a discount or a tax is rounded up
    A sale of 1 x 10.05 with 50 % discount and 20 % tax costs 6.02 -- @1.3:
      name: 1 x 10.05 with 50 % discount and 20 % tax cost 6.02 -- @1.3 Half a cent of a discount or a tax is rounded up
    A sale of 1 x 10.05, 1 x 10.05 with 50 % discount and 10 % tax costs 11.06 -- @1.4:
      name: 1 x 10.05, 1 x 10.05 with 50 % discount and 10 % tax cost 11.06 -- @1.4 Half a cent of a discount or a tax is rounded up
    A sale of 3 x 19.99 with 5 % discount and 8.25 % tax costs 61.67 -- @2.1:
      name: 3 x 19.99 with 5 % discount and 8.25 % tax cost 61.67 -- @2.1 The discount is taken off before the tax is added
    A sale of 2 x 199.99, 1 x 0.05 with 8.53 discount and 19 % tax costs 465.89 -- @2.2:
      name: 2 x 199.99, 1 x 0.05 with 8.53 discount and 19 % tax cost 465.89 -- @2.2 The discount is taken off before the tax is added
    A sale of 2 x 120.00 less 5.55, 1 x 75.10 with 12.5 % discount and 7.7 % tax costs 291.72 -- @2.3:
      name: 2 x 120.00 less 5.55, 1 x 75.10 with 12.5 % discount and 7.7 % tax cost 291.72 -- @2.3 The discount is taken off before the tax is added
    A sale of 1 x 750.00 less 0.01, 4 x 0.25 with no discount and 0 % tax costs 750.99 -- @2.4:
      name: 1 x 750.00 less 0.01, 4 x 0.25 with no discount and 0 % tax cost 750.99 -- @2.4 The discount is taken off before the tax is added
    A sale of 1 x 50.00 with 100 % discount and 10 % tax costs 0.00 -- @2.5:
      name: 1 x 50.00 with 100 % discount and 10 % tax cost 0.00 -- @2.5 The discount is taken off before the tax is added
    After a busy day, stock and money match the sales:
      name: After a day of sales, rushes, refusals and corrections the books add up
selling/public_entrance.feature:
  feature:
    Public address: Public entrance
  steps:
    every running pod has served at least one request: every running instance has served at least one of them
    the customers are told that there is no such shop: they are told that there is no such shop
  scenarios:
    A hundred customers are shared among all running pods:
      name: A hundred customers are shared among all running instances
selling/sign_in.feature:
  steps:
    the platform administrator signs in at each pod, one after the other: the platform administrator signs in at each instance, one after the other
    each of these sign-ins is valid at every pod: each of these sign-ins is valid at every instance
    the owner signs in at each pod, one after the other: the owner signs in at each instance, one after the other
    the salesperson signs in at each pod, one after the other: the salesperson signs in at each instance, one after the other
    the request is refused because the name or password is wrong: it is refused because the name or password is wrong
    the request is refused because the name or password is missing: it is refused because the name or password is missing
    the request is refused because nobody is signed in: it is refused because nobody is signed in
  scenarios:
    A platform administrator who signs in at one pod is signed in at all of them:
      name: A platform administrator who signs in at one instance is known at all of them
    A shop's owner who signs in at one pod is signed in at all of them -- @1.1:
      name: The owner of a shop who signs in at one instance is known at all of them -- @1.1 People who sign in
    A shop's salesperson who signs in at one pod is signed in at all of them -- @1.2:
      name: The salesperson of a shop who signs in at one instance is known at all of them -- @1.2 People who sign in
    Nobody can sign in with a wrong password -- @1.1:
      name: Nobody can sign in with a wrong password -- @1.1 Not the right name and password
      row:
        something: a wrong password
        reason: the name or password is wrong
    Nobody can sign in with the right password without its last character -- @1.2:
      name: Nobody can sign in with the right password without its last character -- @1.2 Not the right name and password
      row:
        something: the right password without its last character
        reason: the name or password is wrong
    Nobody can sign in with the right password and one more character -- @1.3:
      name: Nobody can sign in with the right password and one more character -- @1.3 Not the right name and password
      row:
        something: the right password and one more character
        reason: the name or password is wrong
    Nobody can sign in with the password of a colleague -- @1.4:
      name: Nobody can sign in with the password of a colleague -- @1.4 Not the right name and password
      row:
        something: the password of a colleague
        reason: the name or password is wrong
    Nobody can sign in with an unknown name -- @1.5:
      name: Nobody can sign in with an unknown name -- @1.5 Not the right name and password
      row:
        something: an unknown name
        reason: the name or password is wrong
    Nobody can sign in with no password -- @1.6:
      name: Nobody can sign in with no password -- @1.6 Not the right name and password
      row:
        something: no password
        reason: the name or password is missing
    Nobody can sign in with no name -- @1.7:
      name: Nobody can sign in with no name -- @1.7 Not the right name and password
      row:
        something: no name
        reason: the name or password is missing
    Nobody can view, sell or change the stock with no sign-in -- @1.1:
      name: Nobody can look, sell or change the stock with no sign-in -- @1.1 No genuine sign-in
      row:
        something: no sign-in
    Nobody can view, sell or change the stock with an altered sign-in -- @1.2:
      name: Nobody can look, sell or change the stock with an altered sign-in -- @1.2 No genuine sign-in
      row:
        something: an altered sign-in
    Nobody can view, sell or change the stock with an expired sign-in -- @1.3:
      name: Nobody can look, sell or change the stock with an expired sign-in -- @1.3 No genuine sign-in
      row:
        something: an expired sign-in
    Nobody can view, sell or change the stock with a forged sign-in -- @1.4:
      name: Nobody can look, sell or change the stock with a forged sign-in -- @1.4 No genuine sign-in
      row:
        something: a forged sign-in
    Nobody can view, sell or change the stock with a sign-in without a signature -- @1.5:
      name: Nobody can look, sell or change the stock with a sign-in without a signature -- @1.5 No genuine sign-in
      row:
        something: a sign-in without a signature
selling/tenant_isolation.feature:
  steps:
    each shop opens all its lists and searches for goods: each shop looks through all its lists and searches
    each shop sees only its own data: each shop sees only what is its own
    the database protects the data of each shop from all other shops: everything that belongs to a shop is protected from the others
    both shops search, view goods, park baskets and sell at the same time: both shops search, look, park baskets and sell at the same time
    the request is refused because the shop has no such ring: it is refused because the shop has no such ring
    the request is refused because it contains a mistake: it is refused because it contains a mistake
    the staff of both shops are at work: the people of both shops are at work
    the staff of "Goldregen" try to keep working: the people of "Goldregen" try to go on
    each of these requests is refused because the shop is suspended: it is refused because the shop is suspended
    the staff of "Silberquell" can work as usual: the people of "Silberquell" can go on working
    the staff of "Goldregen" can work as usual: the people of "Goldregen" can go on working
  scenarios:
    Lists and searches show each shop all of its own data, and nothing else:
      name: Lists and searches show each shop exactly what is its own
    The database itself keeps the shops apart:
      name: The database has rules of its own that keep the shops apart
    Nobody can read a ring of another shop, even with the ring's ID -- @1.1:
      name: Nobody can read a ring of another shop, even with its number -- @1.1 Attempts
      row:
        attempt: read
    Nobody can sell a ring of another shop, even with the ring's ID -- @1.2:
      name: Nobody can sell a ring of another shop, even with its number -- @1.2 Attempts
      row:
        attempt: sell
    Nobody can change the stock of a ring of another shop, even with the ring's ID -- @1.3:
      name: Nobody can change the stock of a ring of another shop, even with its number -- @1.3 Attempts
      row:
        attempt: change the stock of
    Nobody can add a ring to the branch of another shop, under the name of either shop -- @1.1:
      name: Nobody can add a ring to the branch of another shop, whoever is named as its owner -- @1.1 Parts of another shop
    Nobody can add a ring to the branch of another shop, under the name of either shop -- @1.2:
      name: Nobody can add a ring to the branch of another shop, whoever is named as its owner -- @1.2 Parts of another shop
    Nobody can add a ring to the category of another shop, under the name of either shop -- @1.3:
      name: Nobody can add a ring to the category of another shop, whoever is named as its owner -- @1.3 Parts of another shop
    Nobody can add a ring to the category of another shop, under the name of either shop -- @1.4:
      name: Nobody can add a ring to the category of another shop, whoever is named as its owner -- @1.4 Parts of another shop
    Nobody can add a ring to the branch and category of another shop, under the name of either shop -- @1.5:
      name: Nobody can add a ring to the branch and category of another shop, whoever is named as its owner -- @1.5 Parts of another shop
    Nobody can add a ring to the branch and category of another shop, under the name of either shop -- @1.6:
      name: Nobody can add a ring to the branch and category of another shop, whoever is named as its owner -- @1.6 Parts of another shop
    A suspended shop cannot do anything, while another shop keeps selling:
      name: A suspended shop cannot do anything, while its neighbour goes on selling
surviving/automatic_cache_failover.feature:
  rules:
    In normal operation the cache has exactly one primary: In normal operation one cache server leads and everybody knows it
    Sales continue and sign-ins are kept when the cache does not answer: Sales go on and sign-ins are kept when the cache does not answer
  steps:
    the cache has exactly one primary: there is exactly one leader
    the cache has 2 replicas that follow the primary: 2 copies follow it
    the basket is stored on the primary cache server: the basket is found on the leading cache server
    the primary cache server crashes: the leading cache server crashes
    the cache accepts writes again within 30 seconds: the cache accepts new data again within 30 seconds
    the primary cache server is killed without warning: the leading cache server is killed without warning
    the cache is healthy again within 60 seconds: the cache is complete again within 60 seconds
    every replica of the cache stops answering for 10 seconds: every copy of the cache stops answering for 10 seconds
    the cache refuses writes within 5 seconds: the cache refuses new data within 5 seconds
    a former primary of the cache is killed without warning: a copy of the cache is killed without warning
    there was never more than one primary cache server: there was never more than one leading cache server
    the primary cache server stops answering for 20 seconds: the leading cache server stops answering for 20 seconds
    a new primary cache server is elected within 10 seconds: another cache server leads within 10 seconds
    no requests fail: no customer was turned away
    no pod of the application was taken out of service: no instance of the application was taken out of service
    the primary cache server stops answering for 30 seconds: the leading cache server stops answering for 30 seconds
  scenarios:
    All cache servers agree on which one is the primary:
      name: All cache servers name the same leader
    A parked basket is kept on the primary cache server:
      name: A parked basket is kept on the leading cache server
    The cache works again soon after its primary crashes -- @1.1:
      name: The cache goes on after its leader crashes -- @1.1 Ways to lose the leader
      row:
        loss: crashes
    The cache works again soon after its primary is killed without warning -- @1.2:
      name: The cache goes on after its leader is killed without warning -- @1.2 Ways to lose the leader
      row:
        loss: is killed without warning
    Without its replicas the cache soon refuses writes:
      name: Without its copies the cache soon refuses new data
    A former primary of the cache restarts as a replica, and never as a second primary:
      name: A lost copy of the cache comes back as a copy and never as a second leader
    Sales continue while another cache server takes over:
      name: Sales go on while another cache server takes over
    Sales continue while the whole cache is down:
      name: Sales go on while the whole cache is away
    Nobody has to sign in again when the primary cache server does not answer:
      name: Nobody has to sign in again when the leading cache server does not answer
    Background jobs are finished exactly once when the primary cache server does not answer:
      name: Work that was accepted is finished exactly once
surviving/automatic_database_failover.feature:
  feature:
    Sales survive the loss of a database server: Sales survive the loss of a database
  rules:
    In normal operation there is exactly one primary: In normal operation there is exactly one leader
    Customers can buy again soon after the loss of the primary, and no confirmed sale is lost: Customers can buy again soon after the loss of the leader, and no confirmed sale is lost
    Two database servers never accept sales at the same time: Two databases never accept sales at the same time
    A planned change or a lost replica interrupts sales for a few seconds only: A planned change or a lost copy interrupts sales for a few seconds only
  steps:
    the database has exactly one primary: there is exactly one leader
    the database has 2 replicas that follow the primary: 2 copies follow it
    the sale is on both replicas within 2 seconds: the sale is on both copies within 2 seconds
    the replicas refuse direct writes: the copies accept no changes of their own
    the primary database crashes: the leading database crashes
    the database is healthy again within 120 seconds: the database is complete again within 120 seconds
    there was never more than one primary database: there was never more than one leading database
    the primary database is killed without warning: the leading database is killed without warning
    the primary database hangs for 45 seconds: the leading database freezes for 45 seconds
    a new primary database is elected: another database leads
    every part of the shop uses the new primary within 10 seconds: every part of the shop uses the new leader within 10 seconds
    every database server is restarted: every database is restarted
    the disk of the primary database is full for 30 seconds: the disk of the leading database is full for 30 seconds
    the primary database hangs for 60 seconds: the leading database freezes for 60 seconds
    the new primary database crashes: the new leading database crashes
    Patroni on the primary database hangs for 60 seconds: the watchdog of the leading database freezes for 60 seconds
    Patroni on the primary database hangs for 45 seconds: the watchdog of the leading database freezes for 45 seconds
    the former primary stores unconfirmed writes: the former leader stores something that no customer is told about
    the unconfirmed writes of the former primary are gone: nothing that only the former leader had stored is left
    the primary database hands over to a replica: the leading database hands over to a copy
    the first replica of the database hangs for 40 seconds: the first copy of the database freezes for 40 seconds
    the remaining replica has every sale before it is confirmed: the remaining copy has every sale before it is confirmed
    the second replica of the database hangs for 40 seconds: the second copy of the database freezes for 40 seconds
  scenarios:
    All database servers agree on which one is the primary:
      name: All databases name the same leader
    Customers can buy again soon after the primary database crashes -- @1.1:
      name: Customers can buy again soon after the leading database crashes -- @1.1 Ways to lose the leader
      row:
        loss: crashes
    Customers can buy again soon after the primary database is killed without warning -- @1.2:
      name: Customers can buy again soon after the leading database is killed without warning -- @1.2 Ways to lose the leader
      row:
        loss: is killed without warning
    A replica takes over when the primary does not answer:
      name: Another database takes over when the leader does not answer
    No confirmed sale is lost when the primary is killed and then every database server is restarted:
      name: No confirmed sale is lost when the leader is lost and then every database is restarted
    No confirmed sale is lost when the disk of the primary is full:
      name: No confirmed sale is lost when the disk of the leader is full
    Customers can buy again even when the new primary is lost as well:
      name: Customers can buy again even when the new leader is lost as well
    There is only one primary even when Patroni on the primary hangs:
      name: There is only one leader even when the watchdog of the leader freezes
    A former primary discards what it stored after it was replaced:
      name: A former leader gives up whatever it has stored after it was replaced
    A planned change of primary interrupts sales for five seconds at most:
      name: A planned change of leader interrupts sales for five seconds at most
    Customers can buy again soon after the first replica of the database hangs -- @1.1:
      name: Customers can buy again soon after the first copy of the database freezes -- @1.1 Copies
      row:
        copy: first copy
    Customers can buy again soon after the second replica of the database hangs -- @1.2:
      name: Customers can buy again soon after the second copy of the database freezes -- @1.2 Copies
      row:
        copy: second copy
surviving/automatic_recovery.feature:
  rules:
    After every failure the shop recovers by itself, with its settings unchanged: After every failure the shop is complete again by itself, with its old settings
  steps:
    the whole system is healthy again within 180 seconds: the whole system is complete again within 180 seconds
    every node is without power for 20 seconds: every machine is without power for 20 seconds
    a pod of the cache is shut down: an instance of the cache is shut down
    the primary database crashes: the leading database crashes
    the whole system is healthy again within 120 seconds: the whole system is complete again within 120 seconds
  scenarios:
    The shop recovers from a planned restart, and from a crash:
      name: The shop is complete again after a planned restart, and after a crash
surviving/capacity_on_demand.feature:
  rules:
    The number of pods follows the load, and stays between a minimum and a maximum: The number of instances is adjusted according to fresh figures and within the agreed limits
  steps:
    'the autoscaler has these settings, unless the profile sets other values:': they are exactly as agreed
    the CPU and memory metrics of every pod are at most 60 seconds old: it is known how busy every instance was in the last 60 seconds
    the application is set to one pod too few: the application is set to one instance too few
    the number of pods is back between its minimum and maximum within 60 seconds: the number of instances is as agreed again within 60 seconds
    the application is set to one pod too many: the application is set to one instance too many
    the application runs with its minimum number of pods: the application runs with as few instances as agreed
    enough pods serve the customers within 2 minutes: enough instances serve them within 2 minutes
    the extra pods are stopped within 5 minutes after the rush: the extra instances are stopped within 5 minutes after the rush
    at most 0.1 % of requests fail: at most 0.1 % of customers were turned away
  scenarios:
    The autoscaler has the right settings, and knows how busy the application is:
      name: The automatic scaling knows how busy the application is
      line: 12
    The autoscaler corrects an application that has one pod too few -- @1.1:
      name: Too few instances are corrected automatically -- @1.1 Numbers that nobody has agreed to
      row:
        side: few
    The autoscaler corrects an application that has one pod too many -- @1.2:
      name: Too many instances are corrected automatically -- @1.2 Numbers that nobody has agreed to
      row:
        side: many
    In a rush, extra pods serve the customers, and stop afterwards:
      name: In a rush, extra instances serve the customers, and stop afterwards
surviving/lost_database_machine.feature:
  feature:
    Sales survive the loss of a node: Sales survive the loss of a machine
  rules:
    Losing the node of the primary database stops sales for at most 45 seconds, and loses no confirmed sale: After the loss of the leader's machine customers can buy again within 45 seconds, and no confirmed sale is lost
  steps:
    the primary database runs on a node that may be switched off: one machine that may be switched off carries the leading database
    the node of the primary database loses its power: the machine of the leading database loses its power
    this node gets its power back: this machine gets its power back
    a new primary database is elected: another database leads
    the database is healthy again within 120 seconds: the database is complete again within 120 seconds
    a client on this node keeps writing to the primary database: a program on this machine keeps writing to the leading database
    the node of the primary database is cut off from the network for 50 seconds: the machine of the leading database is cut off from the network for 50 seconds
    there was never more than one primary database: there was never more than one leading database
  scenarios:
    Customers can buy again soon after the node of the primary database loses its power:
      name: Customers can buy again soon after the leader's machine loses its power
    A primary database that is cut off from the network is replaced, and no sale is lost:
      name: A leader that is cut off is replaced, and no sale is lost
surviving/releases.feature:
  steps:
    every pod of the application is busy with long requests: every instance of the application is busy with requests that take long
    a new version is deployed: a new version is released
    the deployment is complete within 180 seconds: the release is complete within 180 seconds
    every pod uses the new version: every instance uses the new version
    no requests fail: no customer was turned away
    a version with a program that cannot be downloaded is deployed: a version with a program that cannot be downloaded is released
    the deployment is reported as stuck within 75 seconds: the release is reported as stuck within 75 seconds
    every pod uses the old version: every instance uses the old version
    a version with a wrong database address is deployed: a version with a wrong database address is released
  scenarios:
    A new version is deployed while customers look and buy:
      name: A new version is installed while customers look and buy
    The old version keeps serving customers when the new one has a program that cannot be downloaded -- @1.1:
      name: The old version goes on serving customers when the new one has a program that cannot be downloaded -- @1.1 Versions that cannot work
    The old version keeps serving customers when the new one has a wrong database address -- @1.2:
      name: The old version goes on serving customers when the new one has a wrong database address -- @1.2 Versions that cannot work
surviving/restored_backup.feature:
  steps:
    data has been written to the database for one backup interval: data has been saved in the database for one round of its backup
    the latest backup is restored next to the live database: the backup as it is now is restored beside the live database
    the restored database accepts writes within 60 minutes: the copy answers within 60 minutes
    the restored database has lost at most the last 15 minutes of data: the copy has everything that was confirmed until 15 minutes before
surviving/self_healing_application.feature:
  rules:
    A lost pod is replaced by a working one: A lost instance is replaced by a working one
    Customers hardly notice when a pod is lost: Customers hardly notice when an instance is lost
    When its database is down, the shop says so, keeps running, and sells again as soon as it is back: When its database is away, the shop says so, keeps running, and sells again as soon as it is back
  steps:
    a pod of the application is shut down: an instance of the application is shut down
    the application is healthy again within 60 seconds: the application is complete again within 60 seconds
    a pod of the proxy is shut down: an instance of the front is shut down
    the proxy is healthy again within 60 seconds: the front is complete again within 60 seconds
    a pod of the background worker is shut down: an instance of the background worker is shut down
    the background worker is healthy again within 90 seconds: the background worker is complete again within 90 seconds
    a pod of the scheduler is shut down: an instance of the scheduler is shut down
    the scheduler is healthy again within 60 seconds: the scheduler is complete again within 60 seconds
    a pod of the Sentinel is shut down: an instance of the cache watcher is shut down
    the Sentinel is healthy again within 60 seconds: the cache watcher is complete again within 60 seconds
    customers are looking at goods at every pod: customers are looking at goods at every instance
    a pod of the application hangs: an instance of the application hangs
    the hanging pod receives no more requests after 8 seconds: it receives no more requests after 8 seconds
    no requests to the other pods fail: no customer of the other instances was turned away
    no requests fail: no customer was turned away
    a pod of the application is killed without warning: an instance of the application is killed without warning
    a pod of the proxy is killed without warning: an instance of the front is killed without warning
    at most 1 % of requests fail: at most 1 % of customers were turned away
    the shop is never down for longer than 1 second: the shop was never away for longer than 1 second
    maintenance tries to stop two pods of the same service at once: maintenance tries to stop two instances of each part at once
    the second pod keeps running until the first one is replaced: it may stop only one of each
    a pod of every part runs on a node that may be switched off: one machine that may be switched off carries an instance of every part
    this node loses its power: this machine loses its power
    this node gets its power back: this machine gets its power back
    every part that stores no data runs on another node: every part that stores no data runs on another machine
    the whole system is healthy again within 120 seconds: the whole system is complete again within 120 seconds
    the health of every pod of the application is being monitored: every instance of the application is asked all the time whether it works
    every database server hangs for 40 seconds: every database freezes for 40 seconds
    every pod reports within 12 seconds that the database is unavailable: every instance reports within 12 seconds that the database is missing
    no pod of the application has restarted: no instance of the application has restarted
  scenarios:
    A pod of the application that was shut down is replaced within 60 seconds -- @1.1:
      name: An instance of the application that was shut down is replaced within 60 seconds -- @1.1 Parts
    A pod of the proxy that was shut down is replaced within 60 seconds -- @1.2:
      name: An instance of the front that was shut down is replaced within 60 seconds -- @1.2 Parts
      row:
        part: front
        limit: 60 seconds
    A pod of the background worker that was shut down is replaced within 90 seconds -- @1.3:
      name: An instance of the background worker that was shut down is replaced within 90 seconds -- @1.3 Parts
    A pod of the scheduler that was shut down is replaced within 60 seconds -- @1.4:
      name: An instance of the scheduler that was shut down is replaced within 60 seconds -- @1.4 Parts
    A pod of the Sentinel that was shut down is replaced within 60 seconds -- @1.5:
      name: An instance of the cache watcher that was shut down is replaced within 60 seconds -- @1.5 Parts
      row:
        part: cache watcher
        limit: 60 seconds
    A pod that hangs is restarted while the others serve the customers:
      name: An instance that hangs is restarted while the others serve
    Hardly any customer notices when a pod is killed:
      name: Hardly any customer notices when an instance is killed
    Maintenance may stop only one pod of each part at a time:
      name: Maintenance may stop only one instance of each part at a time
    When one node is lost, the others serve the customers:
      name: When one machine is lost, the others serve the customers
    Customers are told when the database is down, and can buy as soon as it is back:
      name: Customers are told when the database is away, and can buy as soon as it is back
