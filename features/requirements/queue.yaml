# The promises of any message queue or log. postgres.yaml explains the keys.
# holdfast publishes to its own queue or topic, which has the same settings as the team's.

requirements:
- id: QU-101
  capability: Normal operation
  title: Every message broker is running, and losing one of them would not lose an accepted message.
  priority: P0
  evidence: >-
    the status that each broker reports; the replication and durability settings of the queues or topics in the profile
  limit: none
  harm: none
- id: QU-102
  capability: Failover
  title: The queue accepts messages again within 30 seconds after its primary server crashes or hangs.
  priority: P0
  evidence: open-loop producers inside the cluster; the fault hits the leader of their queue or partition
  limit: 30 s, seen by the producers as a lower and an upper bound
  limit_in_words: The queue accepts messages again within 30 s.
  harm: disruptive
  judged_by: [accepts messages again]
- id: QU-103
  capability: Failover
  title: Every accepted message is delivered at least once, even after all brokers fail at the same time.
  priority: P0
  evidence: >-
    the durability settings; the history of publisher confirms, deliveries and consumer acknowledgements; the messages
    that remain unread
  limit: none lost; repeats are counted, and break nothing
  limit_in_words: >-
    No accepted message is lost. A message may be
    delivered twice, and the report counts those cases.
  harm: destructive
  judged_by: [is healthy again, at least once]
- id: QU-104
  capability: Failover
  title: After a broker fails, consumers receive messages again within 60 seconds, in the order in which they were accepted.
  priority: P1
  evidence: >-
    one consumer; the longest time without a new message in any partition; a message that was confirmed before another
    was sent must be delivered first
  limit: 60 s; first deliveries in order
  limit_in_words: Consumers get messages again within 60 s. Apart from redeliveries, messages arrive in order.
  harm: disruptive
  judged_by: [get messages again, in the order]
- id: QU-105
  capability: Outages
  title: A broker that is cut off from the others stops accepting messages, and no accepted message is lost.
  priority: P0
  evidence: packets from the leader's pod to its peers are dropped; a producer on the same node stays connected to it
  limit: 45 s; none lost
  limit_in_words: The isolated broker stops accepting messages within 45 s. No accepted message is lost.
  harm: disruptive
- id: QU-106
  capability: Outages
  title: When the node of its primary server is drained for maintenance, the queue accepts messages again within 30 seconds.
  priority: P1
  evidence: the node is cordoned and pods are evicted; measured as in QU-102 and QU-103
  limit: 30 s; empty in 5 min
  limit_in_words: The queue accepts messages again within 30 s. The drain takes at most 5 min.
  harm: disruptive
