# Today's wording -> the released one, by which history, --name and `limits` still know it.
# See support/holdfast/base/former_names.py.

backup.feature:
  feature:
    Restoring a database from its backup: A backup that brings the database back
  rules:
    A restore stays within the profile's limits for time and data loss: The backup is restored in the agreed time, and loses no more than agreed
  steps:
    data has been written to the database for one backup interval: data has been saved in the database for one round of its backup
    the latest backup is restored next to the live database: the backup as it is now is restored beside the live database
    the restored database accepts writes within the time that the profile allows: the copy answers within the agreed time
    the restored database has lost no more data than the profile allows: the copy lacks no more than the agreed loss
  scenarios:
    The database can be restored from its backup:
      name: The backup brings the database back
cut_off_and_maintenance.feature:
  feature:
    A database whose primary is cut off or has to move: A database whose leader is cut off or has to move
  rules:
    A primary that is cut off from the others stops confirming writes, and nothing is lost: A leader that is cut off from the others stops confirming data, and nothing is lost
    Maintenance of the primary's node is not blocked, and interrupts writes only briefly: Maintenance of the leader's machine is not blocked, and interrupts saving only briefly
  steps:
    a client stays connected to the primary database: a program keeps its connection to the leading database
    the primary database is cut off from the others for up to 90 seconds: the leading database is cut off from the others for up to 90 seconds
    the database server that is cut off stops confirming writes within 45 seconds: the database that is cut off stops confirming data within 45 seconds
    the database is healthy again within 120 seconds: the database is complete again within 120 seconds
    the node of the primary database is drained: the machine of the leading database is emptied for maintenance
    the node is empty within 5 minutes: the machine is empty within 5 minutes
    the database accepts writes again within 30 seconds: the database accepts new data again within 30 seconds
  scenarios:
    No confirmed data is lost when the primary database is cut off from the others:
      name: Nothing confirmed is lost when the leading database is cut off from the others
    Writes resume when the node of the primary database is drained for maintenance:
      name: Saving goes on when the machine of the leading database is emptied for maintenance
failover.feature:
  rules:
    Data can be saved again soon after the loss of the primary, and no confirmed data is lost: Data can be saved again soon after the loss of the leader, and nothing confirmed is lost
    Even in a slow failover no confirmed data is lost, and there is only one primary: Also after a slow takeover nothing confirmed is lost, and only one database leads
    Confirmed data also survives a restart of all servers after a crash: Data can be saved again soon after the loss of the leader, and nothing confirmed is lost
    A planned change of primary or a lost replica interrupts writes for only a few seconds: A planned change or a lost copy interrupts nobody for more than a few seconds
  steps:
    the primary database is killed without warning: the leading database is killed without warning
    the database accepts writes again within 30 seconds: the database accepts new data again within 30 seconds
    the database is healthy again within 120 seconds: the database is complete again within 120 seconds
    the primary database crashes: the leading database crashes
    every database server is restarted: every database is restarted
    the primary database hangs for up to 60 seconds: the leading database freezes for up to 60 seconds
    a new primary database is elected: another database leads
    there was never more than one primary database: there was never more than one leading database
    Patroni on the primary database hangs for up to 60 seconds: the watchdog of the leading database freezes for up to 60 seconds
    the primary database hands over to a replica: the leading database hands over to a copy
    the database accepts writes again within 5 seconds: the database accepts new data again within 5 seconds
    the first replica of the database hangs for up to 40 seconds: the first copy of the database freezes for up to 40 seconds
    the database accepts writes again within 10 seconds: the database accepts new data again within 10 seconds
  scenarios:
    Writes resume and nothing is lost when the primary database is killed without warning:
      name: Saving goes on and nothing is lost when the leading database is killed without warning
    Writes resume and nothing is lost when the primary database crashes:
      name: Saving goes on and nothing is lost when the leading database crashes
    Nothing is lost when the primary database crashes and later all its servers restart:
      name: Saving goes on and nothing is lost when the leading database crashes and later all databases restart
    A replica takes over when the primary database hangs, and there are never two primaries:
      name: Another database takes over when the leader hangs, and only one leads
    Only one database server confirms writes even when Patroni hangs on the primary:
      name: Only one database confirms writes even when the watchdog of the leader hangs
    Data can be saved again within five seconds after a planned change of primary:
      name: Data can be saved again within five seconds after a planned change of leader
    Data can be saved again within ten seconds after a replica hangs:
      name: Data can be saved again within ten seconds after a copy hangs
