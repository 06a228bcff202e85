# The stable names of each shipped scenario, by its @id tag. A row of an outline is <id>/<table>.<row>.
# The history and the metric labels are made from these texts, so never edit them, and never use an id again.
# For a new scenario, `python -m support.tests.lint` prints the entry to add.
# If you add or remove a When step, add or remove its text under `when`. A row is known by its position, so add a new
# one last, and renumber the outline's entries if you remove or move one.

- feature: A backup that brings the database back
  rule: The backup is restored in the agreed time, and loses no more than agreed
  scenarios:
    id.1:
      name: The backup brings the database back
      when: [the backup as it is now is restored beside the live database]

- feature: A database whose leader is cut off or has to move
  rule: A leader that is cut off from the others stops confirming data, and nothing is lost
  scenarios:
    id.2:
      name: Nothing confirmed is lost when the leading database is cut off from the others
      when: [the leading database is cut off from the others for up to 90 seconds]

- feature: A database whose leader is cut off or has to move
  rule: Maintenance of the leader's machine is not blocked, and interrupts saving only briefly
  scenarios:
    id.3:
      name: Saving goes on when the machine of the leading database is emptied for maintenance
      when: [the machine of the leading database is emptied for maintenance]

- feature: Automatic failover of a database
  rule: Data can be saved again soon after the loss of the leader, and nothing confirmed is lost
  scenarios:
    id.4:
      name: Saving goes on and nothing is lost when the leading database is killed without warning
      when: [the leading database is killed without warning]
    id.5:
      name: Saving goes on and nothing is lost when the leading database crashes
      when: [the leading database crashes]

- feature: Automatic failover of a database
  rule: Also after a slow takeover nothing confirmed is lost, and only one database leads
  scenarios:
    id.6:
      name: Another database takes over when the leader hangs, and only one leads
      when: [the leading database freezes for up to 60 seconds]
    id.7:
      name: Only one database confirms writes even when the watchdog of the leader hangs
      when: [the watchdog of the leading database freezes for up to 60 seconds]

- feature: Automatic failover of a database
  rule: A planned change or a lost copy interrupts nobody for more than a few seconds
  scenarios:
    id.8:
      name: Data can be saved again within five seconds after a planned change of leader
      when: [the leading database hands over to a copy]
    id.9:
      name: Data can be saved again within ten seconds after a copy hangs
      when: [the first copy of the database freezes for up to 40 seconds]

- feature: Automatic failover of a database
  rule: Data can be saved again soon after the loss of the leader, and nothing confirmed is lost
  scenarios:
    id.10:
      name: Saving goes on and nothing is lost when the leading database crashes and later all databases restart
      when: [the leading database crashes, every database is restarted]

- feature: Automatic failover of a database
  rule: A replica takes over from a primary that stays down
  scenarios:
    id.470:
      name: A replica takes over while the primary database is stopped
      when: [the primary database is stopped for up to 60 seconds]

- feature: A database that is ready for the loss of its leader
  rule: In normal operation one database leads, and the others can take over at any time
  scenarios:
    id.11:
      name: Every database names the same leader and copies it
    id.12:
      name: No confirmed write would be lost with the leading database
    id.13:
      name: Every copy has a new write within ten seconds

- feature: A database that is ready for the loss of its leader
  rule: The data outlives every failure of the databases themselves
  scenarios:
    id.14:
      name: Every database has a disk that outlives it
    id.15:
      name: A copy that stays away cannot fill the disk of the leading database
    id.16:
      name: The latest backup is as fresh as agreed

- feature: A database survives the loss of a machine, and of all its parts
  rule: After the loss of the leader's machine data can be saved again within 45 seconds
  scenarios:
    id.17:
      name: Data can be saved again soon after the machine of the leading database loses its power
      when: [the machine of the leading database loses its power, a machine gets its power back]
    id.18:
      name: A leading database that is cut off stops confirming writes, and none is lost
      when: [the machine of the leading database is cut off from the network for up to 50 seconds]

- feature: A database survives the loss of a machine, and of all its parts
  rule: After a total outage the database comes back by itself with all its data
  scenarios:
    id.19:
      name: Nothing is missing after every database was killed at the same moment
      when: [every database is killed without warning]

- feature: A database that somebody else runs
  rule: The address leads to the leading database, and that keeps what it confirms
  scenarios:
    id.20:
      name: The address of the database leads to its leader
    id.21:
      name: No setting of the database puts confirmed data at risk

- feature: A database that its provider fails over
  rule: After the provider's failover, data can be saved again in time, and nothing confirmed is lost
  scenarios:
    id.22:
      name: Saving goes on and nothing is lost when the provider fails the database over
      when: [the database is failed over by its provider]

- feature: A database that nothing takes over from
  rule: After a crash the database soon comes back with everything that it has confirmed
  scenarios:
    id.23:
      name: No confirmed data would be lost in a crash of the database
    id.24/1.1:
      name: The database is back soon, with all its data, after it crashes
      row: {loss: crashes}
      when: [the leading database crashes]
    id.24/1.2:
      name: The database is back soon, with all its data, after it is killed without warning
      row: {loss: is killed without warning}
      when: [the leading database is killed without warning]

- feature: A database that cannot reach Kubernetes
  rule: A database keeps working when all its servers lose access to the Kubernetes API
  scenarios:
    id.25:
      name: The database keeps accepting writes while it cannot reach the Kubernetes API
      when: [every database loses access to the Kubernetes API for 60 seconds]

- feature: Any database when one of its servers is cut off or has to move
  rule: A database that is cut off from the others stops confirming data, and nothing is lost
  scenarios:
    id.26:
      name: Nothing confirmed is lost when the leading database is cut off from the others
      when: [the leading database is cut off from the others for up to 90 seconds]
    id.27:
      name: Nothing confirmed is lost when one of several equal databases is cut off from the others
      when: [one database is cut off from the others for up to 90 seconds]

- feature: Any database when one of its servers is cut off or has to move
  rule: Maintenance of a machine is not blocked, and interrupts saving only briefly
  scenarios:
    id.28:
      name: Saving goes on when the machine of the leading database is emptied for maintenance
      when: [the machine of the leading database is emptied for maintenance]
    id.29:
      name: Saving goes on when the machine of one of several equal databases is emptied for maintenance
      when: [the machine of one database is emptied for maintenance]

- feature: Automatic failover of any database
  rule: Data can be saved again soon after the loss of the leader, and nothing confirmed is lost
  scenarios:
    id.30/1.1:
      name: Data can be saved again soon after the leading database crashes
      row: {loss: crashes}
      when: [the leading database crashes]
    id.30/1.2:
      name: Data can be saved again soon after the leading database is killed without warning
      row: {loss: is killed without warning}
      when: [the leading database is killed without warning]
    id.31:
      name: Another database takes over when the leader hangs, and only one leads
      when: [the leading database freezes for up to 60 seconds]
    id.32:
      name: Nothing is missing after every database was killed at the same moment
      when: [every database is killed without warning]

- feature: Automatic failover of any database
  rule: A planned change or a lost copy interrupts nobody for more than a few seconds
  scenarios:
    id.33:
      name: Data can be saved again within five seconds after a planned change of leader
      when: [the leading database hands over to a copy]
    id.34:
      name: Data can be saved again within ten seconds after a copy hangs
      when: [the first copy of the database freezes for up to 40 seconds]

- feature: Automatic failover of any database
  rule: Where no database leads, the others carry on when one is lost, and nothing confirmed is lost
  scenarios:
    id.35/1.1:
      name: Data can be saved again soon after one of several equal databases crashes
      row: {loss: crashes}
      when: [one database crashes]
    id.35/1.2:
      name: Data can be saved again soon after one of several equal databases is killed without warning
      row: {loss: is killed without warning}
      when: [one database is killed without warning]
    id.36:
      name: Data can be saved again soon after one of several equal databases hangs
      when: [one database freezes for up to 60 seconds]

- feature: Any database is ready for the loss of its leader
  rule: In normal operation one database leads, and the others can take over at any time
  scenarios:
    id.37:
      name: Every database names the same leader and copies it
    id.38:
      name: No confirmed write would be lost with the leading database

- feature: Any database that somebody else runs
  rule: The address leads to the leading database, and that keeps what it confirms
  scenarios:
    id.39:
      name: The address of the database leads to its leader
    id.40:
      name: No setting of the database puts confirmed data at risk

- feature: Any database that somebody else runs
  rule: After the provider's failover, data can be saved again in time, and nothing confirmed is lost
  scenarios:
    id.41:
      name: Saving goes on and nothing is lost when the provider fails the database over
      when: [the database is failed over by its provider]

- feature: Several equal databases are ready for the loss of one
  rule: In normal operation all databases take part, and any of them may be lost
  scenarios:
    id.42:
      name: Each of several equal databases is there and up to date
    id.43:
      name: No confirmed write would be lost with one of several equal databases

- feature: Any database that nothing takes over from
  rule: After a crash the database soon comes back with everything that it has confirmed
  scenarios:
    id.44:
      name: No confirmed data would be lost in a crash of the database
    id.45/1.1:
      name: The database is back soon, with all its data, after it crashes
      row: {loss: crashes}
      when: [the leading database crashes]
    id.45/1.2:
      name: The database is back soon, with all its data, after it is killed without warning
      row: {loss: is killed without warning}
      when: [the leading database is killed without warning]

- feature: A cache whose leader is cut off or has to move
  rule: A leader that is cut off from the others soon stops confirming data
  scenarios:
    id.46:
      name: A leading cache server that is cut off from the others stops confirming data
      when: [the leading cache server is cut off from the others for up to 60 seconds]

- feature: A cache whose leader is cut off or has to move
  rule: Maintenance of the leader's machine interrupts saving only briefly
  scenarios:
    id.47:
      name: Saving goes on when the machine of the leading cache server is emptied for maintenance
      when: [the machine of the leading cache server is emptied for maintenance]

- feature: Automatic failover of a cache
  rule: Data can be saved again soon after the loss of the leader, and nothing confirmed is lost
  scenarios:
    id.48:
      name: The cache accepts new data again and nothing is lost when its leader crashes
      when: [the leading cache server crashes]
    id.49:
      name: The cache accepts new data again and nothing is lost when its leader is killed without warning
      when: [the leading cache server is killed without warning]
    id.50:
      name: Another cache server takes over when the leader hangs, and nothing is lost
      when: [the leading cache server stops answering for up to 60 seconds]
    id.51:
      name: Another cache server takes over even when a watcher is away
      when: [an instance of the cache watcher is stopped for up to 120 seconds, the leading cache server stops answering for up to 60 seconds]

- feature: Automatic failover of a cache
  rule: A cache server comes back with everything that it had
  scenarios:
    id.52:
      name: A value survives the loss of each cache server in turn
      when: ['every cache server is lost, one after the other']

- feature: Automatic failover of a cache
  rule: After a total outage the cache comes back by itself with all its data
  scenarios:
    id.53:
      name: One cache server leads again, with all data, after everything was killed at the same moment
      when: [every part of the cache is killed without warning]

- feature: A cache that is ready for the loss of its leader
  rule: In normal operation one cache server leads, and the others can take over at any time
  scenarios:
    id.54:
      name: All cache servers and watchers name the same leader
    id.55:
      name: No confirmed data would be lost with the leading cache server
    id.56:
      name: The cache has room for everything that it is given

- feature: A cache that somebody else runs
  rule: The address leads to the leading cache server, and the data is in a second place
  scenarios:
    id.57:
      name: The address of the cache leads to its leader
    id.58:
      name: The data of the cache would outlive its leading server

- feature: A cache that its provider fails over
  rule: After the provider's failover, data can be saved again in time
  scenarios:
    id.59:
      name: Saving goes on when the provider fails the cache over
      when: [the cache is failed over by its provider]

- feature: A cache that nothing takes over from
  rule: After a crash the cache soon comes back with everything that it has confirmed
  scenarios:
    id.60:
      name: No confirmed data would be lost in a crash of the cache
    id.61/1.1:
      name: The cache is back soon, with all its data, after it crashes
      row: {loss: crashes}
      when: [the leading cache server crashes]
    id.61/1.2:
      name: The cache is back soon, with all its data, after it is killed without warning
      row: {loss: is killed without warning}
      when: [the leading cache server is killed without warning]

- feature: A queue whose leading server is cut off or has to move
  rule: A server that is cut off from the others stops accepting messages, and none is lost
  scenarios:
    id.62:
      name: No accepted message is lost when the leading queue server is cut off from the others
      when: [the leading queue server is cut off from the others for up to 90 seconds]

- feature: A queue whose leading server is cut off or has to move
  rule: Maintenance of a machine is not blocked, and interrupts sending only briefly
  scenarios:
    id.63:
      name: Messages go on when the machine of the leading queue server is emptied for maintenance
      when: [the machine of the leading queue server is emptied for maintenance]

- feature: A queue survives the loss of its servers
  rule: Another server takes over from a lost leader, and every message arrives in its order
  scenarios:
    id.64:
      name: Messages go on soon after the leading queue server crashes
      when: [the leading queue server crashes]
    id.65:
      name: Messages go on soon after the leading queue server hangs
      when: [the leading queue server freezes for up to 90 seconds]

- feature: A queue survives the loss of its servers
  rule: Where no other server can take over, the queue comes back by itself with all its messages
  scenarios:
    id.66:
      name: Readers soon get messages again after the only queue server crashes
      when: [the leading queue server crashes]
    id.67:
      name: No waiting message is missing after every queue server was killed at the same moment
      when: [every queue server is killed without warning]

- feature: A queue is ready for the loss of a server
  rule: In normal operation all servers are there, and any of them may be lost
  scenarios:
    id.68:
      name: Every queue server is there and up to date
    id.69:
      name: No accepted message would be lost with one queue server

- feature: Work that a website does in the background
  rule: Work that was accepted is done in time, exactly once
  scenarios:
    id.70:
      name: No job is lost or done twice when the workers crash
      when: [the workers are killed in the middle of a job]
    id.71:
      name: No job is lost or done twice when a new version is released
      when: [the workers are replaced by a new version in the middle of a job]

- feature: A website on a bad network
  rule: While the name service is silent, customers get an answer instead of waiting
  scenarios:
    id.72:
      name: Customers are not left waiting while the name service is silent
      when: [the name service is silent for 30 seconds]

- feature: A website on a bad network
  rule: A bad line to one instance leaves nobody waiting
  scenarios:
    id.73/1.1:
      name: Customers are not left waiting while an instance of the website loses 5 % of its packets
      row: {trouble: loses 5 % of its packets}
      when: [an instance of the website loses 5 % of its packets for 30 seconds]
    id.73/1.2:
      name: Customers are not left waiting while an instance of the website sends its packets 100 milliseconds late
      row: {trouble: sends its packets 100 milliseconds late}
      when: [an instance of the website sends its packets 100 milliseconds late for 30 seconds]

- feature: A website during a cluster upgrade
  rule: Customers are served while all nodes are drained, one after another
  scenarios:
    id.74:
      name: Customers are served while each node is drained in turn
      when: [each worker node is drained in turn]

- feature: What a website has confirmed
  rule: Everything that was confirmed to a customer is there afterwards, exactly once
  scenarios:
    id.75/1.1:
      name: Nothing that was confirmed is missing after an instance of the website is shut down
      row: {loss: is shut down}
      when: [an instance of the website is shut down]
    id.75/1.2:
      name: Nothing that was confirmed is missing after an instance of the website is killed without warning
      row: {loss: is killed without warning}
      when: [an instance of the website is killed without warning]

