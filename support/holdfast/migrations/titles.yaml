# By feature folder. `features`, `scenarios` and `faults` map a title or a When step to its first released wording.
# `reworded_again` maps a scenario's title in c32943d3 to the title that it got afterwards.
# `merged` maps a title of 15a9604 to that of the scenario which has taken over its checks.
postgres:
  features:
    Restoring a database from its backup: A backup that brings the database back
    A database whose primary is cut off or has to move: A database whose leader is cut off or has to move
    A database that is ready for the loss of its primary: A database that is ready for the loss of its leader
    A database survives the loss of a node, and a total outage: A database survives the loss of a machine, and of all its parts
    A database that a provider runs: A database that somebody else runs
    Failover of a database by its provider: A database that its provider fails over
    A database without failover: A database that nothing takes over from
  scenarios:
    The database can be restored from its backup: The backup brings the database back
    No confirmed data is lost when the primary database is cut off from the others: Nothing confirmed is lost when the leading database is cut off from the others
    Writes resume when the node of the primary database is drained for maintenance: Saving goes on when the machine of the leading database is emptied for maintenance
    Writes resume and nothing is lost when the primary database is killed without warning: Saving goes on and nothing is lost when the leading database is killed without warning
    Writes resume and nothing is lost when the primary database crashes: Saving goes on and nothing is lost when the leading database crashes
    A replica takes over when the primary database hangs, and there are never two primaries: Another database takes over when the leader hangs, and only one leads
    Only one database server confirms writes even when Patroni hangs on the primary: Only one database confirms writes even when the watchdog of the leader hangs
    Data can be saved again within five seconds after a planned change of primary: Data can be saved again within five seconds after a planned change of leader
    Data can be saved again within ten seconds after a replica hangs: Data can be saved again within ten seconds after a copy hangs
    Nothing is lost when the primary database crashes and later all its servers restart: Saving goes on and nothing is lost when the leading database crashes and later all databases restart
    All database servers agree on the primary and follow it: Every database names the same leader and copies it
    No confirmed write would be lost in a failure of the primary database: No confirmed write would be lost with the leading database
    Every replica has a new write within ten seconds: Every copy has a new write within ten seconds
    Every database server keeps its data on a persistent disk: Every database has a disk that outlives it
    A replica that stays down cannot fill the disk of the primary database: A copy that stays away cannot fill the disk of the leading database
    The latest backup is recent enough: The latest backup is as fresh as agreed
    Data can be saved again soon after the node of the primary database loses its power: Data can be saved again soon after the machine of the leading database loses its power
    A primary database that is cut off stops confirming writes, and none is lost: A leading database that is cut off stops confirming writes, and none is lost
    Nothing is missing after every database server was killed at the same moment: Nothing is missing after every database was killed at the same moment
    The address of the database leads to its primary: The address of the database leads to its leader
    Writes resume and nothing is lost in a failover by the database provider: Saving goes on and nothing is lost when the provider fails the database over
  faults:
    the latest backup is restored next to the live database: the backup as it is now is restored beside the live database
    the primary database is cut off from the others for up to 90 seconds: the leading database is cut off from the others for up to 90 seconds
    the node of the primary database is drained: the machine of the leading database is emptied for maintenance
    the primary database is killed without warning: the leading database is killed without warning
    the primary database crashes: the leading database crashes
    the primary database hangs for up to 60 seconds: the leading database freezes for up to 60 seconds
    Patroni on the primary database hangs for up to 60 seconds: the watchdog of the leading database freezes for up to 60 seconds
    the primary database hands over to a replica: the leading database hands over to a copy
    the first replica of the database hangs for up to 40 seconds: the first copy of the database freezes for up to 40 seconds
    every database server is restarted: every database is restarted
    the node of the primary database loses its power: the machine of the leading database loses its power
    a node gets its power back: a machine gets its power back
    the node of the primary database is cut off from the network for up to 50 seconds: the machine of the leading database is cut off from the network for up to 50 seconds
    every database server is killed without warning: every database is killed without warning
  reworded_again:
    Writes resume and nothing is lost when the primary database crashes and later all its servers restart: Nothing is lost when the primary database crashes and later all its servers restart
  merged:
    Data can be saved again soon after the leading database crashes: Writes resume and nothing is lost when the primary database crashes
    Data can be saved again soon after the leading database is killed without warning: Writes resume and nothing is lost when the primary database is killed without warning
    Another database takes over when the leader hangs: A replica takes over when the primary database hangs, and there are never two primaries
    Nothing confirmed is lost when the leading database is killed: Writes resume and nothing is lost when the primary database is killed without warning
    Nothing confirmed is lost when the leader crashes and then every database is restarted: Nothing is lost when the primary database crashes and later all its servers restart
    Only one database leads when a leader that hung goes on: A replica takes over when the primary database hangs, and there are never two primaries
database:
  features:
    Any database is ready for the loss of its primary: Any database is ready for the loss of its leader
    Any database that a provider runs: Any database that somebody else runs
    A multi-primary database is ready for the loss of a server: Several equal databases are ready for the loss of one
    Any database without failover: Any database that nothing takes over from
  scenarios:
    No confirmed data is lost when the primary database is cut off from the others: Nothing confirmed is lost when the leading database is cut off from the others
    No confirmed data is lost when one server of a multi-primary database is cut off from the others: Nothing confirmed is lost when one of several equal databases is cut off from the others
    Writes resume when the node of the primary database is drained for maintenance: Saving goes on when the machine of the leading database is emptied for maintenance
    Writes resume when the node of one server of a multi-primary database is drained for maintenance: Saving goes on when the machine of one of several equal databases is emptied for maintenance
    Data can be saved again soon after the primary database crashes: Data can be saved again soon after the leading database crashes
    Data can be saved again soon after the primary database is killed without warning: Data can be saved again soon after the leading database is killed without warning
    A replica takes over when the primary database hangs, and there are never two primaries: Another database takes over when the leader hangs, and only one leads
    Nothing is missing after every database server was killed at the same moment: Nothing is missing after every database was killed at the same moment
    Data can be saved again within five seconds after a planned change of primary: Data can be saved again within five seconds after a planned change of leader
    Data can be saved again within ten seconds after a replica hangs: Data can be saved again within ten seconds after a copy hangs
    Data can be saved again soon after one server of a multi-primary database crashes: Data can be saved again soon after one of several equal databases crashes
    Data can be saved again soon after one server of a multi-primary database is killed without warning: Data can be saved again soon after one of several equal databases is killed without warning
    Data can be saved again soon after one server of a multi-primary database hangs: Data can be saved again soon after one of several equal databases hangs
    All database servers agree on the primary and follow it: Every database names the same leader and copies it
    No confirmed write would be lost in a failure of the primary database: No confirmed write would be lost with the leading database
    The address of the database leads to its primary: The address of the database leads to its leader
    Writes resume and nothing is lost in a failover by the database provider: Saving goes on and nothing is lost when the provider fails the database over
    Every server of a multi-primary database is running and up to date: Each of several equal databases is there and up to date
    No confirmed write would be lost when one server of a multi-primary database fails: No confirmed write would be lost with one of several equal databases
  faults:
    the primary database is cut off from the others for up to 90 seconds: the leading database is cut off from the others for up to 90 seconds
    one database server is cut off from the others for up to 90 seconds: one database is cut off from the others for up to 90 seconds
    the node of the primary database is drained: the machine of the leading database is emptied for maintenance
    the node of one database server is drained: the machine of one database is emptied for maintenance
    the primary database crashes: the leading database crashes
    the primary database is killed without warning: the leading database is killed without warning
    the primary database hangs for up to 60 seconds: the leading database freezes for up to 60 seconds
    every database server is killed without warning: every database is killed without warning
    the primary database hands over to a replica: the leading database hands over to a copy
    the first replica of the database hangs for up to 40 seconds: the first copy of the database freezes for up to 40 seconds
    one database server crashes: one database crashes
    one database server is killed without warning: one database is killed without warning
    one database server hangs for up to 60 seconds: one database freezes for up to 60 seconds