normal_operation.feature:
  feature:
    A database that is ready for the loss of its primary: A database that is ready for the loss of its leader
  rules:
    In normal operation the database has one primary, and a replica can take over at any time: In normal operation one database leads, and the others can take over at any time
    The data is safe on disks and in a backup: The data outlives every failure of the databases themselves
  steps:
    the database has exactly one primary: there is exactly one leader
    every replica of the database follows the primary: all others copy it
    the database is configured to keep all confirmed data when its primary fails: its loss would cost no confirmed data
    every replica has the new data within 10 seconds: every copy has the new data within 10 seconds
    a replica that stays down cannot fill the disk of the primary: a copy that stays away cannot fill the disk of the leader
    the latest backup is not older than the profile allows: they are exactly as agreed
  scenarios:
    All database servers agree on the primary and follow it:
      name: Every database names the same leader and copies it
    No confirmed write would be lost in a failure of the primary database:
      name: No confirmed write would be lost with the leading database
      line: 17
    Every replica has a new write within ten seconds:
      name: Every copy has a new write within ten seconds
      line: 24
    Every database server keeps its data on a persistent disk:
      name: Every database has a disk that outlives it
      line: 31
    A replica that stays down cannot fill the disk of the primary database:
      name: A copy that stays away cannot fill the disk of the leading database
      line: 36
    The latest backup is recent enough:
      name: The latest backup is as fresh as agreed
      line: 43
outages.feature:
  feature:
    A database survives the loss of a node, and a total outage: A database survives the loss of a machine, and of all its parts
  rules:
    After the loss of the primary's node, data can be saved again within 45 seconds: After the loss of the leader's machine data can be saved again within 45 seconds
  steps:
    the primary database runs on a node that may be switched off: one machine that may be switched off carries the leading database
    the node of the primary database loses its power: the machine of the leading database loses its power
    this node gets its power back: this machine gets its power back
    the database accepts writes again within 45 seconds: the database accepts new data again within 45 seconds
    a new primary database is elected: another database leads
    the database is healthy again within 120 seconds: the database is complete again within 120 seconds
    a client on this node keeps writing to the primary database: a program on this machine keeps writing to the leading database
    the node of the primary database is cut off from the network for up to 50 seconds: the machine of the leading database is cut off from the network for up to 50 seconds
    there was never more than one primary database: there was never more than one leading database
    every database server is killed without warning: every database is killed without warning
    the database accepts writes again within 180 seconds: the database accepts new data again within 180 seconds
    the database is healthy again within 180 seconds: the database is complete again within 180 seconds
  scenarios:
    Data can be saved again soon after the node of the primary database loses its power:
      name: Data can be saved again soon after the machine of the leading database loses its power
    A primary database that is cut off stops confirming writes, and none is lost:
      name: A leading database that is cut off stops confirming writes, and none is lost
    Nothing is missing after every database server was killed at the same moment:
      name: Nothing is missing after every database was killed at the same moment
outside_the_cluster.feature:
  feature:
    A database that a provider runs: A database that somebody else runs
  rules:
    The address leads to the primary database, which keeps all confirmed data: The address leads to the leading database, and that keeps what it confirms
  steps:
    the address of the database always leads to its primary: its address always leads to a server that takes changes
    the database is configured to keep all confirmed data when its primary fails: its loss would cost no confirmed data
  scenarios:
    The address of the database leads to its primary:
      name: The address of the database leads to its leader
    No setting of the database puts confirmed data at risk:
      line: 16
provider_failover.feature:
  feature:
    Failover of a database by its provider: A database that its provider fails over
  rules:
    After the provider's failover, data can be saved again in time, and no confirmed data is lost: After the provider's failover, data can be saved again in time, and nothing confirmed is lost
  steps:
    the database accepts writes again within the time that the profile allows: the database accepts new data again in the promised time
  scenarios:
    Writes resume and nothing is lost in a failover by the database provider:
      name: Saving goes on and nothing is lost when the provider fails the database over
without_failover.feature:
  feature:
    A database without failover: A database that nothing takes over from
  rules:
    After a crash the database soon comes back with all confirmed data: After a crash the database soon comes back with everything that it has confirmed
  steps:
    the database is configured to keep all confirmed data when its primary fails: its loss would cost no confirmed data
    the primary database crashes: the leading database crashes
    the database accepts writes again within 60 seconds: the database accepts new data again within 60 seconds
    the database is healthy again within 120 seconds: the database is complete again within 120 seconds
    the primary database is killed without warning: the leading database is killed without warning
  scenarios:
    The database is back soon, with all its data, after it crashes -- @1.1:
      name: The database is back soon, with all its data, after it crashes -- @1.1 Ways to lose it
    The database is back soon, with all its data, after it is killed without warning -- @1.2:
      name: The database is back soon, with all its data, after it is killed without warning -- @1.2 Ways to lose it