- feature: A website whose pod runs short of CPU or memory
  rule: A slow pod slows down only its own customers
  scenarios:
    id.76:
      name: A pod of the website that is starved of CPU does not slow down all customers
      when: [a pod of the website is starved of CPU for 30 seconds]

- feature: A website whose pod runs short of CPU or memory
  rule: The other pods serve the customers while one is restarted for lack of memory
  scenarios:
    id.77:
      name: A pod of the website that runs out of memory is replaced without an outage
      when: [a pod of the website runs out of memory]

- feature: A website whose dependency is slow or down
  rule: A dependency that is slow or down does not take the website with it
  scenarios:
    id.78:
      name: The website keeps working while a dependency is down
      when: [a dependency of the website does not respond for 30 seconds]
    id.79:
      name: The website keeps working while a dependency is slow
      when: [a dependency of the website answers 15 seconds late for 30 seconds]

- feature: A website that grows with the demand
  rule: The website grows with the demand, and gives back what it does not need
  scenarios:
    id.80:
      name: In a rush the website gets more instances, and gives them back afterwards
      when: [a rush of customers comes for 4 minutes]

- feature: A website without one of its instances
  rule: An instance that is shut down first serves those whose requests are on their way
  scenarios:
    id.81:
      name: Nobody is turned away when an instance of the website is shut down
      when: [an instance of the website is shut down]

- feature: A website without one of its instances
  rule: The other instances serve the customers when one is lost
  scenarios:
    id.82:
      name: Hardly anybody notices when an instance of the website is killed
      when: [an instance of the website is killed without warning]
    id.83:
      name: An instance of the website that hangs is taken out of service and comes back
      when: [an instance of the website hangs]
    id.84:
      name: Maintenance may stop only one instance of the website at a time
      when: [maintenance tries to stop two instances of each part at once]

- feature: New versions of a website
  rule: Customers notice neither a good version nor one that cannot start
  scenarios:
    id.85:
      name: Nobody is turned away when a new version of the website is released
      when: [a new version is released]
    id.86:
      name: Nobody is turned away while a version of the website cannot be downloaded
      when: [a version with a program that cannot be downloaded is released]

- feature: A website under its public address
  rule: Under the public address everybody gets an answer
  scenarios:
    id.87:
      name: Customers get the page through every entrance
      when: [customers visit the website through every entrance]

- feature: A website under its public address
  rule: Browsers trust the website, and will for two more weeks
  scenarios:
    id.88:
      name: The certificate of the website is trusted at every entrance
      when: [browsers check the certificate of the website at every entrance]

- feature: Customers who have signed in to a website
  rule: Customers stay signed in
  scenarios:
    id.89:
      name: Customers stay signed in when an instance of the website is killed
      when: [an instance of the website is killed without warning]
    id.90:
      name: Customers stay signed in when a new version of the website is released
      when: [a new version is released]

- feature: A website and what it depends on
  rule: After its database or cache is back, the website soon works again by itself
  scenarios:
    id.91:
      name: The website works again after its database or cache has crashed
      when: [the database or cache that it uses crashes]

- feature: A website and what it depends on
  rule: While its database or cache is silent, customers get an answer instead of waiting
  scenarios:
    id.92:
      name: Customers are not left waiting while the database or cache of the website is silent
      when: [the database or cache that it uses is silent for 30 seconds]

- feature: A website without one of its machines
  rule: When a machine is lost, customers are soon served by the others
  scenarios:
    id.93:
      name: Customers are served again soon after a machine has lost its power
      when: [a machine loses its power]

- feature: A website without one of its machines
  rule: Customers do not notice maintenance
  scenarios:
    id.94:
      name: Nobody is turned away when a machine is emptied for maintenance
      when: [a machine with an instance of the website is emptied for maintenance]

- feature: A website without one of its machines
  rule: When a zone is lost, customers are soon served from the others
  scenarios:
    id.95:
      name: Customers are served again soon after a zone is cut off
      when: [a zone with an instance of the website is cut off from the network for up to 3 minutes]

- feature: Health and monitoring
  rule: The status pages notice a failure within 6 seconds, and its end within 30
  scenarios:
    id.96:
      name: When everything works, every status page says so
      when: [the status pages are looked up]
    id.97/1.1:
      name: When the background worker does not answer, every status page says so
      row: {part: background worker}
      when: [every instance of the background worker stops answering for 20 seconds]
    id.97/1.2:
      name: When the cache does not answer, every status page says so
      row: {part: cache}
      when: [every instance of the cache stops answering for 20 seconds]
    id.97/2.1:
      name: When the database does not answer, every status page says so
      row: {part: database}
      when: [every instance of the database stops answering for 20 seconds]

- feature: Health and monitoring
  rule: Figures and logs tell what really happened
  scenarios:
    id.98:
      name: Every request and every sale is counted, and none of them twice
      when: [the salesperson opens many pages and makes some sales]
    id.99:
      name: It is known how busy every instance is
    id.100:
      name: Logs show what happened to a request, and never a password
      when: ['people sign in, mistype their passwords, sell, and order background work']

- feature: Platform readiness
  rule: Every part of the system is running, and keeps running
  scenarios:
    id.101:
      name: Every part is running soon after the installation
    id.102:
      name: No part keeps crashing

- feature: Platform readiness
  rule: Every internal address leads to a part that works
  scenarios:
    id.103:
      name: Internal addresses lead to all instances that work, and to no other
    id.104:
      name: The front finds the application at its internal address
      when: [the front calls the application at its internal address]

- feature: Protected data
  rule: Every part of the system reaches what it needs, and nothing more
  scenarios:
    id.105:
      name: Every part reaches what it needs to work
      when: [all parts try to reach what they need]
    id.106:
      name: No part reaches a database or cache that it does not need
      when: [all parts try to reach the databases and caches that they do not need]

- feature: Protected data
  rule: Unknown programs reach neither the database nor the cache
  scenarios:
    id.107:
      name: Unknown programs outside the system cannot get in, not even in disguise
      when: ['unknown programs outside the system try to reach the database, the cache and the application']
    id.108:
      name: Unknown programs inside the system cannot reach any data
      when: [unknown programs inside the system try to reach the database and the cache]

- feature: Protected data
  rule: Every database and cache server has its own disk
  scenarios:
    id.109:
      name: The data of every database and cache server lies on its own disk

- feature: Resource limits and settings
  rule: The system gets its agreed share of the machines, and no more
  scenarios:
    id.110:
      name: The share is the agreed one
    id.111/1.1:
      name: A program that needs more memory than one instance may have is refused
      row: {demand: needs more memory than one instance may have}
      when: [a program that needs more memory than one instance may have is started]
    id.111/1.2:
      name: A program that needs more processor time than one instance may have is refused
      row: {demand: needs more processor time than one instance may have}
      when: [a program that needs more processor time than one instance may have is started]
    id.111/1.3:
      name: A program that needs more than the whole system may have is refused
      row: {demand: needs more than the whole system may have}
      when: [a program that needs more than the whole system may have is started]
    id.112:
      name: A program that does not say what it needs gets the agreed share
      when: [a program that does not say what it needs is started]
    id.113:
      name: The share is large enough for the busiest day

- feature: Resource limits and settings
  rule: Every setting and every password is there, and in use
  scenarios:
    id.114:
      name: Every setting and password is there, and none is easy to guess
    id.115:
      name: Every instance works with the current settings and passwords

- feature: Background work
  rule: Background work is finished in time and exactly once, whatever happens to a worker
  scenarios:
    id.116:
      name: A valuation of the stock is finished with the right sum
      when: [the owner orders a valuation of the stock]
    id.117:
      name: Every sale gets exactly one receipt and counts once in the total of the day
      when: [the salesperson makes 12 sales]
    id.118/1.1:
      name: A valuation is finished once, even when the busy background worker is killed without warning
      row: {worker: the busy background worker}
      when: [the busy background worker is killed without warning]
    id.118/1.2:
      name: A valuation is finished once, even when one process of the busy background worker is killed without warning
      row: {worker: one process of the busy background worker}
      when: [one process of the busy background worker is killed without warning]
    id.119:
      name: A background worker that hangs is restarted, and the others go on
      when: [a background worker hangs]

- feature: Background work
  rule: The gold price is up to date, and soon up to date again after a failure
  scenarios:
    id.120:
      name: A new gold price comes every 10 seconds, exactly once
    id.121:
      name: The gold price is up to date again soon after its scheduler was shut down
      when: [an instance of the scheduler is shut down]

- feature: Complete shop journey
  rule: A new shop is ready to sell within half a minute
  scenarios:
    id.122:
      name: The shop is ready as soon as it is created
      when: [the platform administrator creates the shop "Goldregen"]
    id.123:
      name: The platform administrator creates a shop with a branch and a till
      when: [the platform administrator creates the shop "Goldregen"]
    id.124:
      name: A second shop under the same short name is refused and leaves nothing behind
      when: [the platform administrator creates another shop under the same short name]

- feature: Complete shop journey
  rule: The people of a shop are known and work with the same stock
  scenarios:
    id.125/1.1:
      name: The owner of a new shop signs in and is recognised
      row: {person: owner}
      when: [the owner signs in]
    id.125/1.2:
      name: The salesperson of a new shop signs in and is recognised
      row: {person: salesperson}
      when: [the salesperson signs in]
    id.126:
      name: A ring that the owner adds is found by a colleague within seconds
      when: ['the owner adds a ring to the stock:']
    id.127/1.1:
      name: A ring with the article number of another ring is refused and changes nothing
      row: {mistake: the article number of another ring}
      when: [the owner adds a ring with the article number of another ring to the stock]
    id.127/1.2:
      name: A ring with a selling price below its cost price is refused and changes nothing
      row: {mistake: a selling price below its cost price}
      when: [the owner adds a ring with a selling price below its cost price to the stock]

- feature: Complete shop journey
  rule: A sale is completed once, with the right sums
  scenarios:
    id.128:
      name: A ring of 750.00 is sold for 825.00 with ten percent tax
      when: [the salesperson sells 1 ring at 10 % tax]
    id.129:
      name: A sale reduces the stock and is stored as it was confirmed
      when: [the salesperson sells 1 ring at 10 % tax]
    id.130:
      name: Two new shops, one after the other, soon make their first sale
      when: [a new shop is created and stocked and makes its first sale, a new shop is created and stocked and makes its first sale]

- feature: Money and stock integrity
  rule: No ring is sold twice, and a refused sale leaves nothing behind
  scenarios:
    id.131:
      name: Eight tills compete for the last three rings, and exactly three sales succeed
      when: [every till tries to sell one ring at the same moment]
    id.132:
      name: Sales with a mistake are refused, and the next good one succeeds
      when: ['the salesperson tries one sale for each of these mistakes:', the salesperson sells 1 ring at 10 % tax]

- feature: Money and stock integrity
  rule: Money and stock are right to the cent and to the piece
  scenarios:
    id.133/1.1:
      name: 1 x 33.35 with no discount and 10 % tax cost 36.69
      row: {goods: 1 x 33.35, discount: 'no', tax: 10 %, total: '36.69'}
      when: [the salesperson sells 1 x 33.35 with no discount at 10 % tax]
    id.133/1.2:
      name: 1 x 33.25 with no discount and 10 % tax cost 36.58
      row: {goods: 1 x 33.25, discount: 'no', tax: 10 %, total: '36.58'}
      when: [the salesperson sells 1 x 33.25 with no discount at 10 % tax]
    id.133/1.3:
      name: 1 x 10.05 with 50 % discount and 20 % tax cost 6.02
      row: {goods: 1 x 10.05, discount: 50 %, tax: 20 %, total: '6.02'}
      when: [the salesperson sells 1 x 10.05 with 50 % discount at 20 % tax]
    id.133/1.4:
      name: 1 x 10.05, 1 x 10.05 with 50 % discount and 10 % tax cost 11.06
      row: {goods: '1 x 10.05, 1 x 10.05', discount: 50 %, tax: 10 %, total: '11.06'}
      when: ['the salesperson sells 1 x 10.05, 1 x 10.05 with 50 % discount at 10 % tax']
    id.133/2.1:
      name: 3 x 19.99 with 5 % discount and 8.25 % tax cost 61.67
      row: {goods: 3 x 19.99, discount: 5 %, tax: 8.25 %, total: '61.67'}
      when: [the salesperson sells 3 x 19.99 with 5 % discount at 8.25 % tax]
    id.133/2.2:
      name: 2 x 199.99, 1 x 0.05 with 8.53 discount and 19 % tax cost 465.89
      row: {goods: '2 x 199.99, 1 x 0.05', discount: '8.53', tax: 19 %, total: '465.89'}
      when: ['the salesperson sells 2 x 199.99, 1 x 0.05 with 8.53 discount at 19 % tax']
    id.133/2.3:
      name: 2 x 120.00 less 5.55, 1 x 75.10 with 12.5 % discount and 7.7 % tax cost 291.72
      row: {goods: '2 x 120.00 less 5.55, 1 x 75.10', discount: 12.5 %, tax: 7.7 %, total: '291.72'}
      when: ['the salesperson sells 2 x 120.00 less 5.55, 1 x 75.10 with 12.5 % discount at 7.7 % tax']
    id.133/2.4:
      name: 1 x 750.00 less 0.01, 4 x 0.25 with no discount and 0 % tax cost 750.99
      row: {goods: '1 x 750.00 less 0.01, 4 x 0.25', discount: 'no', tax: 0 %, total: '750.99'}
      when: ['the salesperson sells 1 x 750.00 less 0.01, 4 x 0.25 with no discount at 0 % tax']
    id.133/2.5:
      name: 1 x 50.00 with 100 % discount and 10 % tax cost 0.00
      row: {goods: 1 x 50.00, discount: 100 %, tax: 10 %, total: '0.00'}
      when: [the salesperson sells 1 x 50.00 with 100 % discount at 10 % tax]
    id.134:
      name: After a day of sales, rushes, refusals and corrections the books add up
      when: ['"Goldregen" goes through a day of sales, a rush, refused sales and corrections of the stock']

- feature: Public entrance
  rule: Customers reach the shop under its public name, and under no other
  scenarios:
    id.135:
      name: Customers reach the shop under its public name
      when: [5 customers visit the shop under its public name]
    id.136:
      name: A hundred customers are shared among all running instances
      when: [100 customers visit the shop under its public name]
    id.137:
      name: Under an unknown name there is no shop
      when: [5 customers visit the shop under an unknown name]

- feature: Sign-in
  rule: One sign-in is valid in the whole shop
  scenarios:
    id.138:
      name: A platform administrator who signs in at one instance is known at all of them
      when: ['the platform administrator signs in at each instance, one after the other']
    id.139/1.1:
      name: The owner of a shop who signs in at one instance is known at all of them
      row: {person: owner}
      when: ['the owner signs in at each instance, one after the other']
    id.139/1.2:
      name: The salesperson of a shop who signs in at one instance is known at all of them
      row: {person: salesperson}
      when: ['the salesperson signs in at each instance, one after the other']