redis:
  features:
    A cache whose primary is cut off or has to move: A cache whose leader is cut off or has to move
    A cache that is ready for the loss of its primary: A cache that is ready for the loss of its leader
    A cache that a provider runs: A cache that somebody else runs
    Failover of a cache by its provider: A cache that its provider fails over
    A cache without failover: A cache that nothing takes over from
  scenarios:
    A primary cache server that is cut off from the others stops confirming writes: A leading cache server that is cut off from the others stops confirming data
    Writes resume when the node of the primary cache server is drained for maintenance: Saving goes on when the machine of the leading cache server is emptied for maintenance
    The cache accepts writes again and keeps its replicated data when its primary crashes: The cache accepts new data again and nothing is lost when its leader crashes
    The cache accepts writes again and keeps its replicated data when its primary is killed without warning: The cache accepts new data again and nothing is lost when its leader is killed without warning
    Another cache server takes over when the primary hangs, and keeps the replicated data: Another cache server takes over when the leader hangs, and nothing is lost
    Another cache server takes over even when a Sentinel is down: Another cache server takes over even when a watcher is away
    The cache is back with its replicated data after all its pods were killed at the same moment: One cache server leads again, with all data, after everything was killed at the same moment
    All cache servers and Sentinels agree on the primary: All cache servers and watchers name the same leader
    The cache would not come back empty after a failure of its primary: No confirmed data would be lost with the leading cache server
    The cache has enough memory for all its data: The cache has room for everything that it is given
    The address of the cache leads to its primary: The address of the cache leads to its leader
    The data of the cache would survive a failure of its primary: The data of the cache would outlive its leading server
    Writes resume after a failover by the cache provider: Saving goes on when the provider fails the cache over
    The cache would not come back empty after a crash: No confirmed data would be lost in a crash of the cache
    The cache is back soon, with the data on its disk, after it crashes: The cache is back soon, with all its data, after it crashes
    The cache is back soon, with the data on its disk, after it is killed without warning: The cache is back soon, with all its data, after it is killed without warning
  faults:
    the primary cache server is cut off from the others for up to 60 seconds: the leading cache server is cut off from the others for up to 60 seconds
    the node of the primary cache server is drained: the machine of the leading cache server is emptied for maintenance
    the primary cache server crashes: the leading cache server crashes
    the primary cache server is killed without warning: the leading cache server is killed without warning
    the primary cache server hangs for up to 60 seconds: the leading cache server stops answering for up to 60 seconds
    a Sentinel is stopped for up to 120 seconds: an instance of the cache watcher is stopped for up to 120 seconds
  reworded_again:
    The cache accepts writes again and nothing is lost when its primary crashes: The cache accepts writes again and keeps its replicated data when its primary crashes
    The cache accepts writes again and nothing is lost when its primary is killed without warning: The cache accepts writes again and keeps its replicated data when its primary is killed without warning
    Another cache server takes over when the primary hangs, and nothing is lost: Another cache server takes over when the primary hangs, and keeps the replicated data
    The cache is back with all its data after all its pods were killed at the same moment: The cache is back with its replicated data after all its pods were killed at the same moment
    No confirmed data would be lost in a failure of the primary cache server: The cache would not come back empty after a failure of its primary
    No confirmed data would be lost in a crash of the cache: The cache would not come back empty after a crash
    The cache is back soon, with all its data, after it crashes: The cache is back soon, with the data on its disk, after it crashes
    The cache is back soon, with all its data, after it is killed without warning: The cache is back soon, with the data on its disk, after it is killed without warning
  merged:
    The cache accepts new data again soon after its leader crashes: The cache accepts writes again and keeps its replicated data when its primary crashes
    The cache accepts new data again soon after its leader is killed without warning: The cache accepts writes again and keeps its replicated data when its primary is killed without warning
    Another cache server takes over when the leader hangs: Another cache server takes over when the primary hangs, and keeps the replicated data
    Nothing confirmed is lost when the leading cache server crashes: The cache accepts writes again and keeps its replicated data when its primary crashes
    Nothing confirmed is lost when the leading cache server is killed without warning: The cache accepts writes again and keeps its replicated data when its primary is killed without warning
    Nothing confirmed is lost when the leading cache server stops answering for 60 seconds: Another cache server takes over when the primary hangs, and keeps the replicated data
queue:
  features:
    A queue whose primary server is cut off or has to move: A queue whose leading server is cut off or has to move
  scenarios:
    No accepted message is lost when the primary queue server is cut off from the others: No accepted message is lost when the leading queue server is cut off from the others
    Messages flow again when the node of the primary queue server is drained for maintenance: Messages go on when the machine of the leading queue server is emptied for maintenance
    Messages flow again soon after the primary queue server crashes: Messages go on soon after the leading queue server crashes
    Messages flow again soon after the primary queue server hangs: Messages go on soon after the leading queue server hangs
    Consumers soon get messages again after the only queue server crashes: Readers soon get messages again after the only queue server crashes
    Every queue server is running and up to date: Every queue server is there and up to date
    No accepted message would be lost in a failure of one queue server: No accepted message would be lost with one queue server
  faults:
    the primary queue server is cut off from the others for up to 90 seconds: the leading queue server is cut off from the others for up to 90 seconds
    the node of the primary queue server is drained: the machine of the leading queue server is emptied for maintenance
    the primary queue server crashes: the leading queue server crashes
    the primary queue server hangs for up to 90 seconds: the leading queue server freezes for up to 90 seconds
