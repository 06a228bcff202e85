# Today's wording -> the released one, by which history, --name and `limits` still know it.
# See support/holdfast/base/former_names.py.

cut_off_and_maintenance.feature:
  feature:
    A queue whose primary server is cut off or has to move: A queue whose leading server is cut off or has to move
  rules:
    Maintenance of a node is not blocked, and interrupts sending only briefly: Maintenance of a machine is not blocked, and interrupts sending only briefly
  steps:
    a client stays connected to the primary queue server: a program keeps its connection to the leading queue server
    the primary queue server is cut off from the others for up to 90 seconds: the leading queue server is cut off from the others for up to 90 seconds
    the queue is healthy again within 180 seconds: the queue is complete again within 180 seconds
    the node of the primary queue server is drained: the machine of the leading queue server is emptied for maintenance
    the node is empty within 5 minutes: the machine is empty within 5 minutes
  scenarios:
    No accepted message is lost when the primary queue server is cut off from the others:
      name: No accepted message is lost when the leading queue server is cut off from the others
    Messages flow again when the node of the primary queue server is drained for maintenance:
      name: Messages go on when the machine of the leading queue server is emptied for maintenance
lost_servers.feature:
  rules:
    Another server takes over from a lost primary, and every message arrives in the right order: Another server takes over from a lost leader, and every message arrives in its order
  steps:
    a consumer reads the messages from the queue: a reader takes the messages from the queue
    the primary queue server crashes: the leading queue server crashes
    consumers of the queue get messages again within 60 seconds: readers of the queue get messages again within 60 seconds
    the queue is healthy again within 180 seconds: the queue is complete again within 180 seconds
    the primary queue server hangs for up to 90 seconds: the leading queue server freezes for up to 90 seconds
  scenarios:
    Messages flow again soon after the primary queue server crashes:
      name: Messages go on soon after the leading queue server crashes
    Messages flow again soon after the primary queue server hangs:
      name: Messages go on soon after the leading queue server hangs
    Consumers soon get messages again after the only queue server crashes:
      name: Readers soon get messages again after the only queue server crashes
normal_operation.feature:
  rules:
    In normal operation all servers are running, and any one of them may fail: In normal operation all servers are there, and any of them may be lost
  steps:
    every server of the queue is running and up to date: all of them are there and up to date
    the queue is configured to keep all confirmed data when one server fails: the loss of one of them would cost no confirmed data
  scenarios:
    Every queue server is running and up to date:
      name: Every queue server is there and up to date
    No accepted message would be lost in a failure of one queue server:
      name: No accepted message would be lost with one queue server
      line: 16