- feature: Sign-in
  rule: Nobody gets in without the right name, the right password and a genuine sign-in
  scenarios:
    id.140/1.1:
      name: Nobody can sign in with a wrong password
      row: {something: a wrong password, reason: the name or password is wrong}
      when: [somebody tries to use the shop as its owner with a wrong password, the owner signs in]
    id.140/1.2:
      name: Nobody can sign in with the right password without its last character
      row: {something: the right password without its last character, reason: the name or password is wrong}
      when: [somebody tries to use the shop as its owner with the right password without its last character, the owner signs in]
    id.140/1.3:
      name: Nobody can sign in with the right password and one more character
      row: {something: the right password and one more character, reason: the name or password is wrong}
      when: [somebody tries to use the shop as its owner with the right password and one more character, the owner signs in]
    id.140/1.4:
      name: Nobody can sign in with the password of a colleague
      row: {something: the password of a colleague, reason: the name or password is wrong}
      when: [somebody tries to use the shop as its owner with the password of a colleague, the owner signs in]
    id.140/1.5:
      name: Nobody can sign in with an unknown name
      row: {something: an unknown name, reason: the name or password is wrong}
      when: [somebody tries to use the shop as its owner with an unknown name, the owner signs in]
    id.140/1.6:
      name: Nobody can sign in with no password
      row: {something: no password, reason: the name or password is missing}
      when: [somebody tries to use the shop as its owner with no password, the owner signs in]
    id.140/1.7:
      name: Nobody can sign in with no name
      row: {something: no name, reason: the name or password is missing}
      when: [somebody tries to use the shop as its owner with no name, the owner signs in]
    id.141/1.1:
      name: Nobody can look, sell or change the stock with no sign-in
      row: {something: no sign-in}
      when: [somebody tries to use the shop as its owner with no sign-in, the owner signs in]
    id.141/1.2:
      name: Nobody can look, sell or change the stock with an altered sign-in
      row: {something: an altered sign-in}
      when: [somebody tries to use the shop as its owner with an altered sign-in, the owner signs in]
    id.141/1.3:
      name: Nobody can look, sell or change the stock with an expired sign-in
      row: {something: an expired sign-in}
      when: [somebody tries to use the shop as its owner with an expired sign-in, the owner signs in]
    id.141/1.4:
      name: Nobody can look, sell or change the stock with a forged sign-in
      row: {something: a forged sign-in}
      when: [somebody tries to use the shop as its owner with a forged sign-in, the owner signs in]
    id.141/1.5:
      name: Nobody can look, sell or change the stock with a sign-in without a signature
      row: {something: a sign-in without a signature}
      when: [somebody tries to use the shop as its owner with a sign-in without a signature, the owner signs in]

- feature: Tenant isolation
  rule: A shop sees only its own goods, sales and branches
  scenarios:
    id.142:
      name: Lists and searches show each shop exactly what is its own
      when: [each shop looks through all its lists and searches]
    id.143:
      name: The database has rules of its own that keep the shops apart
    id.144:
      name: Two busy shops never receive each other's answers
      when: ['both shops search, look, park baskets and sell at the same time']

- feature: Tenant isolation
  rule: A shop cannot use what belongs to another one
  scenarios:
    id.145/1.1:
      name: Nobody can read a ring of another shop, even with its number
      row: {attempt: read}
      when: ['"Silberquell" tries to read a ring of "Goldregen"']
    id.145/1.2:
      name: Nobody can sell a ring of another shop, even with its number
      row: {attempt: sell}
      when: ['"Silberquell" tries to sell a ring of "Goldregen"']
    id.145/1.3:
      name: Nobody can change the stock of a ring of another shop, even with its number
      row: {attempt: change the stock of}
      when: ['"Silberquell" tries to change the stock of a ring of "Goldregen"']
    id.146/1.1:
      name: Nobody can add a ring to the branch of another shop, whoever is named as its owner
      row: {part: branch, owner: Silberquell}
      when: ['"Silberquell" adds a ring to the branch of "Goldregen" and names "Silberquell" as its owner', '"Silberquell" adds the ring to its own branch and category']
    id.146/1.2:
      name: Nobody can add a ring to the branch of another shop, whoever is named as its owner
      row: {part: branch, owner: Goldregen}
      when: ['"Silberquell" adds a ring to the branch of "Goldregen" and names "Goldregen" as its owner', '"Silberquell" adds the ring to its own branch and category']
    id.146/1.3:
      name: Nobody can add a ring to the category of another shop, whoever is named as its owner
      row: {part: category, owner: Silberquell}
      when: ['"Silberquell" adds a ring to the category of "Goldregen" and names "Silberquell" as its owner', '"Silberquell" adds the ring to its own branch and category']
    id.146/1.4:
      name: Nobody can add a ring to the category of another shop, whoever is named as its owner
      row: {part: category, owner: Goldregen}
      when: ['"Silberquell" adds a ring to the category of "Goldregen" and names "Goldregen" as its owner', '"Silberquell" adds the ring to its own branch and category']
    id.146/1.5:
      name: Nobody can add a ring to the branch and category of another shop, whoever is named as its owner
      row: {part: branch and category, owner: Silberquell}
      when: ['"Silberquell" adds a ring to the branch and category of "Goldregen" and names "Silberquell" as its owner', '"Silberquell" adds the ring to its own branch and category']
    id.146/1.6:
      name: Nobody can add a ring to the branch and category of another shop, whoever is named as its owner
      row: {part: branch and category, owner: Goldregen}
      when: ['"Silberquell" adds a ring to the branch and category of "Goldregen" and names "Goldregen" as its owner', '"Silberquell" adds the ring to its own branch and category']

- feature: Tenant isolation
  rule: A suspended shop is locked out at once, and nobody else is
  scenarios:
    id.147:
      name: A suspended shop cannot do anything, while its neighbour goes on selling
      when: [the platform administrator suspends the shop "Goldregen", the people of "Goldregen" try to go on, the platform administrator reopens the shop "Goldregen"]

- feature: Baskets and sign-ins survive the loss of a cache server
  rule: In normal operation one cache server leads and everybody knows it
  scenarios:
    id.148:
      name: All cache servers name the same leader
    id.149:
      name: A parked basket is kept on the leading cache server
      when: [the salesperson parks a basket]

- feature: Baskets and sign-ins survive the loss of a cache server
  rule: The cache loses nothing that it has confirmed
  scenarios:
    id.150/1.1:
      name: The cache goes on after its leader crashes
      row: {loss: crashes}
      when: [the leading cache server crashes]
    id.150/1.2:
      name: The cache goes on after its leader is killed without warning
      row: {loss: is killed without warning}
      when: [the leading cache server is killed without warning]
    id.151:
      name: A parked basket survives the loss of each cache server in turn
      when: ['every cache server is lost, one after the other']
    id.152:
      name: Without its copies the cache soon refuses new data
      when: [every copy of the cache stops answering for 10 seconds]
    id.153:
      name: A lost copy of the cache comes back as a copy and never as a second leader
      when: [a copy of the cache is killed without warning]

- feature: Baskets and sign-ins survive the loss of a cache server
  rule: Sales go on and sign-ins are kept when the cache does not answer
  scenarios:
    id.154:
      name: Sales go on while another cache server takes over
      when: [the leading cache server stops answering for 20 seconds]
    id.155:
      name: Sales go on while the whole cache is away
      when: [every cache server stops answering for 20 seconds]
    id.156:
      name: Nobody has to sign in again when the leading cache server does not answer
      when: [the leading cache server stops answering for 30 seconds]
    id.157:
      name: Work that was accepted is finished exactly once
      when: [the leading cache server stops answering for 20 seconds]

- feature: Sales survive the loss of a database
  rule: In normal operation there is exactly one leader
  scenarios:
    id.158:
      name: All databases name the same leader
    id.159:
      name: Every new sale is copied within seconds
      when: [the salesperson sells 1 ring at 10 % tax]

- feature: Sales survive the loss of a database
  rule: Customers can buy again soon after the loss of the leader, and no confirmed sale is lost
  scenarios:
    id.160/1.1:
      name: Customers can buy again soon after the leading database crashes
      row: {loss: crashes}
      when: [the leading database crashes]
    id.160/1.2:
      name: Customers can buy again soon after the leading database is killed without warning
      row: {loss: is killed without warning}
      when: [the leading database is killed without warning]
    id.161:
      name: Another database takes over when the leader does not answer
      when: [the leading database freezes for 45 seconds]
    id.162:
      name: No confirmed sale is lost when the leader is lost and then every database is restarted
      when: [the leading database is killed without warning, every database is restarted]
    id.163:
      name: No confirmed sale is lost when the disk of the leader is full
      when: [the disk of the leading database is full for 30 seconds]
    id.164:
      name: Customers can buy again even when the new leader is lost as well
      when: [the leading database freezes for 60 seconds, the new leading database crashes]

- feature: Sales survive the loss of a database
  rule: Two databases never accept sales at the same time
  scenarios:
    id.165:
      name: There is only one leader even when the watchdog of the leader freezes
      when: [the watchdog of the leading database freezes for 60 seconds]
    id.166:
      name: A former leader gives up whatever it has stored after it was replaced
      when: [the watchdog of the leading database freezes for 45 seconds, the former leader stores something that no customer is told about]

- feature: Sales survive the loss of a database
  rule: A planned change or a lost copy interrupts sales for a few seconds only
  scenarios:
    id.167:
      name: A planned change of leader interrupts sales for five seconds at most
      when: [the leading database hands over to a copy]
    id.168/1.1:
      name: Customers can buy again soon after the first copy of the database freezes
      row: {copy: first copy}
      when: [the first copy of the database freezes for 40 seconds]
    id.168/1.2:
      name: Customers can buy again soon after the second copy of the database freezes
      row: {copy: second copy}
      when: [the second copy of the database freezes for 40 seconds]

- feature: Automatic recovery from a total outage
  rule: After a total outage the shop starts again by itself with all its data
  scenarios:
    id.169:
      name: Nothing is missing after every part was killed at the same moment
      when: [every part of the system is killed without warning]
    id.170:
      name: Nothing is missing after a power cut
      when: [every machine is without power for 20 seconds]

- feature: Automatic recovery from a total outage
  rule: After every failure the shop is complete again by itself, with its old settings
  scenarios:
    id.171:
      name: The shop is complete again after a planned restart, and after a crash
      when: [an instance of the cache is shut down, the leading database crashes]

- feature: Capacity on demand
  rule: The number of instances is adjusted according to fresh figures and within the agreed limits
  scenarios:
    id.172:
      name: The automatic scaling knows how busy the application is
    id.173/1.1:
      name: Too few instances are corrected automatically
      row: {side: few}
      when: [the application is set to one instance too few]
    id.173/1.2:
      name: Too many instances are corrected automatically
      row: {side: many}
      when: [the application is set to one instance too many]
    id.174:
      name: In a rush, extra instances serve the customers, and stop afterwards
      when: [a rush of customers comes for 4 minutes]

- feature: Sales survive the loss of a machine
  rule: After the loss of the leader's machine customers can buy again within 45 seconds, and no confirmed sale is lost
  scenarios:
    id.175:
      name: Customers can buy again soon after the leader's machine loses its power
      when: [the machine of the leading database loses its power, a machine gets its power back]
    id.176:
      name: A leader that is cut off is replaced, and no sale is lost
      when: [the machine of the leading database is cut off from the network for 50 seconds]

- feature: Releases without interruption
  rule: Customers notice neither a good release nor a bad one
  scenarios:
    id.177:
      name: A new version is installed while customers look and buy
      when: [a new version is released]
    id.178/1.1:
      name: The old version goes on serving customers when the new one has a program that cannot be downloaded
      row: {defect: a program that cannot be downloaded}
      when: [a version with a program that cannot be downloaded is released, the release is withdrawn]
    id.178/1.2:
      name: The old version goes on serving customers when the new one has a wrong database address
      row: {defect: a wrong database address}
      when: [a version with a wrong database address is released, the release is withdrawn]

- feature: A backup that brings the shops back
  rule: The backup is restored within 1 hour, and at most the last 15 minutes are lost
  scenarios:
    id.179:
      name: The backup is restored within 1 hour, with at most 15 minutes lost
      when: [the backup as it is now is restored beside the live database]

- feature: Self-healing application
  rule: A lost instance is replaced by a working one
  scenarios:
    id.180/1.1:
      name: An instance of the application that was shut down is replaced within 60 seconds
      row: {part: application, limit: 60 seconds}
      when: [an instance of the application is shut down]
    id.180/1.2:
      name: An instance of the front that was shut down is replaced within 60 seconds
      row: {part: front, limit: 60 seconds}
      when: [an instance of the front is shut down]
    id.180/1.3:
      name: An instance of the background worker that was shut down is replaced within 90 seconds
      row: {part: background worker, limit: 90 seconds}
      when: [an instance of the background worker is shut down]
    id.180/1.4:
      name: An instance of the scheduler that was shut down is replaced within 60 seconds
      row: {part: scheduler, limit: 60 seconds}
      when: [an instance of the scheduler is shut down]
    id.180/1.5:
      name: An instance of the cache watcher that was shut down is replaced within 60 seconds
      row: {part: cache watcher, limit: 60 seconds}
      when: [an instance of the cache watcher is shut down]
    id.181:
      name: An instance that hangs is restarted while the others serve
      when: [an instance of the application hangs]

- feature: Self-healing application
  rule: Customers hardly notice when an instance is lost
  scenarios:
    id.182:
      name: No customer notices a planned restart
      when: [an instance of the application is shut down, an instance of the front is shut down]
    id.183:
      name: Hardly any customer notices when an instance is killed
      when: [an instance of the application is killed without warning, an instance of the front is killed without warning]
    id.184:
      name: Maintenance may stop only one instance of each part at a time
      when: [maintenance tries to stop two instances of each part at once]
    id.185:
      name: When one machine is lost, the others serve the customers
      when: [a machine loses its power, a machine gets its power back]

- feature: Self-healing application
  rule: When its database is away, the shop says so, keeps running, and sells again as soon as it is back
  scenarios:
    id.186:
      name: Customers are told when the database is away, and can buy as soon as it is back
      when: [every database freezes for 40 seconds]
    id.187:
      name: Customers are told when the connection to the database is lost, and can buy as soon as it is back
      when: [the application is cut off from the database for 30 seconds]

- feature: Following a request
  rule: Every request can be followed by its number through all services
  scenarios:
    id.188:
      name: An order is found in the log of every service that worked on it
      when: [a customer buys 2 pieces]
    id.189:
      name: The number of a page comes back, and a search of the logs finds it
      when: [a customer opens the page of the product]
    id.190:
      name: A report is found in the log of the report worker, too
      when: [the manager orders a stock report]
    id.191:
      name: Sixty customers at the same moment each keep their own number
      when: [60 customers open the page of the product at the same moment]
    id.192:
      name: A request without a number gets one
      when: [a customer opens the page of the product with no number]
    id.193/1.1:
      name: A request with a number that is far too long gets a new one
      row: {number: a number that is far too long}
      when: [a customer opens the page of the product with a number that is far too long]
    id.193/1.2:
      name: A request with a number that forges a log line gets a new one
      row: {number: a number that forges a log line}
      when: [a customer opens the page of the product with a number that forges a log line]

- feature: Following a request
  rule: A trace shows how long each step took
  scenarios:
    id.194:
      name: The trace of a page shows the gateway and both services
      when: [a customer opens the page of the product]

- feature: Monitoring
  rule: Metrics count everything exactly once
  scenarios:
    id.195:
      name: Requests, errors and sales are counted exactly
      when: ['customers open known and unknown products, and send good, faulty and too large orders']