web:
  reworded_again:
    No requests fail when a new version of the website is deployed: No requests fail when the website is redeployed
    Customers stay signed in when a new version of the website is deployed: Customers stay signed in when the website is redeployed
    No job is lost or done twice when a new version is deployed: No job is lost or done twice when the workers are redeployed
  features:
    Background jobs of a website: Work that a website does in the background
    Confirmed data of a website: What a website has confirmed
    A website that loses a pod: A website without one of its instances
    A website at its public address: A website under its public address
    A website that loses a node: A website without one of its machines
  scenarios:
    No job is lost or done twice when the workers are redeployed: No job is lost or done twice when a new version is released
    Customers are not left waiting while DNS does not respond: Customers are not left waiting while the name service is silent
    Customers are not left waiting while a pod of the website loses 5 % of its packets: Customers are not left waiting while an instance of the website loses 5 % of its packets
    Customers are not left waiting while a pod of the website sends its packets 100 milliseconds late: Customers are not left waiting while an instance of the website sends its packets 100 milliseconds late
    No confirmed data is missing after a pod of the website is shut down: Nothing that was confirmed is missing after an instance of the website is shut down
    No confirmed data is missing after a pod of the website is killed without warning: Nothing that was confirmed is missing after an instance of the website is killed without warning
    In a rush the website starts more pods, and stops them afterwards: In a rush the website gets more instances, and gives them back afterwards
    No requests fail when a pod of the website is shut down: Nobody is turned away when an instance of the website is shut down
    Almost no requests fail when a pod of the website is killed: Hardly anybody notices when an instance of the website is killed
    A pod of the website that hangs is taken out of service and comes back: An instance of the website that hangs is taken out of service and comes back
    Maintenance may stop only one pod of the website at a time: Maintenance may stop only one instance of the website at a time
    No requests fail when the website is redeployed: Nobody is turned away when a new version of the website is released
    No requests fail while a version of the website cannot be downloaded: Nobody is turned away while a version of the website cannot be downloaded
    Customers get the page through every ingress address: Customers get the page through every entrance
    The certificate of the website is trusted at every ingress address: The certificate of the website is trusted at every entrance
    Customers stay signed in when a pod of the website is killed: Customers stay signed in when an instance of the website is killed
    Customers stay signed in when the website is redeployed: Customers stay signed in when a new version of the website is released
    Customers are not left waiting while the database or cache of the website does not respond: Customers are not left waiting while the database or cache of the website is silent
    Customers are served again soon after a node has lost its power: Customers are served again soon after a machine has lost its power
    No requests fail when a node is drained for maintenance: Nobody is turned away when a machine is emptied for maintenance
  faults:
    DNS does not respond for 30 seconds: the name service is silent for 30 seconds
    a pod of the website loses 5 % of its packets for 30 seconds: an instance of the website loses 5 % of its packets for 30 seconds
    a pod of the website sends its packets 100 milliseconds late for 30 seconds: an instance of the website sends its packets 100 milliseconds late for 30 seconds
    a pod of the website is shut down: an instance of the website is shut down
    a pod of the website is killed without warning: an instance of the website is killed without warning
    a pod of the website hangs: an instance of the website hangs
    maintenance tries to stop two pods of the same service at once: maintenance tries to stop two instances of each part at once
    a new version is deployed: a new version is released
    a version with a program that cannot be downloaded is deployed: a version with a program that cannot be downloaded is released
    customers visit the website through every ingress address: customers visit the website through every entrance
    browsers check the certificate of the website at every ingress address: browsers check the certificate of the website at every entrance
    that it uses does not respond for 30 seconds: that it uses is silent for 30 seconds
    a node loses its power: a machine loses its power
    a node with a pod of the website is drained: a machine with an instance of the website is emptied for maintenance
    a zone with a pod of the website is cut off from the network for up to 3 minutes: a zone with an instance of the website is cut off from the network for up to 3 minutes
