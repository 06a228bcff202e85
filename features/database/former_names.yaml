# Today's wording -> the released one, by which history, --name and `limits` still know it.
# See support/holdfast/base/former_names.py.

cut_off_and_maintenance.feature:
  rules:
    A database server that is cut off from the others stops confirming writes, and nothing is lost: A database that is cut off from the others stops confirming data, and nothing is lost
    Maintenance of a node is not blocked, and interrupts writes only briefly: Maintenance of a machine is not blocked, and interrupts saving only briefly
  steps:
    a client stays connected to the primary database: a program keeps its connection to the leading database
    the primary database is cut off from the others for up to 90 seconds: the leading database is cut off from the others for up to 90 seconds
    the database server that is cut off stops confirming writes within 45 seconds: the database that is cut off stops confirming data within 45 seconds
    the database is healthy again within 120 seconds: the database is complete again within 120 seconds
    a client stays connected to one database server: a program keeps its connection to one database
    one database server is cut off from the others for up to 90 seconds: one database is cut off from the others for up to 90 seconds
    the node of the primary database is drained: the machine of the leading database is emptied for maintenance
    the node is empty within 5 minutes: the machine is empty within 5 minutes
    the database accepts writes again within 30 seconds: the database accepts new data again within 30 seconds
    the node of one database server is drained: the machine of one database is emptied for maintenance
  scenarios:
    No confirmed data is lost when the primary database is cut off from the others:
      name: Nothing confirmed is lost when the leading database is cut off from the others
    No confirmed data is lost when one server of a multi-primary database is cut off from the others:
      name: Nothing confirmed is lost when one of several equal databases is cut off from the others
    Writes resume when the node of the primary database is drained for maintenance:
      name: Saving goes on when the machine of the leading database is emptied for maintenance
    Writes resume when the node of one server of a multi-primary database is drained for maintenance:
      name: Saving goes on when the machine of one of several equal databases is emptied for maintenance
failover.feature:
  rules:
    Data can be saved again soon after the loss of the primary, and no confirmed data is lost: Data can be saved again soon after the loss of the leader, and nothing confirmed is lost
    A planned change of primary or a lost replica interrupts writes for only a few seconds: A planned change or a lost copy interrupts nobody for more than a few seconds
    In a multi-primary database the other servers continue when one fails, and no confirmed data is lost: Where no database leads, the others carry on when one is lost, and nothing confirmed is lost
  steps:
    the primary database crashes: the leading database crashes
    the database accepts writes again within 30 seconds: the database accepts new data again within 30 seconds
    the database is healthy again within 120 seconds: the database is complete again within 120 seconds
    the primary database is killed without warning: the leading database is killed without warning
    the primary database hangs for up to 60 seconds: the leading database freezes for up to 60 seconds
    a new primary database is elected: another database leads
    there was never more than one primary database: there was never more than one leading database
    every database server is killed without warning: every database is killed without warning
    the database accepts writes again within 180 seconds: the database accepts new data again within 180 seconds
    the database is healthy again within 180 seconds: the database is complete again within 180 seconds
    the primary database hands over to a replica: the leading database hands over to a copy
    the database accepts writes again within 5 seconds: the database accepts new data again within 5 seconds
    the first replica of the database hangs for up to 40 seconds: the first copy of the database freezes for up to 40 seconds
    the database accepts writes again within 10 seconds: the database accepts new data again within 10 seconds
    one database server crashes: one database crashes
    one database server is killed without warning: one database is killed without warning
    one database server hangs for up to 60 seconds: one database freezes for up to 60 seconds
  scenarios:
    Data can be saved again soon after the primary database crashes -- @1.1:
      name: Data can be saved again soon after the leading database crashes -- @1.1 Ways to lose the leader
    Data can be saved again soon after the primary database is killed without warning -- @1.2:
      name: Data can be saved again soon after the leading database is killed without warning -- @1.2 Ways to lose the leader
    A replica takes over when the primary database hangs, and there are never two primaries:
      name: Another database takes over when the leader hangs, and only one leads
    Nothing is missing after every database server was killed at the same moment:
      name: Nothing is missing after every database was killed at the same moment
    Data can be saved again within five seconds after a planned change of primary:
      name: Data can be saved again within five seconds after a planned change of leader
    Data can be saved again within ten seconds after a replica hangs:
      name: Data can be saved again within ten seconds after a copy hangs
    Data can be saved again soon after one server of a multi-primary database crashes -- @1.1:
      name: Data can be saved again soon after one of several equal databases crashes -- @1.1 Ways to lose one of them
    Data can be saved again soon after one server of a multi-primary database is killed without warning -- @1.2:
      name: Data can be saved again soon after one of several equal databases is killed without warning -- @1.2 Ways to lose one of them
    Data can be saved again soon after one server of a multi-primary database hangs:
      name: Data can be saved again soon after one of several equal databases hangs