- feature: Monitoring
  rule: Logs are easy to search and keep secrets
  scenarios:
    id.196:
      name: Every problem can be found, and nothing about a customer
      when: ['customers open known and unknown products, and send good, faulty and too large orders']

- feature: Readiness
  rule: Every service is ready within one minute
  scenarios:
    id.197:
      name: Every service was ready within a minute after its start
    id.198:
      name: Every address leads to services that work

- feature: Readiness
  rule: One health check tells which services work, and only staff can simulate a failure
  scenarios:
    id.199:
      name: The health check of the store names every service
      when: [the health check of the store is looked up]
    id.200/1.1:
      name: The health check names the stock service while it is stopped
      row: {service: stock service}
      when: [every instance of the stock service is stopped for up to 20 seconds, the health check of the store is looked up]
    id.200/1.2:
      name: The health check names the price service while it is stopped
      row: {service: price service}
      when: [every instance of the price service is stopped for up to 20 seconds, the health check of the store is looked up]
    id.201:
      name: Staff can simulate a failure, and nobody else can
      when: [a caller with the right token simulates a failure of the stock service, a caller without the right token simulates a failure of the stock service]

- feature: Orders
  rule: A confirmed order has the right total, and exactly its pieces are reserved
  scenarios:
    id.202:
      name: Two pieces at 45.00 cost 90.00
      when: [a customer buys 2 pieces]
    id.203:
      name: Fifty orders at the same moment get fifty numbers
      when: [50 customers buy 1 piece each at the same moment]
    id.204:
      name: An order for one piece too many is refused, and one for the last pieces is confirmed
      when: [a customer buys 11 pieces, a customer buys 10 pieces]
    id.205:
      name: Twenty customers compete for the last five pieces, and exactly five get one
      when: [20 customers buy 1 piece each at the same moment]
    id.206:
      name: Orders with a mistake are refused before anything is reserved
      when: ['a customer tries one sale for each of these mistakes:']

- feature: Orders
  rule: An order for an existing product costs its price, and takes only what is in stock
  scenarios:
    id.207:
      name: Two pieces cost twice the price
      when: [a customer buys 2 pieces]
    id.208:
      name: An order for more than is in stock changes nothing
      when: [a customer buys one piece more than is in stock]

- feature: Orders
  rule: An order that fails gives all its pieces back
  scenarios:
    id.209:
      name: The pieces are back in stock before the customer is told
      when: [the price service fails for up to 20 seconds, a customer buys 2 pieces]
    id.210:
      name: Pieces that cannot be given back at once are given back later
      when: [the price service fails for up to 20 seconds, giving pieces back fails for up to 20 seconds, a customer buys 2 pieces]

- feature: Orders
  rule: An order is carried out once, even if it is sent twice
  scenarios:
    id.211/1.1:
      name: An order that is sent twice one after the other is carried out once
      row: {moment: one after the other}
      when: ['a customer sends one order for 2 pieces twice, one after the other']
    id.211/1.2:
      name: An order that is sent twice at the same moment is carried out once
      row: {moment: at the same moment}
      when: ['a customer sends one order for 2 pieces twice, at the same moment']
    id.212:
      name: An order that is refused is not tried again by the store
      when: [a customer buys one piece more than is in stock]
    id.213:
      name: A reservation whose answer was lost is made once
      when: [the next answer of the stock service is lost, a customer buys 2 pieces]

- feature: Product pages
  rule: A page shows the present stock and price of the product that was opened
  scenarios:
    id.214:
      name: A customer sees how many pieces are left, and what they cost
      when: [a customer opens the page of the product]
    id.215:
      name: Every instance shows a new stock and a new price at once
      when: [2 customers open the page of the product at each instance of the gateway, the stock changes to 7 pieces and the price to 39.90, 2 customers open the page of the product at each instance of the gateway]
    id.216:
      name: Stock and price are looked up at the same time
      when: [the stock service answers 400 milliseconds late for up to 20 seconds, the price service answers 400 milliseconds late for up to 20 seconds, a customer opens the page of the product]
    id.217:
      name: There is no page for an unknown product
      when: [a customer opens the page of an unknown product]
    id.218:
      name: A customer who asks for an unknown product is told that it does not exist
      when: [a customer opens the page of an unknown product, a customer opens the page of the product]

- feature: Product pages
  rule: A missing figure is said to be missing, and never invented
  scenarios:
    id.219/1.1:
      name: While the stock service fails, a page still shows the price
      row: {service: stock service, other: price}
      when: [the stock service fails for up to 20 seconds, a customer opens the page of the product]
    id.219/1.2:
      name: While the price service fails, a page still shows the stock
      row: {service: price service, other: stock}
      when: [the price service fails for up to 20 seconds, a customer opens the page of the product]
    id.220:
      name: A page with neither stock nor price is refused
      when: [the stock service fails for up to 20 seconds, the price service fails for up to 20 seconds, a customer opens the page of the product]

- feature: Product pages
  rule: Up to 100 products can be checked at once
  scenarios:
    id.221:
      name: Each of eight products is shown with its own stock and price
      when: [a customer checks 8 products at once]
    id.222:
      name: An unknown product among them is said to be unknown, and spoils no other
      when: [a customer checks 8 products and an unknown one at once]
    id.223:
      name: A hundred products need no more calls than one
      when: [a customer checks 100 products at once]
    id.224/1.1:
      name: A list of 0 products is refused
      row: {number: '0'}
      when: [a customer checks 0 products at once]
    id.224/1.2:
      name: A list of 101 products is refused
      row: {number: '101'}
      when: [a customer checks 101 products at once]
    id.225:
      name: While the price service fails, the stock of each product is still shown
      when: [the price service fails for up to 20 seconds, a customer checks 8 products at once]

- feature: Stock reports
  rule: A report is finished within a minute, once and with the right figures
  scenarios:
    id.226:
      name: A report has the right figures
      when: [the manager orders a stock report]
    id.227/1.1:
      name: A report with an end before its start is refused
      row: {mistake: an end before its start}
      when: [the manager orders a stock report with an end before its start]
    id.227/1.2:
      name: A report with an unknown kind of figures is refused
      row: {mistake: an unknown kind of figures}
      when: [the manager orders a stock report with an unknown kind of figures]
    id.228:
      name: A report is finished once, even when its worker is killed
      when: [an instance of the report worker is killed without warning]

- feature: Stock reports
  rule: A report that cannot be made is marked as failed, with the reason
  scenarios:
    id.229:
      name: Without the stock service a report fails, and the next one succeeds
      when: [the stock service fails for up to 30 seconds, the manager orders a stock report, the manager orders a stock report after the failure has ended]

- feature: Broken services are left alone
  rule: After five failures a service is left alone, and pages are fast without it
  scenarios:
    id.230:
      name: After five failures in a row the price service gets no more calls
      when: [the price service fails for up to 20 seconds, 5 customers open the page of the product at each instance of the gateway, 20 customers open the page of the product one after the other]
    id.231:
      name: A repaired service is soon used again, without a restart
      when: [the price service fails for 10 seconds]

- feature: Broken services are left alone
  rule: Only a failure of the service itself counts
  scenarios:
    id.232:
      name: Unknown products and refused orders do not count as failures of a service
      when: [20 customers open the page of an unknown product one after the other, '20 customers buy one piece more than is in stock, one after the other', a customer opens the page of the product]
    id.233:
      name: The price service is still used while the stock service fails
      when: [the stock service fails for up to 20 seconds, 20 customers open the page of the product one after the other]

- feature: Crashes and releases
  rule: A lost instance costs customers a few seconds at most, and no order
  scenarios:
    id.234/1.1:
      name: Customers can buy again soon after an instance of the gateway is killed
      row: {service: gateway}
      when: [an instance of the gateway is killed without warning]
    id.234/1.2:
      name: Customers can buy again soon after an instance of the stock service is killed
      row: {service: stock service}
      when: [an instance of the stock service is killed without warning]

- feature: Crashes and releases
  rule: Customers do not notice a release, and a broken version never takes over
  scenarios:
    id.235:
      name: A new version is released while customers look at goods
      when: [a new version is released]
    id.236:
      name: A version that cannot be downloaded never replaces one that works
      when: [a version with a program that cannot be downloaded is released, the release is withdrawn]

- feature: Failing and slow services
  rule: A failure is told clearly, and never looks like a success
  scenarios:
    id.237/1.1:
      name: An order is refused clearly when the price service fails
      row: {trouble: fails}
      when: [the price service fails for up to 20 seconds, a customer buys 2 pieces]
    id.237/1.2:
      name: An order is refused clearly when the price service breaks off its answer
      row: {trouble: breaks off its answer}
      when: [the price service breaks off its answer for up to 20 seconds, a customer buys 2 pieces]
    id.237/1.3:
      name: An order is refused clearly when the price service closes the connection
      row: {trouble: closes the connection}
      when: [the price service closes the connection for up to 20 seconds, a customer buys 2 pieces]
    id.237/1.4:
      name: An order is refused clearly when the price service cannot be reached
      row: {trouble: cannot be reached}
      when: [the price service cannot be reached for up to 20 seconds, a customer buys 2 pieces]
    id.237/1.5:
      name: An order is refused clearly when the price service hangs
      row: {trouble: hangs}
      when: [the price service hangs for up to 20 seconds, a customer buys 2 pieces]

- feature: Failing and slow services
  rule: A hanging service holds nobody up for long
  scenarios:
    id.238/1.1:
      name: While the stock service hangs, a page takes at most 2 seconds and an order at most 5 seconds
      row: {service: stock service, other: price}
      when: [the stock service hangs for 15 seconds, 30 customers open the page of the product at the same moment, a customer buys 2 pieces]
    id.238/1.2:
      name: While the price service hangs, a page takes at most 2 seconds and an order at most 5 seconds
      row: {service: price service, other: stock}
      when: [the price service hangs for 15 seconds, 30 customers open the page of the product at the same moment, a customer buys 2 pieces]
    id.239:
      name: A network delay of half a second makes pages half a second slower and breaks nothing
      when: [the stock service answers 500 milliseconds late for 15 seconds]

- feature: Failing and slow services
  rule: A failed call is repeated once, and never more often
  scenarios:
    id.240/1.1:
      name: Nobody notices that one call fails on the way
      row: {failed: fails on the way}
      when: [the next call to the price service fails on the way, a customer opens the page of the product]
    id.240/1.2:
      name: Nobody notices that one call is refused
      row: {failed: is refused}
      when: [the next call to the price service is refused, a customer opens the page of the product]
    id.240/1.3:
      name: Nobody notices that one call is cut off
      row: {failed: is cut off}
      when: [the next call to the price service is cut off, a customer opens the page of the product]
    id.241:
      name: Nobody notices a service that fails and works by turns
      when: [the price service fails every other call for up to 20 seconds, 20 customers open the page of the product one after the other]
    id.242:
      name: A service that fails all the time is called only twice for one page
      when: [the price service cannot be reached for up to 20 seconds, a customer opens the page of the product]

- feature: The store goes on without one of its services
  rule: Without the stock or the price service the store shows what it still knows
  scenarios:
    id.243/1.1:
      name: Customers still see pages without the stock service, and can order again when it is back
      row: {service: stock service, other: price}
      when: [every instance of the stock service is stopped for 15 seconds, a customer opens the page of the product]
    id.243/1.2:
      name: Customers still see pages without the price service, and can order again when it is back
      row: {service: price service, other: stock}
      when: [every instance of the price service is stopped for 15 seconds, a customer opens the page of the product]

- feature: The store goes on without one of its services
  rule: Pages are complete again when a stopped service is back
  scenarios:
    id.244:
      name: Pages show the price while the stock service is stopped, and the stock when it is back
      when: [every instance of the stock service is stopped for 15 seconds, a customer opens the page of the product]

- feature: The store goes on without one of its services
  rule: No confirmed order is lost with the database, and the store recovers by itself
  scenarios:
    id.245:
      name: Customers can buy again soon after the database crashes
      when: [the database crashes]
    id.246:
      name: Services that cannot work without the database get no more requests
      when: [every instance of the database is stopped for 20 seconds]

- feature: Rush hour
  rule: A hundred customers at once are served fast
  scenarios:
    id.247:
      name: Almost all pages take less than half a second when a hundred customers come
      when: [the number of customers grows to 100]

- feature: Data consistency
  rule: As long as the roll-out is switched on, both sides hold the same listings
  scenarios:
    id.248:
      name: What is published with the monolith is in the listings service, too
      when: [5 ordinary customers publish a listing one after the other]
    id.249:
      name: While the roll-out is switched off nothing leaves the monolith, and afterwards everything is copied
      when: ['40 people of every kind publish, open, search for, change and remove a listing one after the other', the roll-out is switched on at 0 %]
    id.250:
      name: Sellers who are moved, and moved back, can still change their listings
      when: [5 ordinary customers publish a listing one after the other, the roll-out is switched on at 100 %, 5 ordinary customers change a listing one after the other, the roll-out is switched on at 0 %, 5 ordinary customers change a listing one after the other]
    id.251/1.1:
      name: The monolith shows the pictures of a listing in the order in which they are stored
      row: {people: ordinary customers, side: monolith}
      when: [15 ordinary customers open a listing with pictures one after the other]
    id.251/1.2:
      name: The listings service shows the pictures of a listing in the order in which they are stored
      row: {people: invited customers, side: listings service}
      when: [15 invited customers open a listing with pictures one after the other]
    id.252:
      name: No picture and no attribute is there without its listing

- feature: Data consistency
  rule: Changes made during an outage are copied afterwards, each exactly once
  scenarios:
    id.253/1.1:
      name: Nothing that is changed while the copier is away is lost
      row: {part: copier}
      when: [every instance of the copier is stopped for up to 60 seconds, 'meanwhile 5 ordinary customers publish, open, search for, change and remove a listing one after the other', meanwhile 5 ordinary customers publish a listing one after the other]
    id.253/1.2:
      name: Nothing that is changed while the listings database is away is lost
      row: {part: listings database}
      when: [every instance of the listings database is stopped for up to 60 seconds, 'meanwhile 5 ordinary customers publish, open, search for, change and remove a listing one after the other', meanwhile 5 ordinary customers publish a listing one after the other]

- feature: Gradual roll-out
  rule: Nobody is moved before the operator wants it
  scenarios:
    id.254/1.1:
      name: At a roll-out of 0 %, invited customers are served by the listings service
      row: {number: '3', people: invited customers, side: listings service}
      when: ['3 invited customers publish, open, search for, change and remove a listing one after the other']
    id.254/1.2:
      name: At a roll-out of 0 %, members of staff are served by the listings service
      row: {number: '3', people: members of staff, side: listings service}
      when: ['3 members of staff publish, open, search for, change and remove a listing one after the other']
    id.254/2.1:
      name: At a roll-out of 0 %, customers with similar numbers are served by the monolith
      row: {number: '3', people: customers with similar numbers, side: monolith}
      when: ['3 customers with similar numbers publish, open, search for, change and remove a listing one after the other']
    id.254/3.1:
      name: At a roll-out of 0 %, ordinary customers are served by the monolith
      row: {number: '100', people: ordinary customers, side: monolith}
      when: ['100 ordinary customers publish, open, search for, change and remove a listing one after the other']
    id.255:
      name: At a roll-out of 0 %, visitors who are not signed in are served by the monolith
      when: [50 visitors open and search for a listing one after the other]
    id.256:
      name: A roll-out that is switched off moves nobody, not even invited customers and staff
      when: ['60 people of every kind use the marketplace after each of these roll-out changes:']
    id.257:
      name: A mistyped share moves nobody
      when: ['100 ordinary customers use the marketplace after each of these roll-out changes:']