jewelry-shop:
  features:
    Public address: Public entrance
    Sales survive the loss of a database server: Sales survive the loss of a database
    Sales survive the loss of a node: Sales survive the loss of a machine
  scenarios:
    Every pod has current CPU and memory metrics: It is known how busy every instance is
    Internal addresses lead to all pods that work, and to no other: Internal addresses lead to all instances that work, and to no other
    The proxy finds the application at its internal address: The front finds the application at its internal address
    Unknown programs outside the system cannot get in, even with a false identity: Unknown programs outside the system cannot get in, not even in disguise
    Every database and cache server keeps its data on its own disk: The data of every database and cache server lies on its own disk
    The system's quota is set and enforced: The share is the agreed one
    A pod that needs more memory than one pod may have is refused: A program that needs more memory than one instance may have is refused
    A pod that needs more CPU time than one pod may have is refused: A program that needs more processor time than one instance may have is refused
    A pod that needs more than the whole system may have is refused: A program that needs more than the whole system may have is refused
    A pod that does not say what it needs gets the default limits: A program that does not say what it needs gets the agreed share
    The quota is large enough for the busiest day: The share is large enough for the busiest day
    Every pod works with the current settings and passwords: Every instance works with the current settings and passwords
    A background worker that hangs is restarted, and the others keep working: A background worker that hangs is restarted, and the others go on
    The gold price is updated exactly once every 10 seconds: A new gold price comes every 10 seconds, exactly once
    A sale of 1 x 33.35 with no discount and 10 % tax costs 36.69: 1 x 33.35 with no discount and 10 % tax cost 36.69
    A sale of 1 x 33.25 with no discount and 10 % tax costs 36.58: 1 x 33.25 with no discount and 10 % tax cost 36.58
    A sale of 1 x 10.05 with 50 % discount and 20 % tax costs 6.02: 1 x 10.05 with 50 % discount and 20 % tax cost 6.02
    A sale of 1 x 10.05, 1 x 10.05 with 50 % discount and 10 % tax costs 11.06: 1 x 10.05, 1 x 10.05 with 50 % discount and 10 % tax cost 11.06
    A sale of 3 x 19.99 with 5 % discount and 8.25 % tax costs 61.67: 3 x 19.99 with 5 % discount and 8.25 % tax cost 61.67
    A sale of 2 x 199.99, 1 x 0.05 with 8.53 discount and 19 % tax costs 465.89: 2 x 199.99, 1 x 0.05 with 8.53 discount and 19 % tax cost 465.89
    A sale of 2 x 120.00 less 5.55, 1 x 75.10 with 12.5 % discount and 7.7 % tax costs 291.72: 2 x 120.00 less 5.55, 1 x 75.10 with 12.5 % discount and 7.7 % tax cost 291.72
    A sale of 1 x 750.00 less 0.01, 4 x 0.25 with no discount and 0 % tax costs 750.99: 1 x 750.00 less 0.01, 4 x 0.25 with no discount and 0 % tax cost 750.99
    A sale of 1 x 50.00 with 100 % discount and 10 % tax costs 0.00: 1 x 50.00 with 100 % discount and 10 % tax cost 0.00
    After a busy day, stock and money match the sales: After a day of sales, rushes, refusals and corrections the books add up
    A hundred customers are shared among all running pods: A hundred customers are shared among all running instances
    A platform administrator who signs in at one pod is signed in at all of them: A platform administrator who signs in at one instance is known at all of them
    A shop's owner who signs in at one pod is signed in at all of them: The owner of a shop who signs in at one instance is known at all of them
    A shop's salesperson who signs in at one pod is signed in at all of them: The salesperson of a shop who signs in at one instance is known at all of them
    Nobody can view, sell or change the stock with no sign-in: Nobody can look, sell or change the stock with no sign-in
    Nobody can view, sell or change the stock with an altered sign-in: Nobody can look, sell or change the stock with an altered sign-in
    Nobody can view, sell or change the stock with an expired sign-in: Nobody can look, sell or change the stock with an expired sign-in
    Nobody can view, sell or change the stock with a forged sign-in: Nobody can look, sell or change the stock with a forged sign-in
    Nobody can view, sell or change the stock with a sign-in without a signature: Nobody can look, sell or change the stock with a sign-in without a signature
    Lists and searches show each shop all of its own data, and nothing else: Lists and searches show each shop exactly what is its own
    The database itself keeps the shops apart: The database has rules of its own that keep the shops apart
    Nobody can read a ring of another shop, even with the ring's ID: Nobody can read a ring of another shop, even with its number
    Nobody can sell a ring of another shop, even with the ring's ID: Nobody can sell a ring of another shop, even with its number
    Nobody can change the stock of a ring of another shop, even with the ring's ID: Nobody can change the stock of a ring of another shop, even with its number
    Nobody can add a ring to the branch of another shop, under the name of either shop: Nobody can add a ring to the branch of another shop, whoever is named as its owner
    Nobody can add a ring to the category of another shop, under the name of either shop: Nobody can add a ring to the category of another shop, whoever is named as its owner
    Nobody can add a ring to the branch and category of another shop, under the name of either shop: Nobody can add a ring to the branch and category of another shop, whoever is named as its owner
    A suspended shop cannot do anything, while another shop keeps selling: A suspended shop cannot do anything, while its neighbour goes on selling
    All cache servers agree on which one is the primary: All cache servers name the same leader
    A parked basket is kept on the primary cache server: A parked basket is kept on the leading cache server
    The cache works again soon after its primary crashes: The cache goes on after its leader crashes
    The cache works again soon after its primary is killed without warning: The cache goes on after its leader is killed without warning
    Without its replicas the cache soon refuses writes: Without its copies the cache soon refuses new data
    A former primary of the cache restarts as a replica, and never as a second primary: A lost copy of the cache comes back as a copy and never as a second leader
    Sales continue while another cache server takes over: Sales go on while another cache server takes over
    Sales continue while the whole cache is down: Sales go on while the whole cache is away
    Nobody has to sign in again when the primary cache server does not answer: Nobody has to sign in again when the leading cache server does not answer
    Background jobs are finished exactly once when the primary cache server does not answer: Work that was accepted is finished exactly once
    All database servers agree on which one is the primary: All databases name the same leader
    Customers can buy again soon after the primary database crashes: Customers can buy again soon after the leading database crashes
    Customers can buy again soon after the primary database is killed without warning: Customers can buy again soon after the leading database is killed without warning
    A replica takes over when the primary does not answer: Another database takes over when the leader does not answer
    No confirmed sale is lost when the primary is killed and then every database server is restarted: No confirmed sale is lost when the leader is lost and then every database is restarted
    No confirmed sale is lost when the disk of the primary is full: No confirmed sale is lost when the disk of the leader is full
    Customers can buy again even when the new primary is lost as well: Customers can buy again even when the new leader is lost as well
    There is only one primary even when Patroni on the primary hangs: There is only one leader even when the watchdog of the leader freezes
    A former primary discards what it stored after it was replaced: A former leader gives up whatever it has stored after it was replaced
    A planned change of primary interrupts sales for five seconds at most: A planned change of leader interrupts sales for five seconds at most
    Customers can buy again soon after the first replica of the database hangs: Customers can buy again soon after the first copy of the database freezes
    Customers can buy again soon after the second replica of the database hangs: Customers can buy again soon after the second copy of the database freezes
    The shop recovers from a planned restart, and from a crash: The shop is complete again after a planned restart, and after a crash
    The autoscaler has the right settings, and knows how busy the application is: The automatic scaling knows how busy the application is
    The autoscaler corrects an application that has one pod too few: Too few instances are corrected automatically
    The autoscaler corrects an application that has one pod too many: Too many instances are corrected automatically
    In a rush, extra pods serve the customers, and stop afterwards: In a rush, extra instances serve the customers, and stop afterwards
    Customers can buy again soon after the node of the primary database loses its power: Customers can buy again soon after the leader's machine loses its power
    A primary database that is cut off from the network is replaced, and no sale is lost: A leader that is cut off is replaced, and no sale is lost
    A new version is deployed while customers look and buy: A new version is installed while customers look and buy
    The old version keeps serving customers when the new one has a program that cannot be downloaded: The old version goes on serving customers when the new one has a program that cannot be downloaded
    The old version keeps serving customers when the new one has a wrong database address: The old version goes on serving customers when the new one has a wrong database address
    A pod of the application that was shut down is replaced within 60 seconds: An instance of the application that was shut down is replaced within 60 seconds
    A pod of the proxy that was shut down is replaced within 60 seconds: An instance of the front that was shut down is replaced within 60 seconds
    A pod of the background worker that was shut down is replaced within 90 seconds: An instance of the background worker that was shut down is replaced within 90 seconds
    A pod of the scheduler that was shut down is replaced within 60 seconds: An instance of the scheduler that was shut down is replaced within 60 seconds
    A pod of the Sentinel that was shut down is replaced within 60 seconds: An instance of the cache watcher that was shut down is replaced within 60 seconds
    A pod that hangs is restarted while the others serve the customers: An instance that hangs is restarted while the others serve
    Hardly any customer notices when a pod is killed: Hardly any customer notices when an instance is killed
    Maintenance may stop only one pod of each part at a time: Maintenance may stop only one instance of each part at a time
    When one node is lost, the others serve the customers: When one machine is lost, the others serve the customers
    Customers are told when the database is down, and can buy as soon as it is back: Customers are told when the database is away, and can buy as soon as it is back
  faults:
    an operator opens the status pages: the status pages are looked up
    every pod of the background worker stops answering for 20 seconds: every instance of the background worker stops answering for 20 seconds
    every pod of the cache stops answering for 20 seconds: every instance of the cache stops answering for 20 seconds
    every pod of the database stops answering for 20 seconds: every instance of the database stops answering for 20 seconds
    the staff sign in, mistype their passwords, sell, and start background jobs: people sign in, mistype their passwords, sell, and order background work
    the proxy calls the application at its internal address: the front calls the application at its internal address
    a pod that needs more memory than one pod may have is started: a program that needs more memory than one instance may have is started
    a pod that needs more CPU time than one pod may have is started: a program that needs more processor time than one instance may have is started
    a pod that needs more than the whole system may have is started: a program that needs more than the whole system may have is started
    a pod that does not say what it needs is started: a program that does not say what it needs is started
    a pod of the scheduler is shut down: an instance of the scheduler is shut down
    '"Goldregen" has a busy day with sales, refused sales and stock corrections': '"Goldregen" goes through a day of sales, a rush, refused sales and corrections of the stock'
    the platform administrator signs in at each pod, one after the other: the platform administrator signs in at each instance, one after the other
    the owner signs in at each pod, one after the other: the owner signs in at each instance, one after the other
    the salesperson signs in at each pod, one after the other: the salesperson signs in at each instance, one after the other
    each shop opens all its lists and searches for goods: each shop looks through all its lists and searches
    both shops search, view goods, park baskets and sell at the same time: both shops search, look, park baskets and sell at the same time
    the staff of "Goldregen" try to keep working: the people of "Goldregen" try to go on
    the primary cache server crashes: the leading cache server crashes
    the primary cache server is killed without warning: the leading cache server is killed without warning
    every replica of the cache stops answering for 10 seconds: every copy of the cache stops answering for 10 seconds
    a former primary of the cache is killed without warning: a copy of the cache is killed without warning
    the primary cache server stops answering for 20 seconds: the leading cache server stops answering for 20 seconds
    the primary cache server stops answering for 30 seconds: the leading cache server stops answering for 30 seconds
    the primary database crashes: the leading database crashes
    the primary database is killed without warning: the leading database is killed without warning
    the primary database hangs for 45 seconds: the leading database freezes for 45 seconds
    every database server is restarted: every database is restarted
    the disk of the primary database is full for 30 seconds: the disk of the leading database is full for 30 seconds
    the primary database hangs for 60 seconds: the leading database freezes for 60 seconds
    the new primary database crashes: the new leading database crashes
    Patroni on the primary database hangs for 60 seconds: the watchdog of the leading database freezes for 60 seconds
    Patroni on the primary database hangs for 45 seconds: the watchdog of the leading database freezes for 45 seconds
    the former primary stores unconfirmed writes: the former leader stores something that no customer is told about
    the primary database hands over to a replica: the leading database hands over to a copy
    the first replica of the database hangs for 40 seconds: the first copy of the database freezes for 40 seconds
    the second replica of the database hangs for 40 seconds: the second copy of the database freezes for 40 seconds
    every node is without power for 20 seconds: every machine is without power for 20 seconds
    a pod of the cache is shut down: an instance of the cache is shut down
    the application is set to one pod too few: the application is set to one instance too few
    the application is set to one pod too many: the application is set to one instance too many
    the node of the primary database loses its power: the machine of the leading database loses its power
    a node gets its power back: a machine gets its power back
    the node of the primary database is cut off from the network for 50 seconds: the machine of the leading database is cut off from the network for 50 seconds
    a new version is deployed: a new version is released
    a version with a program that cannot be downloaded is deployed: a version with a program that cannot be downloaded is released
    a version with a wrong database address is deployed: a version with a wrong database address is released
    the latest backup is restored next to the live database: the backup as it is now is restored beside the live database
    a pod of the application is shut down: an instance of the application is shut down
    a pod of the proxy is shut down: an instance of the front is shut down
    a pod of the background worker is shut down: an instance of the background worker is shut down
    a pod of the Sentinel is shut down: an instance of the cache watcher is shut down
    a pod of the application hangs: an instance of the application hangs
    a pod of the application is killed without warning: an instance of the application is killed without warning
    a pod of the proxy is killed without warning: an instance of the front is killed without warning
    maintenance tries to stop two pods of the same service at once: maintenance tries to stop two instances of each part at once
    a node loses its power: a machine loses its power
    every database server hangs for 40 seconds: every database freezes for 40 seconds
