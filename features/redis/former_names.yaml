# Today's wording -> the released one, by which history, --name and `limits` still know it.
# See support/holdfast/base/former_names.py.

cut_off_and_maintenance.feature:
  feature:
    A cache whose primary is cut off or has to move: A cache whose leader is cut off or has to move
  rules:
    A primary that is cut off from the others soon stops confirming writes: A leader that is cut off from the others soon stops confirming data
    Maintenance of the primary's node interrupts writes only briefly: Maintenance of the leader's machine interrupts saving only briefly
  steps:
    a client stays connected to the primary cache server: a program keeps its connection to the leading cache server
    the primary cache server is cut off from the others for up to 60 seconds: the leading cache server is cut off from the others for up to 60 seconds
    the cache server that is cut off stops confirming writes within 15 seconds: the cache server that is cut off stops confirming data within 15 seconds
    the cache is healthy again within 120 seconds: the cache is complete again within 120 seconds
    the node of the primary cache server is drained: the machine of the leading cache server is emptied for maintenance
    the data that the cache has copied to a replica is still there: the data that the cache has confirmed is still there
    the node is empty within 5 minutes: the machine is empty within 5 minutes
    the cache accepts writes again within 30 seconds: the cache accepts new data again within 30 seconds
  scenarios:
    A primary cache server that is cut off from the others stops confirming writes:
      name: A leading cache server that is cut off from the others stops confirming data
    Writes resume when the node of the primary cache server is drained for maintenance:
      name: Saving goes on when the machine of the leading cache server is emptied for maintenance
failover.feature:
  rules:
    Data can be saved again soon after the loss of the primary, and no replicated data is lost: Data can be saved again soon after the loss of the leader, and nothing confirmed is lost
    After a total outage the cache comes back by itself with its replicated data: After a total outage the cache comes back by itself with all its data
    A cache server comes back with all its data: A cache server comes back with everything that it had
  steps:
    the primary cache server crashes: the leading cache server crashes
    the cache accepts writes again within 30 seconds: the cache accepts new data again within 30 seconds
    the cache is healthy again within 120 seconds: the cache is complete again within 120 seconds
    the primary cache server is killed without warning: the leading cache server is killed without warning
    the data that the cache has copied to a replica is still there: the data that the cache has confirmed is still there
    the primary cache server hangs for up to 60 seconds: the leading cache server stops answering for up to 60 seconds
    a new primary cache server is elected within 30 seconds: another cache server leads within 30 seconds
    the cache is healthy again within 60 seconds: the cache is complete again within 60 seconds
    a Sentinel is stopped for up to 120 seconds: an instance of the cache watcher is stopped for up to 120 seconds
    the cache accepts writes again within 120 seconds: the cache accepts new data again within 120 seconds
  scenarios:
    The cache accepts writes again and keeps its replicated data when its primary crashes:
      name: The cache accepts new data again and nothing is lost when its leader crashes
    The cache accepts writes again and keeps its replicated data when its primary is killed without warning:
      name: The cache accepts new data again and nothing is lost when its leader is killed without warning
    Another cache server takes over when the primary hangs, and keeps the replicated data:
      name: Another cache server takes over when the leader hangs, and nothing is lost
    Another cache server takes over even when a Sentinel is down:
      name: Another cache server takes over even when a watcher is away
    The cache is back with its replicated data after all its pods were killed at the same moment:
      name: One cache server leads again, with all data, after everything was killed at the same moment
normal_operation.feature:
  feature:
    A cache that is ready for the loss of its primary: A cache that is ready for the loss of its leader
  rules:
    In normal operation the cache has one primary, and a replica can take over at any time: In normal operation one cache server leads, and the others can take over at any time
  steps:
    the cache has exactly one primary: there is exactly one leader
    every replica of the cache follows the primary: all others copy it
    the cache is configured to keep its data on disk: its loss would cost no confirmed data
    no cache server has dropped data because its memory was full: no cache server has thrown anything away for want of memory
  scenarios:
    All cache servers and Sentinels agree on the primary:
      name: All cache servers and watchers name the same leader
    The cache would not come back empty after a failure of its primary:
      name: No confirmed data would be lost with the leading cache server
      line: 18
    The cache has enough memory for all its data:
      name: The cache has room for everything that it is given
      line: 25
outside_the_cluster.feature:
  feature:
    A cache that a provider runs: A cache that somebody else runs
  rules:
    The address leads to the primary cache server, and the data is stored in a second place: The address leads to the leading cache server, and the data is in a second place
  steps:
    the address of the cache always leads to its primary: its address always leads to a server that takes changes
    the data of the cache is also on a replica or on a disk: another server or a disk has a copy of its data
  scenarios:
    The address of the cache leads to its primary:
      name: The address of the cache leads to its leader
    The data of the cache would survive a failure of its primary:
      name: The data of the cache would outlive its leading server
      line: 16
provider_failover.feature:
  feature:
    Failover of a cache by its provider: A cache that its provider fails over
  steps:
    the cache accepts writes again within the time that the profile allows: the cache accepts new data again in the promised time
    the cache is not empty and has no wrong data: the cache has no wrong data, and what it has lost is counted
  scenarios:
    Writes resume after a failover by the cache provider:
      name: Saving goes on when the provider fails the cache over
without_failover.feature:
  feature:
    A cache without failover: A cache that nothing takes over from
  rules:
    After a crash the cache soon comes back with the data on its disk: After a crash the cache soon comes back with everything that it has confirmed
  steps:
    the cache is configured to keep its data on disk: its loss would cost no confirmed data
    the primary cache server crashes: the leading cache server crashes
    the cache accepts writes again within 30 seconds: the cache accepts new data again within 30 seconds
    the cache is healthy again within 120 seconds: the cache is complete again within 120 seconds
    the primary cache server is killed without warning: the leading cache server is killed without warning
    the data that the cache has saved to disk is still there: the data that the cache has confirmed is still there
  scenarios:
    The cache would not come back empty after a crash:
      name: No confirmed data would be lost in a crash of the cache
    The cache is back soon, with the data on its disk, after it crashes -- @1.1:
      name: The cache is back soon, with all its data, after it crashes -- @1.1 Ways to lose it
    The cache is back soon, with the data on its disk, after it is killed without warning -- @1.2:
      name: The cache is back soon, with all its data, after it is killed without warning -- @1.2 Ways to lose it