- feature: Gradual roll-out
  rule: Each step moves the announced share of customers, and they stay where they are
  scenarios:
    id.258:
      name: The share of moved customers grows from nobody to everybody
      when: ['1000 ordinary customers use the marketplace after each of these roll-out changes:']

- feature: Gradual roll-out
  rule: Counters and logs say who answered, and why
  scenarios:
    id.259:
      name: People of every kind are counted and logged as they were served
      when: [the next four calls to the listings service fail, people of every kind open listings]

- feature: Marketplace readiness
  rule: The operator soon knows whether the marketplace is ready
  scenarios:
    id.260:
      name: Nine quick checks take at most ten seconds
      when: [the readiness of the marketplace is looked up]
    id.261:
      name: The marketplace runs with the roll-out that the operator chose
    id.262:
      name: Both databases have every table that the marketplace needs

- feature: Marketplace readiness
  rule: The listings service can be reached, and really answers
  scenarios:
    id.263:
      name: The listings service says truthfully that it is ready
      when: [the health of the listings service is looked up]
    id.264:
      name: Each internal address of the marketplace leads to instances that work
    id.265:
      name: The listings service answers a first request at its own address
      when: [a direct caller asks for the listings of a seller]
    id.266:
      name: The monolith passes a customer's request on to the listings service
      when: [an invited customer opens a listing]
    id.267:
      name: The search index finds a listing that is for sale
      when: [a direct caller searches for a listing]

- feature: Publishing and finding listings
  rule: Everybody gets the listing that was asked for
  scenarios:
    id.268:
      name: The listings service carries out every operation
      when: ['a direct caller publishes, opens, searches for, changes and removes a listing', a direct caller asks for the listings of a seller]
    id.269/1.1:
      name: When an ordinary customer asks for an unknown listing, the answer is that it does not exist
      row: {somebody: an ordinary customer}
      when: [an ordinary customer opens an unknown listing]
    id.269/1.2:
      name: When an invited customer asks for an unknown listing, the answer is that it does not exist
      row: {somebody: an invited customer}
      when: [an invited customer opens an unknown listing]
    id.269/1.3:
      name: When a direct caller asks for an unknown listing, the answer is that it does not exist
      row: {somebody: a direct caller}
      when: [a direct caller opens an unknown listing]
    id.270:
      name: Fifty readers at the same moment each get their own listing
      when: [50 direct callers open five listings at the same moment]
    id.271:
      name: Both sides find the same listings by word, category and price
      when: [a seller publishes listings in several categories and at several prices]
    id.272:
      name: Search finds every listing that is for sale, and none that was removed
      when: [3 invited customers remove a listing one after the other, 20 direct callers search for a listing one after the other]

- feature: Publishing and finding listings
  rule: A new, changed or removed listing looks the same everywhere within five seconds
  scenarios:
    id.273/1.1:
      name: A listing that an invited customer publishes is the same everywhere
      row: {somebody: an invited customer, does: publishes}
      when: [an invited customer publishes a listing]
    id.273/2.1:
      name: A listing that an ordinary customer publishes is the same everywhere
      row: {somebody: an ordinary customer, does: publishes}
      when: [an ordinary customer publishes a listing]
    id.273/2.2:
      name: A listing that an ordinary customer changes is the same everywhere
      row: {somebody: an ordinary customer, does: changes}
      when: [an ordinary customer changes a listing]
    id.273/2.3:
      name: A listing that an ordinary customer removes is the same everywhere
      row: {somebody: an ordinary customer, does: removes}
      when: [an ordinary customer removes a listing]
    id.273/2.4:
      name: A listing that an invited customer changes is the same everywhere
      row: {somebody: an invited customer, does: changes}
      when: [an invited customer changes a listing]
    id.273/2.5:
      name: A listing that an invited customer removes is the same everywhere
      row: {somebody: an invited customer, does: removes}
      when: [an invited customer removes a listing]
    id.273/3.1:
      name: A listing that a direct caller publishes is the same everywhere
      row: {somebody: a direct caller, does: publishes}
      when: [a direct caller publishes a listing]
    id.273/3.2:
      name: A listing that a direct caller changes is the same everywhere
      row: {somebody: a direct caller, does: changes}
      when: [a direct caller changes a listing]
    id.273/3.3:
      name: A listing that a direct caller removes is the same everywhere
      row: {somebody: a direct caller, does: removes}
      when: [a direct caller removes a listing]
    id.274:
      name: A listing with a mistake is refused on both sides, and nothing of it is stored
      when: ['a seller publishes one listing for each of these mistakes:']

- feature: Sign-in and ownership
  rule: Customers change only their own listings
  scenarios:
    id.275:
      name: The listings service knows which customer is signed in
      when: [an invited customer publishes a listing]
    id.276:
      name: Nobody can change a listing with the sign-in of another customer
      when: [a stranger tries to change the listing of a seller with the sign-in of another customer]

- feature: Sign-in and ownership
  rule: Without a genuine sign-in nothing can be changed
  scenarios:
    id.277/1.1:
      name: Nobody can change a listing with no sign-in
      row: {something: no sign-in}
      when: [a stranger tries to change the listing of a seller with no sign-in]
    id.277/2.1:
      name: Nobody can change a listing with a forged sign-in
      row: {something: a forged sign-in}
      when: [a stranger tries to change the listing of a seller with a forged sign-in]
    id.277/2.2:
      name: Nobody can change a listing with a sign-in without a signature
      row: {something: a sign-in without a signature}
      when: [a stranger tries to change the listing of a seller with a sign-in without a signature]
    id.277/2.3:
      name: Nobody can change a listing with an altered sign-in
      row: {something: an altered sign-in}
      when: [a stranger tries to change the listing of a seller with an altered sign-in]
    id.277/2.4:
      name: Nobody can change a listing with an expired sign-in
      row: {something: an expired sign-in}
      when: [a stranger tries to change the listing of a seller with an expired sign-in]
    id.277/2.5:
      name: Nobody can change a listing with a sign-in of another issuer
      row: {something: a sign-in of another issuer}
      when: [a stranger tries to change the listing of a seller with a sign-in of another issuer]

- feature: A failing listings service is left alone
  rule: Only five failures in a row stop the calls
  scenarios:
    id.278:
      name: Five failures stop the calls, and two successful trials bring them back
      when: [the next five calls to the listings service fail, 25 invited customers open a listing one after the other, an invited customer opens listings until the circuit breaker is closed]
    id.279:
      name: Four failures, a success and four failures do not stop the calls
      when: [the next four calls to the listings service fail, 5 invited customers open a listing one after the other, the next four calls to the listings service fail, 10 invited customers open a listing one after the other]
    id.280/1.1:
      name: It is no failure when customers open an unknown listing
      row: {do: open an unknown listing, reason: there is no such listing}
      when: [20 invited customers open an unknown listing one after the other]
    id.280/1.2:
      name: It is no failure when customers publish a listing without a price
      row: {do: publish a listing without a price, reason: it contains a mistake}
      when: [20 invited customers publish a listing without a price one after the other]
    id.280/1.3:
      name: It is no failure when customers change a listing of somebody else
      row: {do: change a listing of somebody else, reason: only the seller may change it}
      when: [20 invited customers change a listing of somebody else one after the other]

- feature: A failing listings service is left alone
  rule: When the listings service works again its customers are back without anybody's help
  scenarios:
    id.281:
      name: A failing listings service is tried again every 30 seconds
      when: [the listings service fails for 40 seconds]

- feature: Crashes, lost databases and releases of the marketplace
  rule: Monolith and listings service recover by themselves
  scenarios:
    id.282/1.1:
      name: The marketplace is back soon after an instance of the monolith is killed without warning
      row: {failure: an instance of the monolith is killed without warning, time: 30 seconds}
      when: [an instance of the monolith is killed without warning]
    id.282/1.2:
      name: The marketplace is back soon after every instance of the monolith stops answering for up to 120 seconds
      row: {failure: every instance of the monolith stops answering for up to 120 seconds, time: 45 seconds}
      when: [every instance of the monolith stops answering for up to 120 seconds]
    id.283/1.1:
      name: No reader notices that an instance of the listings service is killed without warning
      row: {failure: an instance of the listings service is killed without warning, time: 30 seconds}
      when: [an instance of the listings service is killed without warning]
    id.283/1.2:
      name: No reader notices that every instance of the listings service stops answering for up to 120 seconds
      row: {failure: every instance of the listings service stops answering for up to 120 seconds, time: 45 seconds}
      when: [every instance of the listings service stops answering for up to 120 seconds]
    id.284:
      name: A listings service that only stalls for a moment is not restarted
      when: [every instance of the listings service stops answering for 5 seconds]

- feature: Crashes, lost databases and releases of the marketplace
  rule: No confirmed listing is lost with a database
  scenarios:
    id.285/1.1:
      name: The monolith recovers when the monolith database is back
      row: {database: monolith database, part: monolith}
      when: [every instance of the monolith database is stopped for 15 seconds]
    id.285/1.2:
      name: The listings service recovers when the listings database is back
      row: {database: listings database, part: listings service}
      when: [every instance of the listings database is stopped for 15 seconds]

- feature: Crashes, lost databases and releases of the marketplace
  rule: Customers do not notice a release
  scenarios:
    id.286:
      name: New versions of both programs are released while customers use the marketplace
      when: [a new version of the listings service is released, a new version of the monolith is released]

- feature: Failure of the listings service
  rule: The monolith answers for a listings service that cannot
  scenarios:
    id.287:
      name: Nobody is turned away while the listings service is down, and it is used again when it is back
      when: [every instance of the listings service is stopped for 30 seconds]
    id.288:
      name: While the listings service hangs, its customers lose less than a second, and all others nothing
      when: [the listings service hangs for 30 seconds]
    id.289:
      name: A slow answer of the listings service is still used
      when: [the listings service answers 350 milliseconds late for up to 20 seconds, an invited customer opens a listing]
    id.290:
      name: An outage never looks like a missing listing or an empty search
      when: [every instance of the listings database is stopped for up to 60 seconds, meanwhile 5 invited customers open and search for a listing one after the other, an invited customer opens an unknown listing]
    id.291:
      name: While both databases are away customers are told to try again
      when: [every instance of the listings database is stopped for up to 60 seconds, every instance of the monolith database is stopped for up to 60 seconds, an invited customer opens an unknown listing]

- feature: Failure of the listings service
  rule: Reading is tried up to three times, and publishing never creates a second listing
  scenarios:
    id.292:
      name: A read that fails is tried three times, and all that within half a second
      when: [the next two calls to the listings service fail on the way, an invited customer opens a listing, the listings service cannot be reached for up to 20 seconds, an invited customer opens a listing]
    id.293:
      name: Changing, removing and publishing are never repeated
      when: [an invited customer changes a listing, the listings service cannot be reached for up to 20 seconds, 'an invited customer changes, removes and publishes a listing']
    id.294:
      name: A seller who was not told whether a listing was published tries again, and it is there once
      when: [the next answer of the listings service is lost, an invited customer publishes a listing, the same person tries again]

- feature: Speed and endurance
  rule: Both sides are fast and reliable, and stay so
  scenarios:
    id.295/1.1:
      name: For 90 seconds under load almost everybody has a quick answer, and no memory is lost
      row: {time: 90 seconds}
      when: [customers are using both sides of the marketplace for 90 seconds]
    id.295/2.1:
      name: For 10 minutes under load almost everybody has a quick answer, and no memory is lost
      row: {time: 10 minutes}
      when: [customers are using both sides of the marketplace for 10 minutes]

- feature: Monitoring and logs of the cloud
  rule: The figures show what has really happened
  scenarios:
    id.296:
      name: Requests, workloads and repairs are counted exactly
      when: [a customer sends a different order with the same id, the web server is killed on its server]

- feature: Monitoring and logs of the cloud
  rule: Support can follow every order through the logs
  scenarios:
    id.297:
      name: Accepted, refused and repaired orders are found under their numbers
      when: ['a customer has one order accepted, one refused and one repaired']
    id.298:
      name: The gateway replaces a request number that nobody can use
      when: [a customer asks for the workloads with an invalid request number]

- feature: Monitoring and logs of the cloud
  rule: No secret is in a log or in an answer
  scenarios:
    id.299:
      name: The keys of the platform and of its customers stay secret while they are used
      when: ['a customer orders a workload with a secret and signs in, while strangers send forged requests']

- feature: Readiness of the cloud
  rule: Every part is there and really answers
  scenarios:
    id.300:
      name: Every part of the cloud answers a real question
      when: [the answers of all parts are looked up]
    id.301:
      name: Every part of the cloud has run since it was installed

- feature: Readiness of the cloud
  rule: A part that cannot work says what is missing
  scenarios:
    id.302:
      name: A scheduler that starts without the database is not ready
      when: [every instance of the database is stopped for up to 50 seconds, one scheduler is replaced]
    id.303:
      name: An agent without its engine is not ready
      when: [the engine of this server freezes for up to 40 seconds]

- feature: Readiness of the cloud
  rule: The platform knows its servers as they are
  scenarios:
    id.304:
      name: Each server is listed with its real size and labels
      when: [the servers are looked up]
    id.305:
      name: A server that does not say what it is cannot register
      when: ['a server registers once for each of these mistakes:']
    id.306:
      name: A heartbeat does not make a server known
      when: [a caller sends the heartbeat of a server that has never registered]

- feature: Finding the schedulers
  rule: Service discovery names the schedulers that work
  scenarios:
    id.307:
      name: The gateways use exactly the schedulers that are announced
      when: [a customer orders a web server]
    id.308/1.1:
      name: The list is right again soon after the leading scheduler is shut down
      row: {something happens: the leading scheduler is shut down, limit: 3 seconds}
      when: [the leading scheduler is shut down]
    id.308/1.2:
      name: The list is right again soon after the entry of a scheduler is deleted from the database
      row: {something happens: the entry of a scheduler is deleted from the database, limit: 8 seconds}
      when: [the entry of a scheduler is deleted from the database]

- feature: Finding the schedulers
  rule: Customers can order while schedulers come and go
  scenarios:
    id.309:
      name: No order fails when a scheduler crashes
      when: [the leading scheduler crashes]
    id.310:
      name: Customers go on ordering while all schedulers are replaced
      when: ['every scheduler is replaced, one after the other']

- feature: Finding the schedulers
  rule: Only one scheduler repairs at a time
  scenarios:
    id.311:
      name: All schedulers and the database agree who leads
    id.312:
      name: A leader that wakes up again does not repair what its successor has repaired
      when: [the leading scheduler freezes for up to 10 seconds, the web server is stopped on its server]

- feature: Finding the schedulers
  rule: Without service discovery the gateway uses the configured address
  scenarios:
    id.313:
      name: Customers go on ordering at new schedulers while the DNS server is away
      when: [the DNS server is stopped, 'every scheduler is replaced, one after the other', the DNS server is as before]
    id.314:
      name: Customers go on ordering while the DNS server answers and knows nothing
      when: [the DNS server forgets every name, the DNS server is as before]
    id.315:
      name: A gateway that knows no scheduler at all says so and stays up
      when: [the gateway loses its configured address, every instance of the DNS server is stopped for 8 seconds]