hello-dd:
  features:
    The store stops calling a broken service: Broken services are left alone
    The store stays open without one of its services: The store goes on without one of its services
  scenarios:
    A page comes with its request ID, and support finds that ID in the logs: The number of a page comes back, and a search of the logs finds it
    Sixty customers at the same moment each keep their own request ID: Sixty customers at the same moment each keep their own number
    A request without an ID gets one: A request without a number gets one
    A request with an ID that is far too long gets a new ID: A request with a number that is far too long gets a new one
    A request with an ID that forges a log line gets a new ID: A request with a number that forges a log line gets a new one
    The logs show every problem, and no customer data: Every problem can be found, and nothing about a customer
    Every internal address leads to pods that work: Every address leads to services that work
    Fifty orders at the same moment get fifty different order numbers: Fifty orders at the same moment get fifty numbers
    Pieces are reserved only once, even when the answer of the stock service is lost: A reservation whose answer was lost is made once
    Every pod shows a new stock and a new price at once: Every instance shows a new stock and a new price at once
    The gateway asks for stock and price at the same time: Stock and price are looked up at the same time
    An unknown product in a list is marked as unknown, and the others are still shown: An unknown product among them is said to be unknown, and spoils no other
    A report has the right numbers: A report has the right figures
    A report with an unknown report type is refused: A report with an unknown kind of figures is refused
    Customers can buy again soon after a pod of the gateway is killed: Customers can buy again soon after an instance of the gateway is killed
    Customers can buy again soon after a pod of the stock service is killed: Customers can buy again soon after an instance of the stock service is killed
    A new version is deployed while customers look at goods: A new version is released while customers look at goods
    Nobody notices when every second call to a service fails: Nobody notices a service that fails and works by turns
  faults:
    a customer opens the page of the product with no request ID: a customer opens the page of the product with no number
    a customer opens the page of the product with an ID that is far too long: a customer opens the page of the product with a number that is far too long
    a customer opens the page of the product with an ID that forges a log line: a customer opens the page of the product with a number that forges a log line
    customers open pages and place orders, some valid and some invalid: customers open known and unknown products, and send good, faulty and too large orders
    an operator opens the health check of the store: the health check of the store is looked up
    every pod of the stock service is stopped for up to 20 seconds: every instance of the stock service is stopped for up to 20 seconds
    every pod of the price service is stopped for up to 20 seconds: every instance of the price service is stopped for up to 20 seconds
    2 customers open the page of the product at each pod of the gateway: 2 customers open the page of the product at each instance of the gateway
    the manager orders a stock report with an unknown report type: the manager orders a stock report with an unknown kind of figures
    a pod of the report worker is killed without warning: an instance of the report worker is killed without warning
    5 customers open the page of the product at each pod of the gateway: 5 customers open the page of the product at each instance of the gateway
    a pod of the gateway is killed without warning: an instance of the gateway is killed without warning
    a pod of the stock service is killed without warning: an instance of the stock service is killed without warning
    a new version is deployed: a new version is released
    a version with a program that cannot be downloaded is deployed: a version with a program that cannot be downloaded is released
    every pod of the stock service is stopped for 15 seconds: every instance of the stock service is stopped for 15 seconds
    every pod of the price service is stopped for 15 seconds: every instance of the price service is stopped for 15 seconds
    every pod of the database is stopped for 20 seconds: every instance of the database is stopped for 20 seconds
