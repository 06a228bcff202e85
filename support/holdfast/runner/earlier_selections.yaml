# What a command line of release 15a9604 meant for the general features.

outages:  # a step that takes every member of a store down -> the scenarios that had it
  every database is restarted: [Nothing confirmed is lost when the leader crashes and then every database is restarted]
  every part of the cache is killed without warning: []

tags:  # a current tag -> the tag that its scenarios had then
  needs.redis.failover: needs.redis.sentinel

names:  # of all scenarios
  - Data can be saved again soon after the leading database crashes
  - Data can be saved again soon after the leading database is killed without warning
  - Another database takes over when the leader hangs
  - Nothing confirmed is lost when the leading database is killed
  - Only one database leads when a leader that hung goes on
  - Nothing confirmed is lost when the leader crashes and then every database is restarted
  - Only one database confirms writes even when the watchdog of the leader hangs
  - Data can be saved again within five seconds after a planned change of leader
  - Data can be saved again within ten seconds after a copy hangs
  - Every database names the same leader and copies it
  - No confirmed write would be lost with the leading database
  - Every copy has a new write within ten seconds
  - Every database has a disk that outlives it
  - The latest backup is as fresh as agreed
  - Data can be saved again soon after the machine of the leading database loses its power
  - A leading database that is cut off stops confirming writes, and none is lost
  - Nothing is missing after every database was killed at the same moment
  - The cache accepts new data again soon after its leader crashes
  - The cache accepts new data again soon after its leader is killed without warning
  - Another cache server takes over when the leader hangs
  - Another cache server takes over even when a watcher is away
  - Nothing confirmed is lost when the leading cache server crashes
  - Nothing confirmed is lost when the leading cache server is killed without warning
  - Nothing confirmed is lost when the leading cache server stops answering for 60 seconds
  - A value survives the loss of each cache server in turn
  - All cache servers and watchers name the same leader
  - No confirmed data would be lost with the leading cache server
  - The cache has room for everything that it is given
  - Nothing that was confirmed is missing after an instance of the website is shut down
  - Nothing that was confirmed is missing after an instance of the website is killed without warning
  - In a rush the website gets more instances, and gives them back afterwards
  - Nobody is turned away when an instance of the website is shut down
  - Hardly anybody notices when an instance of the website is killed
  - An instance of the website that hangs is taken out of service and comes back
  - Maintenance may stop only one instance of the website at a time
  - Nobody is turned away when a new version of the website is released
  - Nobody is turned away while a version of the website cannot be downloaded
  - Customers get the page through every entrance
  - Customers are served again soon after a machine has lost its power