normal_operation.feature:
  feature:
    Any database is ready for the loss of its primary: Any database is ready for the loss of its leader
  rules:
    In normal operation the database has one primary, and a replica can take over at any time: In normal operation one database leads, and the others can take over at any time
  steps:
    the database has exactly one primary: there is exactly one leader
    every replica of the database follows the primary: all others copy it
    the database is configured to keep all confirmed data when its primary fails: its loss would cost no confirmed data
  scenarios:
    All database servers agree on the primary and follow it:
      name: Every database names the same leader and copies it
    No confirmed write would be lost in a failure of the primary database:
      name: No confirmed write would be lost with the leading database
      line: 17
outside_the_cluster.feature:
  feature:
    Any database that a provider runs: Any database that somebody else runs
  rules:
    The address leads to the primary database, which keeps all confirmed data: The address leads to the leading database, and that keeps what it confirms
    After the provider's failover, data can be saved again in time, and no confirmed data is lost: After the provider's failover, data can be saved again in time, and nothing confirmed is lost
  steps:
    the address of the database always leads to its primary: its address always leads to a server that takes changes
    the database is configured to keep all confirmed data when its primary fails: its loss would cost no confirmed data
    the database accepts writes again within the time that the profile allows: the database accepts new data again in the promised time
  scenarios:
    The address of the database leads to its primary:
      name: The address of the database leads to its leader
    No setting of the database puts confirmed data at risk:
      line: 16
    Writes resume and nothing is lost in a failover by the database provider:
      name: Saving goes on and nothing is lost when the provider fails the database over
      line: 25
without_a_leader.feature:
  feature:
    A multi-primary database is ready for the loss of a server: Several equal databases are ready for the loss of one
  rules:
    In normal operation all servers are running, and any one of them may fail: In normal operation all databases take part, and any of them may be lost
  steps:
    every server of the database is running and up to date: all of them are there and up to date
    the database is configured to keep all confirmed data when one server fails: the loss of one of them would cost no confirmed data
  scenarios:
    Every server of a multi-primary database is running and up to date:
      name: Each of several equal databases is there and up to date
    No confirmed write would be lost when one server of a multi-primary database fails:
      name: No confirmed write would be lost with one of several equal databases
      line: 16
without_failover.feature:
  feature:
    Any database without failover: Any database that nothing takes over from
  rules:
    After a crash the database soon comes back with all confirmed data: After a crash the database soon comes back with everything that it has confirmed
  steps:
    every server of the database is running and up to date: all of them are there and up to date
    the database is configured to keep all confirmed data when one server fails: the loss of one of them would cost no confirmed data
    the primary database crashes: the leading database crashes
    the database accepts writes again within 60 seconds: the database accepts new data again within 60 seconds
    the database is healthy again within 120 seconds: the database is complete again within 120 seconds
    the primary database is killed without warning: the leading database is killed without warning
  scenarios:
    The database is back soon, with all its data, after it crashes -- @1.1:
      name: The database is back soon, with all its data, after it crashes -- @1.1 Ways to lose it
    The database is back soon, with all its data, after it is killed without warning -- @1.2:
      name: The database is back soon, with all its data, after it is killed without warning -- @1.2 Ways to lose it