svetu:
  features:
    Circuit breaker for the listings service: A failing listings service is left alone
  scenarios:
    No picture and no attribute exists without its listing: No picture and no attribute is there without its listing
    No change is lost while the sync service is down: Nothing that is changed while the copier is away is lost
    No change is lost while the listings database is down: Nothing that is changed while the listings database is away is lost
    A mistyped percentage moves nobody: A mistyped share moves nobody
    Every request is counted and logged with the program that answered it: People of every kind are counted and logged as they were served
    The listings service reports that it is ready, and answers a call: The listings service says truthfully that it is ready
    Each internal address of the marketplace leads to pods that are ready: Each internal address of the marketplace leads to instances that work
    Monolith and listings service find the same listings by word, category and price: Both sides find the same listings by word, category and price
    A listing with a mistake is refused by both programs, and is not stored: A listing with a mistake is refused on both sides, and nothing of it is stored
    Five failures stop the calls, and two successful trial calls bring them back: Five failures stop the calls, and two successful trials bring them back
    The circuit breaker stays closed when customers open an unknown listing: It is no failure when customers open an unknown listing
    The circuit breaker stays closed when customers publish a listing without a price: It is no failure when customers publish a listing without a price
    The circuit breaker stays closed when customers change a listing of somebody else: It is no failure when customers change a listing of somebody else
    The marketplace is back soon after a pod of the monolith is killed without warning: The marketplace is back soon after an instance of the monolith is killed without warning
    The marketplace is back soon after every pod of the monolith hangs for up to 120 seconds: The marketplace is back soon after every instance of the monolith stops answering for up to 120 seconds
    No reader notices that a pod of the listings service is killed without warning: No reader notices that an instance of the listings service is killed without warning
    No reader notices that every pod of the listings service hangs for up to 120 seconds: No reader notices that every instance of the listings service stops answering for up to 120 seconds
    A listings service that hangs only for a moment is not restarted: A listings service that only stalls for a moment is not restarted
    New versions of both programs are deployed while customers use the marketplace: New versions of both programs are released while customers use the marketplace
    No request fails while the listings service is down, and it is used again when it is back: Nobody is turned away while the listings service is down, and it is used again when it is back
    While the listings service hangs, only its own customers are delayed, and by less than a second: While the listings service hangs, its customers lose less than a second, and all others nothing
    While both databases are down, customers are told to try again: While both databases are away customers are told to try again
    A read that fails is tried three times within half a second: A read that fails is tried three times, and all that within half a second
    A seller who was not told whether a listing was published tries again, and only one listing exists: A seller who was not told whether a listing was published tries again, and it is there once
    For 90 seconds under load, almost every answer is quick and memory use does not keep growing: For 90 seconds under load almost everybody has a quick answer, and no memory is lost
    For 10 minutes under load, almost every answer is quick and memory use does not keep growing: For 10 minutes under load almost everybody has a quick answer, and no memory is lost
  faults:
    every pod of the sync service is stopped for up to 60 seconds: every instance of the copier is stopped for up to 60 seconds
    every pod of the listings database is stopped for up to 60 seconds: every instance of the listings database is stopped for up to 60 seconds
    the operator runs the nine readiness checks of the marketplace: the readiness of the marketplace is looked up
    the operator checks the health of the listings service: the health of the listings service is looked up
    a pod of the monolith is killed without warning: an instance of the monolith is killed without warning
    every pod of the monolith hangs for up to 120 seconds: every instance of the monolith stops answering for up to 120 seconds
    a pod of the listings service is killed without warning: an instance of the listings service is killed without warning
    every pod of the listings service hangs for up to 120 seconds: every instance of the listings service stops answering for up to 120 seconds
    every pod of the listings service hangs for 5 seconds: every instance of the listings service stops answering for 5 seconds
    every pod of the monolith database is stopped for 15 seconds: every instance of the monolith database is stopped for 15 seconds
    every pod of the listings database is stopped for 15 seconds: every instance of the listings database is stopped for 15 seconds
    a new version of the listings service is deployed: a new version of the listings service is released
    a new version of the monolith is deployed: a new version of the monolith is released
    every pod of the listings service is stopped for 30 seconds: every instance of the listings service is stopped for 30 seconds
    every pod of the monolith database is stopped for up to 60 seconds: every instance of the monolith database is stopped for up to 60 seconds
    customers are using both the monolith and the listings service for 90 seconds: customers are using both sides of the marketplace for 90 seconds
    customers are using both the monolith and the listings service for 10 minutes: customers are using both sides of the marketplace for 10 minutes
  merged:
    The marketplace is back soon after every instance of the monolith stops answering for 120 seconds: The marketplace is back soon after every pod of the monolith hangs for up to 120 seconds
    No reader notices that every instance of the listings service stops answering for 120 seconds: No reader notices that every pod of the listings service hangs for up to 120 seconds