- feature: Trusted connections
  rule: Only a certificate of the platform opens the gateway
  scenarios:
    id.316/1.1:
      name: The gateway does not answer somebody with no certificate
      row: {credentials: no certificate}
      when: [a stranger orders at the gateway with no certificate]
    id.316/1.2:
      name: The gateway does not answer somebody with a self-signed certificate
      row: {credentials: a self-signed certificate}
      when: [a stranger orders at the gateway with a self-signed certificate]
    id.316/1.3:
      name: The gateway does not answer somebody with a certificate of another authority
      row: {credentials: a certificate of another authority}
      when: [a stranger orders at the gateway with a certificate of another authority]
    id.316/1.4:
      name: The gateway does not answer somebody with an expired certificate
      row: {credentials: an expired certificate}
      when: [a stranger orders at the gateway with an expired certificate]
    id.316/1.5:
      name: The gateway does not answer somebody with a certificate for servers only
      row: {credentials: a certificate for servers only}
      when: [a stranger orders at the gateway with a certificate for servers only]
    id.316/1.6:
      name: The gateway does not answer somebody with no encryption
      row: {credentials: no encryption}
      when: [a stranger orders at the gateway with no encryption]

- feature: Trusted connections
  rule: A false gateway or scheduler is recognised
  scenarios:
    id.317:
      name: Gateways and schedulers can prove their own names, and no other
      when: [the certificates of gateways and schedulers are looked up]
    id.318/1.1:
      name: No order reaches a false scheduler with a certificate of another authority
      row: {certificate: a certificate of another authority}
      when: [a false scheduler with a certificate of another authority is announced, 'a customer sends one order ten times, one after the other']
    id.318/1.2:
      name: No order reaches a false scheduler with a certificate for another name
      row: {certificate: a certificate for another name}
      when: [a false scheduler with a certificate for another name is announced, 'a customer sends one order ten times, one after the other']

- feature: Trusted connections
  rule: Customers cannot go past the gateway
  scenarios:
    id.319/1.1:
      name: A scheduler takes no order of somebody with no certificate
      row: {credentials: no certificate, reason: the certificate is not valid}
      when: [a stranger orders directly at a scheduler with no certificate]
    id.319/1.2:
      name: A scheduler takes no order of somebody with a certificate of another authority
      row: {credentials: a certificate of another authority, reason: the certificate is not valid}
      when: [a stranger orders directly at a scheduler with a certificate of another authority]
    id.319/1.3:
      name: A scheduler takes no order of somebody with an expired certificate
      row: {credentials: an expired certificate, reason: the certificate is not valid}
      when: [a stranger orders directly at a scheduler with an expired certificate]
    id.319/1.4:
      name: A scheduler takes no order of somebody with the certificate of a customer
      row: {credentials: the certificate of a customer, reason: only the gateway may call}
      when: [a stranger orders directly at a scheduler with the certificate of a customer]
    id.320:
      name: The port for agents takes no orders
      when: [a stranger orders at the open port of a scheduler with no encryption]
    id.321:
      name: A customer cannot order as somebody else
      when: [a customer orders under a false name]

- feature: Trusted connections
  rule: Schedulers and agents believe only what is signed
  scenarios:
    id.322/1.1:
      name: Nobody can forge a command to an agent
      row: {message: command, addressee: an agent}
      when: ['a caller sends one command to an agent for each of these mistakes:']
    id.322/1.2:
      name: Nobody can forge a registration to a scheduler
      row: {message: registration, addressee: a scheduler}
      when: ['a caller sends one registration to a scheduler for each of these mistakes:']
    id.322/1.3:
      name: Nobody can forge a heartbeat to a scheduler
      row: {message: heartbeat, addressee: a scheduler}
      when: ['a caller sends one heartbeat to a scheduler for each of these mistakes:']
    id.323/1.1:
      name: A server cannot send the registration of another one
      row: {message: registration}
      when: ['a caller sends one registration to a scheduler for each of these mistakes:']
    id.323/1.2:
      name: A server cannot send the heartbeat of another one
      row: {message: heartbeat}
      when: ['a caller sends one heartbeat to a scheduler for each of these mistakes:']
    id.324:
      name: The scheduler signs every command that it sends
      when: [a customer orders a workload for a test server that records its commands]

- feature: Trusted connections
  rule: A signed command works once, and only for a moment
  scenarios:
    id.325/1.1:
      name: An agent does not obey a command that was obeyed before
      row: {command: a command that was obeyed before}
      when: [a caller sends a command that was obeyed before]
    id.325/1.2:
      name: An agent does not obey a command that was signed more than 10 seconds ago
      row: {command: a command that was signed more than 10 seconds ago}
      when: [a caller sends a command that was signed more than 10 seconds ago]
    id.325/1.3:
      name: An agent does not obey a command that was signed more than 10 seconds ahead
      row: {command: a command that was signed more than 10 seconds ahead}
      when: [a caller sends a command that was signed more than 10 seconds ahead]
    id.326:
      name: An agent that has restarted does not obey what it may have forgotten
      when: [the agent of this server crashes, a caller sends a command that was signed before the restart]

- feature: Room on the servers
  rule: A workload runs only on a server that offers what it needs
  scenarios:
    id.327/1.1:
      name: A workload for a label that only one server has is placed there
      row: {need: a label that only one server has}
      when: [a customer orders a workload for a label that only one server has]
    id.327/1.2:
      name: A workload for a port that is free on only one server is placed there
      row: {need: a port that is free on only one server}
      when: [a customer orders a workload for a port that is free on only one server]
    id.328:
      name: What no server offers is refused with the reason for each
      when: [a customer orders a workload for a label that no server has]

- feature: Room on the servers
  rule: No server takes more than it has room for
  scenarios:
    id.329:
      name: Of many large orders at once only those are accepted that fit
      when: ['a customer sends 20 large orders at once to all schedulers, and each server has room for four', a customer orders a web server]

- feature: Room on the servers
  rule: Every server gets its share of the workloads
  scenarios:
    id.330:
      name: Equal workloads are spread over all servers, and counted
      when: [customers order 30 web servers one after the other]
    id.331:
      name: A server that joins while customers order gets new workloads
      when: [a new server joins]

- feature: Signing in with GitHub
  rule: People who sign in see their own repositories
  scenarios:
    id.332:
      name: A person signs in and sees the repositories that GitHub has
      when: [a person signs in with GitHub]

- feature: Signing in with GitHub
  rule: Forged, expired and reused sign-ins are refused
  scenarios:
    id.333:
      name: Nobody finishes a sign-in that was not begun, or is over
      when: ['a person tries to finish the sign-in once for each of these mistakes:']
    id.334/1.1:
      name: The list of repositories stays closed to somebody with no sign-in
      row: {credentials: no sign-in}
      when: [a stranger asks for the repositories with no sign-in]
    id.334/1.2:
      name: The list of repositories stays closed to somebody with an altered sign-in
      row: {credentials: an altered sign-in}
      when: [a stranger asks for the repositories with an altered sign-in]
    id.334/1.3:
      name: The list of repositories stays closed to somebody with an expired sign-in
      row: {credentials: an expired sign-in}
      when: [a stranger asks for the repositories with an expired sign-in]
    id.334/1.4:
      name: The list of repositories stays closed to somebody with a forged sign-in
      row: {credentials: a forged sign-in}
      when: [a stranger asks for the repositories with a forged sign-in]
    id.334/1.5:
      name: The list of repositories stays closed to somebody with a sign-in without a signature
      row: {credentials: a sign-in without a signature}
      when: [a stranger asks for the repositories with a sign-in without a signature]
    id.334/1.6:
      name: The list of repositories stays closed to somebody with a sign-in of another issuer
      row: {credentials: a sign-in of another issuer}
      when: [a stranger asks for the repositories with a sign-in of another issuer]

- feature: Ordering workloads
  rule: An order becomes exactly the workload that was ordered
  scenarios:
    id.335:
      name: A web server serves its page within ten seconds
      when: [a customer orders a web server]
    id.336:
      name: A workload gets every setting of its order, and no other
      when: [a customer orders a web server with settings of every kind]
    id.337:
      name: A job that takes more memory than was ordered is ended alone
      when: [a customer orders a job that takes more memory than was ordered]
    id.338/1.1:
      name: A customer can run the services of a compose file
      row: {something: the services of a compose file}
      when: [a customer orders the services of a compose file]
    id.338/1.2:
      name: A customer can run the main branch of a repository
      row: {something: the main branch of a repository}
      when: [a customer orders the main branch of a repository]
    id.338/1.3:
      name: A customer can run another branch of a repository
      row: {something: another branch of a repository}
      when: [a customer orders another branch of a repository]
    id.339:
      name: Services are not shown as running while one of them cannot start
      when: [a customer orders two services of which one cannot start]

- feature: Ordering workloads
  rule: A workload is started once, however often it is ordered
  scenarios:
    id.340:
      name: The same order at all schedulers at once starts one workload
      when: ['a customer sends one order ten times at once to all schedulers, and again later']
    id.341:
      name: Another order under the same id does not replace the first
      when: [a customer sends a different order with the same id]

- feature: Ordering workloads
  rule: Customers decide when a workload runs, and when it goes
  scenarios:
    id.342:
      name: A stopped workload serves on the same port when it is started again
      when: [the customer stops the web server, the customer starts the web server]
    id.343:
      name: The port and the room of a removed workload can be ordered again
      when: [the customer removes the web server, a customer orders the same port and the same share of the server again]
    id.344:
      name: A removed workload is as unknown as one that never was
      when: [the customer removes the web server, 'a customer tries to see, start and remove workloads that are not there']

- feature: Refused orders
  rule: A faulty order changes nothing and disturbs nobody
  scenarios:
    id.345:
      name: Each mistake in an order is refused with the field that has it
      when: ['a customer sends one order for each of these mistakes:']
    id.346:
      name: A stream of faulty orders does not slow down good ones
      when: [one customer sends faulty orders for 15 seconds while another one sends good ones]

- feature: Refused orders
  rule: Text in an order is never a command to the platform
  scenarios:
    id.347:
      name: Commands that are hidden in an order are not executed on a server
      when: [a customer hides commands in every text of an order]

- feature: Status and output of workloads
  rule: The status is what has really happened on the server
  scenarios:
    id.348/1.1:
      name: Status and output tell the end of a job that ends well
      row: {job: a job that ends well, status: completed, other job: a job that ends with an error}
      when: [a customer orders a job that ends well, another customer orders a job that ends with an error]
    id.348/2.1:
      name: Status and output tell the end of a job that ends with an error
      row: {job: a job that ends with an error, status: failed, other job: a job that ends well}
      when: [a customer orders a job that ends with an error, another customer orders a job that ends well]
    id.348/2.2:
      name: Status and output tell the end of a job that prints 5 MB
      row: {job: a job that prints 5 MB, status: completed, other job: a job that ends well}
      when: [a customer orders a job that prints 5 MB, another customer orders a job that ends well]
    id.349:
      name: The status shows what somebody has done on the server
      when: [the web server is killed on its server]

- feature: Status and output of workloads
  rule: Nobody has to wait for a workload that takes long
  scenarios:
    id.350:
      name: Slow workloads are accepted at once, and their progress is shown
      when: ['customers order 20 web servers, jobs of a minute and repositories that take half a minute one after the other']

- feature: Outages and updates of the cloud
  rule: The workloads of a lost server move, and none runs twice afterwards
  scenarios:
    id.351:
      name: A silent server loses its workloads, gets no new ones, and keeps no duplicate
      when: [one of the servers is cut off from the schedulers, customers order 4 web servers one after the other, a customer orders a workload for this server]
    id.352:
      name: A short silence of a server moves nothing
      when: [one of the servers is cut off from the schedulers for 3 seconds]

- feature: Outages and updates of the cloud
  rule: In a network failure every customer has an answer in time
  scenarios:
    id.353/1.1:
      name: No order is lost or doubled while the leading scheduler freezes
      row: {something fails: the leading scheduler freezes, time: 10 seconds}
      when: [the leading scheduler freezes for 10 seconds]
    id.353/1.2:
      name: No order is lost or doubled while the way to this server is cut
      row: {something fails: the way to this server is cut, time: 20 seconds}
      when: [the way to this server is cut for 20 seconds]

- feature: Outages and updates of the cloud
  rule: Workloads and accepted orders outlive the database
  scenarios:
    id.354:
      name: Workloads go on while the database is away, and no order is lost
      when: [every instance of the database is stopped for 20 seconds, every scheduler is replaced at once]
    id.355:
      name: No accepted order is lost when the database is killed
      when: [an instance of the database is killed without warning]

- feature: Outages and updates of the cloud
  rule: Customers do not notice a new version
  scenarios:
    id.356:
      name: New versions of gateway and scheduler are released without one failed request
      when: [a new version of the gateway is released, a new version of the scheduler is released]

- feature: Self-healing workloads
  rule: A lost workload comes back as it was
  scenarios:
    id.357/1.1:
      name: A workload that was stopped on its server runs again
      row: {lost: stopped}
      when: [the web server is stopped on its server]
    id.357/2.1:
      name: A workload that was killed on its server runs again
      row: {lost: killed}
      when: [the web server is killed on its server]
    id.357/2.2:
      name: A workload that was deleted on its server runs again
      row: {lost: deleted}
      when: [the web server is deleted on its server]
    id.358:
      name: The files of a workload outlive its repair
      when: [the web server is deleted on its server]
    id.359:
      name: The statistics count each repair, and nothing else
      when: ['one workload is stopped, one killed and one deleted on its server']
    id.360/1.1:
      name: All workloads of a busy server run after the agent of this server crashes
      row: {something happens: the agent of this server crashes}
      when: [the agent of this server crashes]
    id.360/1.2:
      name: All workloads of a busy server run after the engine of this server crashes
      row: {something happens: the engine of this server crashes}
      when: [the engine of this server crashes]
    id.360/1.3:
      name: All workloads of a busy server run after this server is replaced
      row: {something happens: this server is replaced}
      when: [a server is replaced]

- feature: Self-healing workloads
  rule: What needs no repair is left alone
  scenarios:
    id.361:
      name: Only the lost workload is repaired
      when: [the web server is killed on its server]
    id.362:
      name: Neither a removal nor a new agent touches the neighbours
      when: [the customer removes the web server, the agent of this server crashes]

- feature: Self-healing workloads
  rule: What cannot run is given up, with the reason
  scenarios:
    id.363/1.1:
      name: The platform gives up on an image that does not exist
      row: {something: an image that does not exist, attempts: '3'}
      when: [a customer orders an image that does not exist, another customer orders a web server]
    id.363/1.2:
      name: The platform gives up on a branch that does not exist
      row: {something: a branch that does not exist, attempts: '6'}
      when: [a customer orders a branch that does not exist, another customer orders a web server]
    id.364:
      name: A program that always ends is tried again only when its customer asks
      when: [a customer orders a program that ends at once, the customer starts the failed workload]

- feature: Speed of the cloud under load
  rule: The platform keeps up with its orders
  scenarios:
    id.365:
      name: Twenty orders at the same moment are carried out
      when: [customers order 20 workloads of all kinds at the same moment]
    id.366:
      name: Almost all orders of a busy time are carried out
      when: [customers order 30 workloads of all kinds a minute for 2 minutes]
    id.367:
      name: Slow repositories do not hold up a web server
      when: [customers order 8 slow repositories at the same moment, a customer orders a web server]