persys-cloud:
  features: {}
  scenarios:
    Accepted, refused and repaired orders are found by their request IDs: Accepted, refused and repaired orders are found under their numbers
    The gateway replaces an invalid request ID: The gateway replaces a request number that nobody can use
    Every part of the cloud answers a real request: Every part of the cloud answers a real question
    An agent without its container engine is not ready: An agent without its engine is not ready
    A server cannot register without its address and size: A server that does not say what it is cannot register
    A heartbeat from an unknown server is refused: A heartbeat does not make a server known
    The gateways use exactly the schedulers that service discovery names: The gateways use exactly the schedulers that are announced
    Service discovery is correct again soon after the leading scheduler is shut down: The list is right again soon after the leading scheduler is shut down
    Service discovery is correct again soon after the leading scheduler loses its entry in the database: The list is right again soon after the entry of a scheduler is deleted from the database
    Customers keep ordering while all schedulers are replaced: Customers go on ordering while all schedulers are replaced
    Customers keep ordering at new schedulers while the DNS server is down: Customers go on ordering at new schedulers while the DNS server is away
    Customers keep ordering while the DNS server answers but knows no names: Customers go on ordering while the DNS server answers and knows nothing
    A scheduler takes no order from somebody with no certificate: A scheduler takes no order of somebody with no certificate
    A scheduler takes no order from somebody with a certificate of another authority: A scheduler takes no order of somebody with a certificate of another authority
    A scheduler takes no order from somebody with an expired certificate: A scheduler takes no order of somebody with an expired certificate
    A scheduler takes no order from somebody with the certificate of a customer: A scheduler takes no order of somebody with the certificate of a customer
    An agent that has restarted does not obey a command from before the restart: An agent that has restarted does not obey what it may have forgotten
    A workload that needs a label that only one server has runs on the server that fits: A workload for a label that only one server has is placed there
    A workload that needs a port that is free on only one server runs on the server that fits: A workload for a port that is free on only one server is placed there
    A workload that fits no server is refused, with a reason for each server: What no server offers is refused with the reason for each
    When many large orders arrive at once, only those that fit are accepted: Of many large orders at once only those are accepted that fit
    Nobody can finish a sign-in without a valid ticket and code: Nobody finishes a sign-in that was not begun, or is over
    A job that takes more memory than was ordered fails, and disturbs no other workload: A job that takes more memory than was ordered is ended alone
    The port and the capacity of a removed workload can be ordered again: The port and the room of a removed workload can be ordered again
    A removed workload is treated like one that never existed: A removed workload is as unknown as one that never was
    An order with a mistake is refused, and the answer names the wrong field: Each mistake in an order is refused with the field that has it
    Status and output show the result of a job that succeeds: Status and output tell the end of a job that ends well
    Status and output show the result of a job that ends with an error: Status and output tell the end of a job that ends with an error
    Status and output show the result of a job that prints 5 MB: Status and output tell the end of a job that prints 5 MB
    An unreachable server loses its workloads, gets no new ones, and keeps no duplicate: A silent server loses its workloads, gets no new ones, and keeps no duplicate
    No workload moves when a server is unreachable for a moment: A short silence of a server moves nothing
    No order is lost or duplicated while the leading scheduler hangs: No order is lost or doubled while the leading scheduler freezes
    No order is lost or duplicated while the connection to this server is cut: No order is lost or doubled while the way to this server is cut
    Workloads keep running while the database is down, and no order is lost: Workloads go on while the database is away, and no order is lost
    New versions of gateway and scheduler are deployed without one failed request: New versions of gateway and scheduler are released without one failed request
    The files of a workload survive its repair: The files of a workload outlive its repair
    All workloads of a busy server run again after the agent of this server crashes: All workloads of a busy server run after the agent of this server crashes
    All workloads of a busy server run again after the container engine of this server crashes: All workloads of a busy server run after the engine of this server crashes
    All workloads of a busy server run again after this server is replaced: All workloads of a busy server run after this server is replaced
    Removing a workload or restarting the agent disturbs no other workload: Neither a removal nor a new agent touches the neighbours
    A program that always crashes is tried again only when its customer asks: A program that always ends is tried again only when its customer asks
    All requests are answered within five seconds, and almost all within one second: No request takes five seconds, and hardly any takes one
  faults:
    a customer asks for the workloads with an invalid request ID: a customer asks for the workloads with an invalid request number
    the operator sends test requests to every part of the cloud: the answers of all parts are looked up
    every pod of the database is stopped for up to 50 seconds: every instance of the database is stopped for up to 50 seconds
    the container engine of this server hangs for up to 40 seconds: the engine of this server freezes for up to 40 seconds
    the operator asks the gateway for the list of servers: the servers are looked up
    the leading scheduler loses its entry in the database: the entry of a scheduler is deleted from the database
    the leading scheduler hangs for up to 10 seconds: the leading scheduler freezes for up to 10 seconds
    the DNS server works again: the DNS server is as before
    every pod of the DNS server is stopped for 8 seconds: every instance of the DNS server is stopped for 8 seconds
    a client checks the certificate of every gateway and scheduler: the certificates of gateways and schedulers are looked up
    a customer orders a workload that needs a label that only one server has: a customer orders a workload for a label that only one server has
    a customer orders a workload that needs a port that is free on only one server: a customer orders a workload for a port that is free on only one server
    a customer orders a workload that needs a label that no server has: a customer orders a workload for a label that no server has
    a customer hides commands in every text field of an order: a customer hides commands in every text of an order
    a customer orders a job that succeeds: a customer orders a job that ends well
    another customer orders a job that succeeds: another customer orders a job that ends well
    customers order 20 quick and slow workloads one after the other: customers order 20 web servers, jobs of a minute and repositories that take half a minute one after the other
    the leading scheduler hangs for 10 seconds: the leading scheduler freezes for 10 seconds
    the connection to this server is cut for 20 seconds: the way to this server is cut for 20 seconds
    every pod of the database is stopped for 20 seconds: every instance of the database is stopped for 20 seconds
    a pod of the database is killed without warning: an instance of the database is killed without warning
    a new version of the gateway is deployed: a new version of the gateway is released
    a new version of the scheduler is deployed: a new version of the scheduler is released
    the container engine of this server crashes: the engine of this server crashes
    a customer orders a program that crashes at once: a customer orders a program that ends at once
    customers order 8 workloads from slow repositories at the same moment: customers order 8 slow repositories at the same moment