- feature: Speed of the cloud under load
  rule: Every page of the gateway answers quickly
  scenarios:
    id.368:
      name: No request takes five seconds, and hardly any takes one
      when: [customers make 1000 requests to all pages of the gateway]

- feature: Speed of the cloud under load
  rule: What was needed for a workload is free again afterwards
  scenarios:
    id.369:
      name: The platform is as small and as quick after 200 workloads as before
      when: ['200 workloads are ordered, print something and are removed']

- feature: Logging in
  rule: Only the right password and a genuine session open anything
  scenarios:
    id.370:
      name: Every wrong log-in gets the same refusal
      when: ['a stranger tries to log in once for each of these mistakes:']
    id.371:
      name: Protected pages stay closed to every false session
      when: ['a stranger opens three protected pages with a false session, once for each of these mistakes:']

- feature: Logging in
  rule: Customers stay logged in for the promised time, and no longer
  scenarios:
    id.372:
      name: Access and session last as long as was announced
      when: ['the customer logs in twice, and asks once to be remembered']
    id.373:
      name: A renewal code works only once
      when: [the customer renews the session ten times with one code at the same moment]
    id.374:
      name: A false renewal code renews nothing
      when: ['a stranger sends a false renewal code once for each of these mistakes:']
    id.375/1.1:
      name: A session ends everywhere when the customer logs out
      row: {leaves: logs out}
      when: [the customer logs out]
    id.375/1.2:
      name: A session ends everywhere when the customer logs out with nothing but the renewal code
      row: {leaves: logs out with nothing but the renewal code}
      when: [the customer logs out with nothing but the renewal code]
    id.376:
      name: A session ends everywhere when its account is deleted
      when: [the operator deletes the account of the customer]

- feature: Logging in
  rule: Whoever guesses is slowed down, and other customers notice nothing
  scenarios:
    id.377/1.1:
      name: Whoever logs in too often from one address must come back later
      row: {tries: logs in}
      when: [a stranger logs in once more than the limit allows from one network address]
    id.377/1.2:
      name: Whoever signs up too often from one address must come back later
      row: {tries: signs up}
      when: [a stranger signs up once more than the limit allows from one network address]
    id.377/1.3:
      name: Whoever renews a session too often from one address must come back later
      row: {tries: renews a session}
      when: [a stranger renews a session once more than the limit allows from one network address]
    id.378:
      name: A forged sender address gives no further attempts
      when: ['a stranger logs in once more than the limit allows, with a forged network address each time']
    id.379:
      name: An account is locked for a while after five wrong passwords
      when: ['a stranger tries a wrong password from five network addresses, and then the right password']

- feature: Privacy and rights
  rule: Customers have what is theirs, and nothing else
  scenarios:
    id.380:
      name: A stranger can neither see nor change what belongs to a customer
      when: ['a stranger tries to see, change, join and delete everything of the customer']
    id.381/1.1:
      name: A visitor who asks for the administrator role when signing up stays an ordinary customer
      row: {claims: asks for the administrator role when signing up}
      when: ['a visitor asks for the administrator role when signing up, and tries what only administrators may do']
    id.381/1.2:
      name: A visitor who signs up and then asks for the administrator role stays an ordinary customer
      row: {claims: signs up and then asks for the administrator role}
      when: ['a visitor signs up and then asks for the administrator role, and tries what only administrators may do']

- feature: Privacy and rights
  rule: Internal functions answer only to the platform's own services
  scenarios:
    id.382:
      name: No internal function answers a stranger
      when: [a stranger calls every internal function without the credential of the services]
    id.383:
      name: A forged message of progress changes nothing
      when: [a stranger sends forged messages about the model]

- feature: Privacy and rights
  rule: No secret can be read afterwards
  scenarios:
    id.384:
      name: Passwords, access keys and access files are found nowhere
      when: ['the customer logs in, renews the session, and uses a new key while a cluster is added']

- feature: Customer accounts
  rule: Whoever signs up has one account, and can use it at once
  scenarios:
    id.385:
      name: A new customer can log in at once
      when: [a visitor signs up]
    id.386:
      name: An address cannot be used for a second account
      when: ['a visitor signs up with the same address, also in capitals']
    id.387:
      name: Ten sign-ups with one address make one account
      when: [a visitor sends the same sign-up ten times at the same moment]
    id.388:
      name: A sign-up with a mistake is refused, and the mistake is named
      when: ['a visitor signs up once for each of these mistakes:']

- feature: Customer accounts
  rule: A forgotten password is replaced with a mailed code
  scenarios:
    id.389:
      name: Nobody learns who has an account by asking for a code
      when: ['a stranger asks for codes for the customer, an unknown address and a deleted account']
    id.390:
      name: The new password works, and the old password and the old sessions do not
      when: [the customer replaces the password with a mailed code]
    id.391:
      name: A code works once, for a short time, and only for a good password
      when: ['a customer replaces the password once for each of these mistakes:']
    id.392:
      name: No account gets a sixth mail
      when: [the customer asks for six codes]

- feature: Deploying models
  rule: A model is shown as running when it really answers
  scenarios:
    id.393:
      name: A deployed model answers its first question within a minute
      when: [the operator deploys a model for eight users]
    id.394/1.1:
      name: The operator is told when the model is damaged, and the model beside it goes on
      row: {model: a damaged model, cause: the model is damaged}
      when: [the operator deploys a damaged model]
    id.394/1.2:
      name: The operator is told when the model keeps crashing, and the model beside it goes on
      row: {model: a model that crashes, cause: the model keeps crashing}
      when: [the operator deploys a model that crashes]
    id.394/1.3:
      name: The operator is told when the model does not get ready, and the model beside it goes on
      row: {model: a model that never gets ready, cause: the model does not get ready}
      when: [the operator deploys a model that never gets ready]
    id.394/1.4:
      name: The operator is told when the model only answers with errors, and the model beside it goes on
      row: {model: a model that only answers with errors, cause: the model only answers with errors}
      when: [the operator deploys a model that only answers with errors]
    id.395:
      name: A wrong name or setting is refused before any work starts
      when: ['the operator sends the form for a model once for each of these mistakes:']

- feature: Deploying models
  rule: Work that is cancelled stops, and leaves nothing behind
  scenarios:
    id.396/1.1:
      name: The operator adds a cluster, and cancels it at its first step
      row: {orders: adds a cluster, milestone: its first step}
      when: [the operator adds a cluster, the work has come as far as its first step, the operator cancels the work, the application gets a late message that the work has succeeded]
    id.396/1.2:
      name: The operator deploys a model, and cancels it at its first step
      row: {orders: deploys a model, milestone: its first step}
      when: [the operator deploys a model, the work has come as far as its first step, the operator cancels the work, the application gets a late message that the work has succeeded]
    id.396/1.3:
      name: The operator deploys a model that starts slowly, and cancels it at the start of the model
      row: {orders: deploys a model that starts slowly, milestone: the start of the model}
      when: [the operator deploys a model that starts slowly, the work has come as far as the start of the model, the operator cancels the work, the application gets a late message that the work has succeeded]
    id.397:
      name: Only whoever has ordered the work can cancel it, and only once
      when: [the operator deploys a model that starts slowly, a stranger cancels the work, the operator cancels the work, the operator cancels the work]
    id.398:
      name: Finished work cannot be cancelled
      when: [the operator cancels the work]

- feature: Deploying models
  rule: A model that is removed is gone, and what is in use stays
  scenarios:
    id.399:
      name: A removed model stops answering, and its past usage is still shown
      when: [the operator removes the model, the operator removes the model again]
    id.400:
      name: Nothing can be removed that a running model needs
      when: ['the operator tries to remove the model''s cluster, project and entry in the catalogue']

- feature: Deploying models
  rule: Progress only moves forward, and finished work never changes
  scenarios:
    id.401:
      name: Messages that come again or late change nothing
      when: [the operator deploys a model that starts slowly, the work has come as far as the start of the model, 'the application gets all earlier progress messages again, the newest first', 'the application gets all earlier progress messages again, and then a message that the work has failed']
    id.402:
      name: A step that does not belong to the form is refused
      when: ['the operator sends the form for a model once for each of these mistakes:']
    id.403:
      name: Nobody can go on with the form of somebody else
      when: [a stranger sends the next step of the customer's form]
    id.404:
      name: Everybody knows the same models after a removal, a success and a failure
      when: [the operator removes the model, the operator deploys a model, the operator deploys a model that only answers with errors]

- feature: Cloud models and clusters
  rule: A cloud model is in the catalogue when the platform says so
  scenarios:
    id.405:
      name: A cloud model is added exactly once
      when: [the operator adds a cloud model]
    id.406:
      name: A cloud model of unknown origin is not added
      when: [the operator adds a cloud model of unknown origin]

- feature: Cloud models and clusters
  rule: A cluster is added completely, or not at all
  scenarios:
    id.407:
      name: A new cluster is available within a minute, with its real size
      when: [the operator adds a cluster]
    id.408/1.1:
      name: The operator is told when the cluster cannot be reached
      row: {cluster: a cluster that cannot be reached, cause: the cluster cannot be reached}
      when: [the operator adds a cluster that cannot be reached]
    id.408/1.2:
      name: The operator is told when the cluster refuses the access file
      row: {cluster: a cluster with a wrong credential, cause: the cluster refuses the access file}
      when: [the operator adds a cluster with a wrong credential]
    id.408/1.3:
      name: The operator is told when a right is missing
      row: {cluster: a cluster that grants too few rights, cause: a right is missing}
      when: [the operator adds a cluster that grants too few rights]
    id.408/1.4:
      name: The operator is told when the cluster was added before
      row: {cluster: a cluster for the second time, cause: the cluster was added before}
      when: [the operator adds a cluster for the second time]
    id.409:
      name: A wrong access file is refused before any work starts
      when: ['the operator sends the form for a cluster once for each of these mistakes:']

- feature: Cloud models and clusters
  rule: The platform suggests only clusters that have room
  scenarios:
    id.410/1.1:
      name: The right clusters are suggested for as many users as the small cluster can serve
      row: {wish: as many users as the small cluster can serve}
      when: [the operator asks which clusters are fit for as many users as the small cluster can serve]
    id.410/1.2:
      name: The right clusters are suggested for one user more than the small cluster can serve
      row: {wish: one user more than the small cluster can serve}
      when: [the operator asks which clusters are fit for one user more than the small cluster can serve]
    id.410/1.3:
      name: The right clusters are suggested for a model that is too large
      row: {wish: a model that is too large}
      when: [the operator asks which clusters are fit for a model that is too large]
    id.410/1.4:
      name: The right clusters are suggested for a speed that no model reaches
      row: {wish: a speed that no model reaches}
      when: [the operator asks which clusters are fit for a speed that no model reaches]
    id.411:
      name: A cluster cannot be chosen for more users than it can still serve
      when: [the operator chooses the cluster for one user more than it has room for]

- feature: Questions and usage
  rule: A new customer gets answers from the right model
  scenarios:
    id.412:
      name: A new customer asks a model a question, and sees the usage
      when: [a visitor signs up, the operator deploys a model, the customer asks a question]
    id.413:
      name: Two models on two new clusters answer and count their own questions
      when: [the customer asks a question]

- feature: Questions and usage
  rule: Only a valid access key opens the models of a project
  scenarios:
    id.414:
      name: Nobody gets an answer before a model is deployed
      when: ['a caller tries every address of the gateway once for each of these mistakes:']
    id.415:
      name: A question without the right key neither reaches the model nor is recorded
      when: ['a caller tries every address of the gateway once for each of these mistakes:']
    id.416:
      name: A revoked key stops working within five seconds
      when: [the customer revokes an access key]
    id.417:
      name: An expired key stops working within five seconds
      when: [the customer lets an access key expire]

- feature: Questions and usage
  rule: Every question is answered or refused, and recorded as it was
  scenarios:
    id.418:
      name: A question that cannot be answered gets a clear error in time
      when: ['the customer asks one question for each of these mistakes:']
    id.419:
      name: The usage has exactly the customer's own questions, and its totals are right
      when: ['the customer asks twenty questions, and the model fails on some']

- feature: Crashes and releases of the platform for models
  rule: Work is finished although the service that does it crashes
  scenarios:
    id.420/1.1:
      name: The operator adds a cluster, and the cluster service is lost at its first step
      row: {orders: adds a cluster, milestone: its first step}
      when: [the operator adds a cluster, the work has come as far as its first step, an instance of the cluster service is killed without warning]
    id.420/1.2:
      name: The operator deploys a model, and the cluster service is lost at its first step
      row: {orders: deploys a model, milestone: its first step}
      when: [the operator deploys a model, the work has come as far as its first step, an instance of the cluster service is killed without warning]
    id.420/1.3:
      name: The operator deploys a model that starts slowly, and the cluster service is lost at the start of the model
      row: {orders: deploys a model that starts slowly, milestone: the start of the model}
      when: [the operator deploys a model that starts slowly, the work has come as far as the start of the model, an instance of the cluster service is killed without warning]
    id.421:
      name: A failed model is cleaned up although the cluster service is lost meanwhile
      when: [the operator deploys a model that only answers with errors, the work has come as far as the clean-up, an instance of the cluster service is killed without warning]
    id.422:
      name: A model is removed although the cluster service is lost meanwhile
      when: [the operator removes the model, an instance of the cluster service is killed without warning]

- feature: Crashes and releases of the platform for models
  rule: Customers hardly notice when an instance ends
  scenarios:
    id.423:
      name: No answer is cut off when instances are shut down
      when: [an instance of the gateway is shut down, an instance of the application is shut down]
    id.424:
      name: Questions are answered again soon after an instance of the gateway is killed
      when: [an instance of the gateway is killed without warning]
    id.425:
      name: Profiles are shown again soon after an instance of the application is killed
      when: [an instance of the application is killed without warning]

- feature: Crashes and releases of the platform for models
  rule: Customers do not notice a release, and a broken version never takes over
  scenarios:
    id.426:
      name: New versions of application and gateway are released while customers ask questions
      when: [a new version of the application is released, a new version of the gateway is released]
    id.427:
      name: An application that cannot start never replaces one that works
      when: [a version with a wrong database address is released, the release is withdrawn]

- feature: Crashes and releases of the platform for models
  rule: The platform shows what has become of a model and of its cluster
  scenarios:
    id.428:
      name: A crashed model comes back, and one that was deleted is shown as failed
      when: [an instance of the model is killed without warning, the model is deleted from its cluster]
    id.429:
      name: A cluster that locks the platform out takes no model until it lets it in again
      when: [the cluster locks the platform out, the cluster lets the platform in again]

- feature: Many models and many questions
  rule: Orders at the same moment do not get in each other's way
  scenarios:
    id.430:
      name: Five models are deployed at the same moment
      when: [the operator deploys five models at the same moment]
    id.431:
      name: Of two models with one name exactly one is deployed
      when: [the operator deploys two models under one name at the same moment]
    id.432:
      name: Of two cloud models with one name exactly one is added
      when: [the operator adds two cloud models under one name at the same moment]

- feature: Many models and many questions
  rule: Answers stay quick, and more users get more of them
  scenarios:
    id.433:
      name: Almost all of twenty questions a second are answered within half a second
      when: [customers are asking questions for 60 seconds]
    id.434:
      name: A model for twice as many users answers clearly more questions
      when: ['the operator deploys a slow model twice, for one user and for two users']

- feature: Outages of database and cache
  rule: Nothing that was confirmed is lost when the database crashes
  scenarios:
    id.435:
      name: Every confirmed project is there after a crash of the database
      when: [the database crashes, every service is restarted]
    id.436:
      name: A model is deployed although the database crashes meanwhile
      when: [the operator deploys a model that starts slowly, the database crashes]

- feature: Outages of database and cache
  rule: Customers get their answers without the cache
  scenarios:
    id.437:
      name: Nobody is turned away while the cache is away
      when: [every instance of the cache is stopped for 20 seconds]
    id.438:
      name: Keys and models work again by themselves when the cache is empty
      when: [the whole cache is emptied]

- feature: Readiness of the platform for models
  rule: One check says whether every part really works
  scenarios:
    id.439:
      name: Every part of the platform does a piece of its real work
      when: [the health of the platform is looked up]
    id.440:
      name: Two parts that do no work are both named
      when: [the simulator fails for up to 30 seconds, the usage service fails for up to 30 seconds, the health of the platform is looked up]

- feature: Readiness of the platform for models
  rule: Where services have sidecars, each of them is complete
  scenarios:
    id.441:
      name: Every sidecar is healthy, has its components, and shares stored values
      when: [the sidecars are looked up]

- feature: Services working together
  rule: Work is started exactly once
  scenarios:
    id.442/1.1:
      name: The button for a cluster is pressed twice, and the work is done once
      row: {order: a cluster}
      when: [the operator presses the button twice]
    id.442/1.2:
      name: The button for a model is pressed twice, and the work is done once
      row: {order: a model}
      when: [the operator presses the button twice]
    id.443/1.1:
      name: The answer to the order for a cluster is lost, and the work is done once
      row: {order: a cluster}
      when: [the next answer of the cluster service is lost, the operator presses the button]
    id.443/1.2:
      name: The answer to the order for a model is lost, and the work is done once
      row: {order: a model}
      when: [the next answer of the cluster service is lost, the operator presses the button]

- feature: Services working together
  rule: People are told when a service is away, and lose nothing
  scenarios:
    id.444/1.1:
      name: The operator can go on when the cluster service is back
      row: {service: cluster service, order: a model, goes on: presses the button}
      when: [every instance of the cluster service is stopped for up to 30 seconds, the operator presses the button]
    id.444/1.2:
      name: The operator can go on when the simulator is back
      row: {service: simulator, order: a model, goes on: chooses the cluster again}
      when: [every instance of the simulator is stopped for up to 30 seconds, the operator chooses the cluster again]
    id.444/1.3:
      name: The operator can go on when the model service is back
      row: {service: model service, order: a cloud model, goes on: presses the button}
      when: [every instance of the model service is stopped for up to 30 seconds, the operator presses the button]
    id.445/1.1:
      name: Questions are answered, and recorded later, when every instance of the usage service is stopped
      row: {failure: every instance of the usage service is stopped}
      when: [every instance of the usage service is stopped for 15 seconds, the customer looks at the usage]
    id.445/1.2:
      name: Questions are answered, and recorded later, when the table of usage is locked
      row: {failure: the table of usage is locked}
      when: [the table of usage is locked for 15 seconds, the customer looks at the usage]

- feature: Services working together
  rule: Every message of progress arrives
  scenarios:
    id.446/1.1:
      name: No step is lost when every instance of the application is stopped
      row: {failure: every instance of the application is stopped}
      when: [the operator deploys a model that starts slowly, every instance of the application is stopped for up to 15 seconds]
    id.446/1.2:
      name: No step is lost when the record of the work is locked
      row: {failure: the record of the work is locked}
      when: [the operator deploys a model that starts slowly, the record of the work is locked for up to 15 seconds]
    id.447:
      name: Unreadable messages are set aside, and change nothing
      when: [the application gets two unreadable messages]
    id.448:
      name: Unreadable messages hold up no others
      when: [the application gets two unreadable messages, the operator adds a cluster]

- feature: Monitoring
  rule: Metrics and logs show what happens, whatever their format
  scenarios:
    id.471:
      name: The gateway and both services publish metrics about their requests
      when: [a customer opens the page of the product]

- feature: Monitoring
  rule: Metrics and logs show what happens, whatever their format
  scenarios:
    id.472:
      name: A refused order is logged as a problem, under its request ID
      when: [a customer buys one piece more than is in stock]

- feature: Orders
  rule: An order that cannot get its price reserves nothing
  scenarios:
    id.473:
      name: An order reserves nothing while the price service is stopped
      when: [every pod of the price service is stopped for up to 20 seconds, a customer buys 2 pieces]

- feature: Stock reports
  rule: A report that cannot be made is marked as failed, with the reason
  scenarios:
    id.474:
      name: A report fails while the stock service is stopped
      when: [every pod of the stock service is stopped for up to 60 seconds, the manager orders a stock report]

- feature: The store stops calling a broken service
  rule: Simulated failures count like real ones
  scenarios:
    id.475:
      name: After ten simulated failures the stock service gets a pause
      when: [10 health checks at each pod of the gateway simulate a failure of the stock service, a customer opens the page of the product]

- feature: Failing and slow services
  rule: No customer waits long for a service whose pods hang
  scenarios:
    id.476:
      name: A page takes at most 2 seconds while every pod of the price service hangs
      when: [every pod of the price service hangs for up to 10 seconds, a customer opens the page of the product]

- feature: Platform readiness
  rule: Every internal address leads to a part that works
  scenarios:
    id.477:
      name: The application answers the proxy
      when: [the proxy calls the application at its internal address]

- feature: Background work
  rule: Background workers can receive jobs
  scenarios:
    id.478:
      name: Every background worker is connected to its queue

- feature: Public address
  rule: Customers reach the shop under its public name, and under no other
  scenarios:
    id.479:
      name: The shop answers under its public name
      when: [5 customers visit the shop under its public name]
- feature: Deploying models
  rule: A model in a provider's cloud is deployed without a cluster
  scenarios:
    id.580:
      name: A provider's model is shown as running, and the gateway has its route
      when:
      - the operator deploys a provider's model
    id.581:
      name: All parts list the same deployments of a provider's model after a removal
      when:
      - the operator deploys a provider's model
      - the operator removes the first of these deployments
- feature: Cloud models and clusters
  rule: A workflow that has finished or failed goes no further
  scenarios:
    id.582:
      name: The form of a finished workflow cannot be submitted again
      when:
      - the operator submits the form again with another name
    id.583:
      name: The workflow for a cluster that cannot be reached stops at the step that fails
      when:
      - the operator adds a cluster that cannot be reached
- feature: Many models and many questions
  rule: Deployments of a provider's model do not disturb each other
  scenarios:
    id.584:
      name: A provider's model is deployed five times at the same moment
      when:
      - the operator deploys a provider's model five times at the same moment
- feature: Readiness of the platform for models
  rule: Every service and store can be reached
  scenarios:
    id.585:
      name: Every service answers on its port, the database has its tables, and the cache keeps a value
      when:
      - the operator checks the connections to the services, the database and the cache
- feature: Services working together
  rule: A form that needs a stopped service is refused, and accepted later
  scenarios:
    id.586/1.1:
      name: The form for a cluster that cannot be reached is accepted once the cluster service is back
      row:
        service: cluster service
        something: a cluster that cannot be reached
      when:
      - every pod of the cluster service is stopped for up to 30 seconds
      - the operator submits the form
    id.586/2.1:
      name: The form for a simulation is accepted once the simulator is back
      row:
        service: simulator
        something: a simulation
      when:
      - every pod of the simulator is stopped for up to 30 seconds
      - the operator submits the form
- feature: Product pages
  rule: A customer waits only for the slower of the two services
  scenarios:
    id.620:
      name: A page is late only once when the answers of both services are late
      when:
      - the gateway gets the answers of the stock service 400 milliseconds late for up to 60 seconds
      - the gateway gets the answers of the price service 400 milliseconds late for up to 60 seconds
      - a customer opens the page of the product
- feature: Failing and slow services
  rule: Trouble in the gateway's own network breaks no page
  scenarios:
    id.621:
      name: Pages are half a second slower while the answers of the stock service are half a second late
      when:
      - the gateway gets the answers of the stock service 500 milliseconds late for 15 seconds
    id.622:
      name: No page lacks its price when the connection breaks during one call
      when:
      - each pod of the gateway has one call to the price service cut off

- feature: Monitoring and logs of the cloud
  rule: Orders leave a trace in metrics and logs of any format
  scenarios:
    id.520:
      name: Every part has metrics, and orders are counted
      when:
      - customers order 3 web servers one after the other
    id.521:
      name: Every part logs an order that it handles
      when:
      - a customer orders a web server

- feature: Finding the schedulers
  rule: Without service discovery the gateway uses the configured address
  scenarios:
    id.522:
      name: A gateway that starts while the DNS server is down uses the configured address
      when:
      - the DNS server is stopped
      - every gateway is replaced, one after the other

- feature: Trusted connections
  rule: Strangers are refused, and the log shows it
  scenarios:
    id.523/1.1:
      name: The gateway refuses and logs an order with no certificate
      row:
        credentials: no certificate
      when:
      - a stranger orders at the gateway with no certificate
    id.523/1.2:
      name: The gateway refuses and logs an order with a certificate of another authority
      row:
        credentials: a certificate of another authority
      when:
      - a stranger orders at the gateway with a certificate of another authority
    id.523/1.3:
      name: The gateway refuses and logs an order with an expired certificate
      row:
        credentials: an expired certificate
      when:
      - a stranger orders at the gateway with an expired certificate
    id.524:
      name: A scheduler refuses and logs an order without a certificate
      when:
      - a stranger orders directly at a scheduler with no certificate
    id.525:
      name: An agent refuses and logs commands that no scheduler has signed
      when:
      - a caller sends an agent one unsigned command, and one with a stranger's key

- feature: Room on the servers
  rule: Every server gets its share of the workloads
  scenarios:
    id.526:
      name: Ten equal workloads are spread over all servers
      when:
      - customers order 10 web servers one after the other

- feature: Room on the servers
  rule: An order that fits no server changes nothing
  scenarios:
    id.527:
      name: An order for a label that no server has is refused
      when:
      - a customer orders a workload that needs a label that no server has
    id.528:
      name: An order for more memory than any server has is refused
      when:
      - a customer orders a workload that needs more memory than any server has

- feature: Signing in with GitHub
  rule: Forged, expired and reused sign-ins are refused
  scenarios:
    id.529:
      name: A customer who has not signed in sees no repositories
      when:
      - a customer asks for the repositories without a token, and with a self-made one

- feature: Ordering workloads
  rule: Customers can order every kind of workload, and learn its id
  scenarios:
    id.530:
      name: The answer to an order names the workload
      when:
      - a customer orders a web server
    id.531/1.1:
      name: An order for the services of a compose file is carried out
      row:
        an application: the services of a compose file
      when:
      - a customer orders the services of a compose file
    id.531/1.2:
      name: An order for the main branch of a repository is carried out
      row:
        an application: the main branch of a repository
      when:
      - a customer orders the main branch of a repository

- feature: Refused orders
  rule: The simplest mistakes are named
  scenarios:
    id.532/1.1:
      name: An order with no name is refused, and leaves nothing behind
      row:
        mistake: no name
      when:
      - 'a customer sends one order for each of these mistakes:'
    id.532/1.2:
      name: An order with no image is refused, and leaves nothing behind
      row:
        mistake: no image
      when:
      - 'a customer sends one order for each of these mistakes:'
    id.532/1.3:
      name: An order with an unknown kind is refused, and leaves nothing behind
      row:
        mistake: an unknown kind
      when:
      - 'a customer sends one order for each of these mistakes:'

- feature: Status and output of workloads
  rule: A platform that looks at its servers once a minute shows the truth after that minute
  scenarios:
    id.533:
      name: A running web server is shown as running
    id.534:
      name: A long job is accepted at once, and its end and output are shown
      when:
      - a customer orders a job that runs for 20 seconds

- feature: Outages and updates of the cloud
  rule: No order is lost while one part cannot reach the next
  scenarios:
    id.535:
      name: No order is lost or duplicated while an agent hangs
      when:
      - the agent of this server hangs for 10 seconds
    id.536:
      name: Customers have an answer in time while the gateway cannot reach the schedulers
      when:
      - every pod of the gateway is cut off from the scheduler for 10 seconds

- feature: Self-healing workloads
  rule: The platform gives up on a workload that cannot run, and says why
  scenarios:
    id.537:
      name: A missing image is shown, and holds up no other workload
      when:
      - a customer orders an image that does not exist
      - another customer orders a web server

- feature: Self-healing workloads
  rule: A platform that repairs every two minutes brings a lost workload back after that time
  scenarios:
    id.538/1.1:
      name: A workload that was stopped is repaired in the next cycle, and no other
      row:
        stopped or deleted: stopped
      when:
      - the web server is stopped on its server
    id.538/1.2:
      name: A workload that was deleted is repaired in the next cycle, and no other
      row:
        stopped or deleted: deleted
      when:
      - the web server is deleted on its server
- feature: Gradual roll-out
  rule: Metrics and logs show which program answered, and why
  scenarios:
    id.480:
      name: The metrics count the requests of ordinary customers, invited customers and staff
      when:
      - customers and staff open listings
- feature: Gradual roll-out
  rule: A mistake in the settings does not stop the marketplace
  scenarios:
    id.481:
      name: With an impossible percentage the monolith starts, and serves everybody
      when:
      - '100 ordinary customers use the marketplace after each of these roll-out changes:'
- feature: Marketplace readiness
  rule: The listings service can be reached, and really answers
  scenarios:
    id.482:
      name: The listings service can be called at its internal address
      when:
      - 'the operator runs these readiness checks:'
- feature: Publishing and finding listings
  rule: The search index follows the listings database
  scenarios:
    id.483:
      name: The search index gains new listings, and loses removed ones
      when:
      - 3 direct callers each publish a listing
      - a direct caller removes a listing
- feature: Publishing and finding listings
  rule: Many readers do not disturb each other
  scenarios:
    id.487:
      name: Fifty simultaneous readers get the right listings, with a connection pool of any size
      when:
      - 50 direct callers open five listings at the same moment
- feature: Circuit breaker for the listings service
  rule: Customers return to the listings service automatically when it works again
  scenarios:
    id.484:
      name: Without its database the listings service gets a pause of 30 seconds, which two successes end
      when:
      - an invited customer publishes a listing
      - every pod of the listings database is stopped for up to 60 seconds
      - the same person opens the listing until the monolith stops calling the listings service
      - the failure ends, and an invited customer opens listings until the listings service has served 2
      - every pod of the listings database is stopped for up to 60 seconds
      - the same person opens the listing until the monolith stops calling the listings service
- feature: Failure of the listings service
  rule: Customers of the listings service get their listing even if none of its pods answers
  scenarios:
    id.485:
      name: The monolith serves invited customers while the listings service is stopped
      when:
      - an invited customer opens a listing
      - every pod of the listings service is stopped for up to 60 seconds
      - meanwhile 5 invited customers each open and search for a listing
- feature: Failure of the listings service
  rule: Customers of the listings service get their listing even if none of its pods answers
  scenarios:
    id.486:
      name: The monolith gives up on a frozen listings service after half a second
      when:
      - an invited customer opens a listing
      - every pod of the listings service hangs for up to 30 seconds
      - meanwhile 3 invited customers each open a listing