bud-stack:
  features:
    Privacy and permissions: Privacy and rights
  scenarios:
    Access token and session expire on time: Access and session last as long as was announced
    A refresh token works only once: A renewal code works only once
    A false refresh token renews nothing: A false renewal code renews nothing
    A session ends everywhere when the customer logs out with only the refresh token: A session ends everywhere when the customer logs out with nothing but the renewal code
    A stranger who logs in too often from one network address must try again later: Whoever logs in too often from one address must come back later
    A stranger who signs up too often from one network address must try again later: Whoever signs up too often from one address must come back later
    A stranger who renews a session too often from one network address must try again later: Whoever renews a session too often from one address must come back later
    A stranger cannot avoid the limit with forged network addresses: A forged sender address gives no further attempts
    A forged progress message changes nothing: A forged message of progress changes nothing
    Passwords, API keys and kubeconfigs cannot be read anywhere: Passwords, access keys and access files are found nowhere
    An email address cannot be used for a second account: An address cannot be used for a second account
    Ten sign-ups with one email address make one account: Ten sign-ups with one address make one account
    Nobody learns who has an account by asking for a reset code: Nobody learns who has an account by asking for a code
    A reset code works once, for a short time, and only for a strong password: A code works once, for a short time, and only for a good password
    A sixth request for a reset code is refused: No account gets a sixth mail
    The operator is told when the model is damaged, and another model keeps answering: The operator is told when the model is damaged, and the model beside it goes on
    The operator is told when the model keeps crashing, and another model keeps answering: The operator is told when the model keeps crashing, and the model beside it goes on
    The operator is told when the model does not get ready, and another model keeps answering: The operator is told when the model does not get ready, and the model beside it goes on
    The operator is told when the model only answers with errors, and another model keeps answering: The operator is told when the model only answers with errors, and the model beside it goes on
    A wrong name or setting is refused before a workflow starts: A wrong name or setting is refused before any work starts
    The workflow for a cluster can be cancelled at its first step: The operator adds a cluster, and cancels it at its first step
    The workflow for a model can be cancelled at its first step: The operator deploys a model, and cancels it at its first step
    The workflow for a model that starts slowly can be cancelled at the start of the model: The operator deploys a model that starts slowly, and cancels it at the start of the model
    Only the person who started a workflow can cancel it, and only once: Only whoever has ordered the work can cancel it, and only once
    A finished workflow cannot be cancelled: Finished work cannot be cancelled
    The operator cannot remove anything that a running model needs: Nothing can be removed that a running model needs
    Nobody can continue the form of somebody else: Nobody can go on with the form of somebody else
    All parts list the same models after a removal, a success and a failure: Everybody knows the same models after a removal, a success and a failure
    The operator is told when the cluster refuses the kubeconfig: The operator is told when the cluster refuses the access file
    The operator is told when a permission is missing: The operator is told when a right is missing
    A wrong kubeconfig is refused before a workflow starts: A wrong access file is refused before any work starts
    A question without the right key does not reach the model, and is not recorded: A question without the right key neither reaches the model nor is recorded
    The workflow for a cluster finishes although the cluster service is killed at its first step: The operator adds a cluster, and the cluster service is lost at its first step
    The workflow for a model finishes although the cluster service is killed at its first step: The operator deploys a model, and the cluster service is lost at its first step
    The workflow for a model that starts slowly finishes although the cluster service is killed at the start of the model: The operator deploys a model that starts slowly, and the cluster service is lost at the start of the model
    A failed model is cleaned up although the cluster service is killed meanwhile: A failed model is cleaned up although the cluster service is lost meanwhile
    A model is removed although the cluster service is killed meanwhile: A model is removed although the cluster service is lost meanwhile
    Every answer is complete when pods are shut down: No answer is cut off when instances are shut down
    Questions are answered again soon after a pod of the gateway is killed: Questions are answered again soon after an instance of the gateway is killed
    Profiles are shown again soon after a pod of the application is killed: Profiles are shown again soon after an instance of the application is killed
    New versions of application and gateway are deployed while customers ask questions: New versions of application and gateway are released while customers ask questions
    No model can be deployed to a cluster while it locks the platform out: A cluster that locks the platform out takes no model until it lets it in again
    Only one of two models with the same name is deployed: Of two models with one name exactly one is deployed
    Only one of two cloud models with the same name is added: Of two cloud models with one name exactly one is added
    At twenty questions a second, almost every answer comes within half a second: Almost all of twenty questions a second are answered within half a second
    No request fails while the cache is down: Nobody is turned away while the cache is away
    Every part of the platform answers a real request: Every part of the platform does a piece of its real work
    When two parts fail, the health check names both: Two parts that do no work are both named
    Submitting the form for a cluster twice starts only one workflow: The button for a cluster is pressed twice, and the work is done once
    Submitting the form for a model twice starts only one workflow: The button for a model is pressed twice, and the work is done once
    The workflow for a cluster runs once although an answer of the cluster service is lost: The answer to the order for a cluster is lost, and the work is done once
    The workflow for a model runs once although an answer of the cluster service is lost: The answer to the order for a model is lost, and the work is done once
    The operator can continue when the cluster service is back: The operator can go on when the cluster service is back
    The operator can continue when the simulator is back: The operator can go on when the simulator is back
    The operator can continue when the model service is back: The operator can go on when the model service is back
    Questions are answered, and recorded later, when every pod of the usage service is stopped: Questions are answered, and recorded later, when every instance of the usage service is stopped
    Questions are answered, and recorded later, when the usage table is locked: Questions are answered, and recorded later, when the table of usage is locked
    No progress message is lost when every pod of the application is stopped: No step is lost when every instance of the application is stopped
    No progress message is lost when the record of the workflow is locked: No step is lost when the record of the work is locked
    Unreadable messages do not delay other messages: Unreadable messages hold up no others
  faults:
    the customer uses one refresh token ten times at the same moment: the customer renews the session ten times with one code at the same moment
    'a stranger sends a false refresh token once for each of these mistakes:': 'a stranger sends a false renewal code once for each of these mistakes:'
    the customer logs out with only the refresh token: the customer logs out with nothing but the renewal code
    a visitor signs up with the same email address, also in capital letters: a visitor signs up with the same address, also in capitals
    a stranger asks for reset codes for the customer, an unknown address and a deleted account: a stranger asks for codes for the customer, an unknown address and a deleted account
    the customer asks for six reset codes: the customer asks for six codes
    the workflow reaches its first step: the work has come as far as its first step
    the operator cancels the workflow: the operator cancels the work
    the application gets a late message that the workflow has succeeded: the application gets a late message that the work has succeeded
    the workflow reaches the start of the model: the work has come as far as the start of the model
    a stranger cancels the workflow: a stranger cancels the work
    the application gets all earlier progress messages again, and then a failure message: the application gets all earlier progress messages again, and then a message that the work has failed
    the operator adds a cluster that grants too few permissions: the operator adds a cluster that grants too few rights
    the operator asks which clusters are suitable for as many users as the small cluster can serve: the operator asks which clusters are fit for as many users as the small cluster can serve
    the operator asks which clusters are suitable for one user more than the small cluster can serve: the operator asks which clusters are fit for one user more than the small cluster can serve
    the operator asks which clusters are suitable for a model that is too large: the operator asks which clusters are fit for a model that is too large
    the operator asks which clusters are suitable for a speed that no model reaches: the operator asks which clusters are fit for a speed that no model reaches
    the customer revokes an API key: the customer revokes an access key
    the customer lets an API key expire: the customer lets an access key expire
    a pod of the cluster service is killed without warning: an instance of the cluster service is killed without warning
    the workflow reaches the clean-up: the work has come as far as the clean-up
    a pod of the gateway is shut down: an instance of the gateway is shut down
    a pod of the application is shut down: an instance of the application is shut down
    a pod of the gateway is killed without warning: an instance of the gateway is killed without warning
    a pod of the application is killed without warning: an instance of the application is killed without warning
    a new version of the application is deployed: a new version of the application is released
    a new version of the gateway is deployed: a new version of the gateway is released
    a version with a wrong database address is deployed: a version with a wrong database address is released
    a pod of the model is killed without warning: an instance of the model is killed without warning
    every pod of the cache is stopped for 20 seconds: every instance of the cache is stopped for 20 seconds
    the operator runs the health check of the platform: the health of the platform is looked up
    the operator stores a value through one sidecar, and checks every sidecar: the sidecars are looked up
    the operator submits the form twice: the operator presses the button twice
    the operator submits the form: the operator presses the button
    every pod of the cluster service is stopped for up to 30 seconds: every instance of the cluster service is stopped for up to 30 seconds
    every pod of the simulator is stopped for up to 30 seconds: every instance of the simulator is stopped for up to 30 seconds
    every pod of the model service is stopped for up to 30 seconds: every instance of the model service is stopped for up to 30 seconds
    every pod of the usage service is stopped for 15 seconds: every instance of the usage service is stopped for 15 seconds
    the usage table is locked for 15 seconds: the table of usage is locked for 15 seconds
    every pod of the application is stopped for up to 15 seconds: every instance of the application is stopped for up to 15 seconds
    the record of the workflow is locked for up to 15 seconds: the record of the work is locked for up to 15 seconds
