# Today's wording -> the released one, by which history, --name and `limits` still know it.
# See support/holdfast/base/former_names.py.

operating/monitoring_and_logs.feature:
  rules:
    The metrics show what has really happened: The figures show what has really happened
  steps:
    every log line says what happened, when and where: every line in the logs says when, where and what
    a customer asks for the workloads with an invalid request ID: a customer asks for the workloads with an invalid request number
    every answer has a new request ID: every answer has a new number
    no log contains the invalid request ID: the old number is in no log
    no answer contains a secret of the platform or of GitHub: no answer holds a secret of the platform or of GitHub
  scenarios:
    Accepted, refused and repaired orders are found by their request IDs:
      name: Accepted, refused and repaired orders are found under their numbers
    The gateway replaces an invalid request ID:
      name: The gateway replaces a request number that nobody can use
operating/readiness.feature:
  steps:
    the operator sends test requests to every part of the cloud: the answers of all parts are looked up
    no part of the cloud has a deliberate defect switched on: they are exactly as agreed
    every pod of the database is stopped for up to 50 seconds: every instance of the database is stopped for up to 50 seconds
    the container engine of this server hangs for up to 40 seconds: the engine of this server freezes for up to 40 seconds
    the operator asks the gateway for the list of servers: the servers are looked up
    each server is listed once as active, with its real address, processors, memory and labels: they are exactly as agreed
    the request is refused because there is no such server: it is refused because there is no such server
  scenarios:
    Every part of the cloud answers a real request:
      name: Every part of the cloud answers a real question
    An agent without its container engine is not ready:
      name: An agent without its engine is not ready
    A server cannot register without its address and size:
      name: A server that does not say what it is cannot register
    A heartbeat from an unknown server is refused:
      name: A heartbeat does not make a server known
operating/scheduler_discovery.feature:
  steps:
    every gateway uses the schedulers from service discovery within 7 seconds: every gateway uses the announced schedulers within 7 seconds
    the leading scheduler loses its entry in the database: the entry of a scheduler is deleted from the database
    the scheduler is healthy again within 60 seconds: the scheduler is complete again within 60 seconds
    no requests fail: no customer was turned away
    no order is lost, duplicated, or carried out although it was refused: no order is lost, doubled, or carried out although it was refused
    the leading scheduler hangs for up to 10 seconds: the leading scheduler freezes for up to 10 seconds
    the DNS server works again: the DNS server is as before
    every pod of the DNS server is stopped for 8 seconds: every instance of the DNS server is stopped for 8 seconds
    no pod of the gateway has restarted: no instance of the gateway has restarted
  scenarios:
    The gateways use exactly the schedulers that service discovery names:
      name: The gateways use exactly the schedulers that are announced
    Service discovery is correct again soon after the leading scheduler is shut down -- @1.1:
      name: The list is right again soon after the leading scheduler is shut down -- @1.1 Changes
      row:
        something happens: the leading scheduler is shut down
        limit: 3 seconds
    Service discovery is correct again soon after the leading scheduler loses its entry in the database -- @1.2:
      name: The list is right again soon after the entry of a scheduler is deleted from the database -- @1.2 Changes
      row:
        something happens: the entry of a scheduler is deleted from the database
        limit: 8 seconds
    Customers keep ordering while all schedulers are replaced:
      name: Customers go on ordering while all schedulers are replaced
    Customers keep ordering at new schedulers while the DNS server is down:
      name: Customers go on ordering at new schedulers while the DNS server is away
    Customers keep ordering while the DNS server answers but knows no names:
      name: Customers go on ordering while the DNS server answers and knows nothing
operating/trusted_connections.feature:
  rules:
    Customers cannot bypass the gateway: Customers cannot go past the gateway
    Schedulers and agents accept only signed messages: Schedulers and agents believe only what is signed
  steps:
    the request is refused because the certificate is not valid: it is refused because the certificate is not valid
    a client checks the certificate of every gateway and scheduler: the certificates of gateways and schedulers are looked up
    each certificate is valid for its owner's name, and for no other name: they are exactly as agreed
    the request is refused because only the gateway may call: it is refused because only the gateway may call
    the request is refused because this port takes no orders: it is refused because this port takes no orders
    the request is refused because a server may use only its own name: it is refused because a server speaks only for itself
    the request is refused because the command was used before, or was not signed just now: it is refused because the command was used before, or was not signed just now
  scenarios:
    The gateway does not answer somebody with no certificate -- @1.1:
      name: The gateway does not answer somebody with no certificate -- @1.1 What is shown
    The gateway does not answer somebody with a self-signed certificate -- @1.2:
      name: The gateway does not answer somebody with a self-signed certificate -- @1.2 What is shown
    The gateway does not answer somebody with a certificate of another authority -- @1.3:
      name: The gateway does not answer somebody with a certificate of another authority -- @1.3 What is shown
    The gateway does not answer somebody with an expired certificate -- @1.4:
      name: The gateway does not answer somebody with an expired certificate -- @1.4 What is shown
    The gateway does not answer somebody with a certificate for servers only -- @1.5:
      name: The gateway does not answer somebody with a certificate for servers only -- @1.5 What is shown
    The gateway does not answer somebody with no encryption -- @1.6:
      name: The gateway does not answer somebody with no encryption -- @1.6 What is shown
    A scheduler takes no order from somebody with no certificate -- @1.1:
      name: A scheduler takes no order of somebody with no certificate -- @1.1 Callers
    A scheduler takes no order from somebody with a certificate of another authority -- @1.2:
      name: A scheduler takes no order of somebody with a certificate of another authority -- @1.2 Callers
    A scheduler takes no order from somebody with an expired certificate -- @1.3:
      name: A scheduler takes no order of somebody with an expired certificate -- @1.3 Callers
    A scheduler takes no order from somebody with the certificate of a customer -- @1.4:
      name: A scheduler takes no order of somebody with the certificate of a customer -- @1.4 Callers
    An agent that has restarted does not obey a command from before the restart:
      name: An agent that has restarted does not obey what it may have forgotten
ordering/capacity.feature:
  steps:
    a customer orders a workload that needs a label that only one server has: a customer orders a workload for a label that only one server has
    a customer orders a workload that needs a port that is free on only one server: a customer orders a workload for a port that is free on only one server
    a customer orders a workload that needs a label that no server has: a customer orders a workload for a label that no server has
    the request is refused because no server has what the workload needs: it is refused because no server offers what it needs
    each of these requests is refused because no server has what the workload needs: it is refused because no server offers what it needs
    no order is lost, duplicated, or carried out although it was refused: no order is lost, doubled, or carried out although it was refused
  scenarios:
    A workload that needs a label that only one server has runs on the server that fits -- @1.1:
      name: A workload for a label that only one server has is placed there -- @1.1 Needs
      row:
        need: a label that only one server has
    A workload that needs a port that is free on only one server runs on the server that fits -- @1.2:
      name: A workload for a port that is free on only one server is placed there -- @1.2 Needs
      row:
        need: a port that is free on only one server
    A workload that fits no server is refused, with a reason for each server:
      name: What no server offers is refused with the reason for each
    When many large orders arrive at once, only those that fit are accepted:
      name: Of many large orders at once only those are accepted that fit
ordering/github_sign_in.feature:
  steps:
    GitHub was called once for each step of the sign-in: GitHub was asked once for each step
    no answer contains a secret of the platform or of GitHub: no answer holds a secret of the platform or of GitHub
    the request is refused because nobody is signed in: it is refused because nobody is signed in
  scenarios:
    Nobody can finish a sign-in without a valid ticket and code:
      name: Nobody finishes a sign-in that was not begun, or is over
ordering/ordering_workloads.feature:
  rules:
    Customers decide when a workload runs, and when it is removed: Customers decide when a workload runs, and when it goes
  steps:
    for 2 seconds the other workloads are not disturbed: for 2 seconds the other workloads are left alone
    the request is refused because another order has this id: it is refused because another order has this id
    each of these requests is refused because there is no such workload: it is refused because there is no such workload
  scenarios:
    A job that takes more memory than was ordered fails, and disturbs no other workload:
      name: A job that takes more memory than was ordered is ended alone
    A customer can run the services of a compose file -- @1.1:
      row:
        something: the services of a compose file
    A customer can run the main branch of a repository -- @1.2:
      row:
        something: the main branch of a repository
    A customer can run another branch of a repository -- @1.3:
      row:
        something: another branch of a repository
    The port and the capacity of a removed workload can be ordered again:
      name: The port and the room of a removed workload can be ordered again
    A removed workload is treated like one that never existed:
      name: A removed workload is as unknown as one that never was
ordering/refused_orders.feature:
  steps:
    a customer hides commands in every text field of an order: a customer hides commands in every text of an order
  scenarios:
    An order with a mistake is refused, and the answer names the wrong field:
      name: Each mistake in an order is refused with the field that has it
ordering/status_and_output.feature:
  steps:
    a customer orders a job that succeeds: a customer orders a job that ends well
    another customer orders a job that succeeds: another customer orders a job that ends well
    customers order 20 quick and slow workloads one after the other: customers order 20 web servers, jobs of a minute and repositories that take half a minute one after the other
  scenarios:
    Status and output show the result of a job that succeeds -- @1.1:
      name: Status and output tell the end of a job that ends well -- @1.1 A good end
      row:
        job: a job that ends well
        status: completed
        other job: a job that ends with an error
    Status and output show the result of a job that ends with an error -- @2.1:
      name: Status and output tell the end of a job that ends with an error -- @2.1 Other ends
      row:
        job: a job that ends with an error
        status: failed
        other job: a job that ends well
    Status and output show the result of a job that prints 5 MB -- @2.2:
      name: Status and output tell the end of a job that prints 5 MB -- @2.2 Other ends
      row:
        job: a job that prints 5 MB
        status: completed
        other job: a job that ends well
surviving/outages_and_updates.feature:
  rules:
    Workloads and accepted orders survive an outage of the database: Workloads and accepted orders outlive the database
  steps:
    the last request is refused because no server has what the workload needs: the last request is refused because no server offers what it needs
    for 10 seconds the other workloads are not disturbed: for 10 seconds the other workloads are left alone
    the leading scheduler hangs for 10 seconds: the leading scheduler freezes for 10 seconds
    no order is lost, duplicated, or carried out although it was refused: no order is lost, doubled, or carried out although it was refused
    the connection to this server is cut for 20 seconds: the way to this server is cut for 20 seconds
    every pod of the database is stopped for 20 seconds: every instance of the database is stopped for 20 seconds
    a pod of the database is killed without warning: an instance of the database is killed without warning
    for 2 seconds the other workloads are not disturbed: for 2 seconds the other workloads are left alone
    a new version of the gateway is deployed: a new version of the gateway is released
    a new version of the scheduler is deployed: a new version of the scheduler is released
    the deployment is complete within 2 minutes: the release is complete within 2 minutes
    no requests fail: no customer was turned away
  scenarios:
    An unreachable server loses its workloads, gets no new ones, and keeps no duplicate:
      name: A silent server loses its workloads, gets no new ones, and keeps no duplicate
    No workload moves when a server is unreachable for a moment:
      name: A short silence of a server moves nothing
    No order is lost or duplicated while the leading scheduler hangs -- @1.1:
      name: No order is lost or doubled while the leading scheduler freezes -- @1.1 Failures
      row:
        something fails: the leading scheduler freezes
        time: 10 seconds
    No order is lost or duplicated while the connection to this server is cut -- @1.2:
      name: No order is lost or doubled while the way to this server is cut -- @1.2 Failures
      row:
        something fails: the way to this server is cut
        time: 20 seconds
    Workloads keep running while the database is down, and no order is lost:
      name: Workloads go on while the database is away, and no order is lost
    New versions of gateway and scheduler are deployed without one failed request:
      name: New versions of gateway and scheduler are released without one failed request
surviving/self_healing.feature:
  rules:
    The platform gives up on a workload that cannot run, and says why: What cannot run is given up, with the reason
  steps:
    for 2 seconds the other workloads are not disturbed: for 2 seconds the other workloads are left alone
    the container engine of this server crashes: the engine of this server crashes
    for 10 seconds the other workloads are not disturbed: for 10 seconds the other workloads are left alone
    a customer orders a program that crashes at once: a customer orders a program that ends at once
  scenarios:
    A workload that was stopped on its server runs again -- @1.1:
      row:
        lost: stopped
    A workload that was killed on its server runs again -- @2.1:
      row:
        lost: killed
    A workload that was deleted on its server runs again -- @2.2:
      row:
        lost: deleted
    The files of a workload survive its repair:
      name: The files of a workload outlive its repair
    All workloads of a busy server run again after the agent of this server crashes -- @1.1:
      name: All workloads of a busy server run after the agent of this server crashes -- @1.1 Restarts
      row:
        something happens: the agent of this server crashes
    All workloads of a busy server run again after the container engine of this server crashes -- @1.2:
      name: All workloads of a busy server run after the engine of this server crashes -- @1.2 Restarts
      row:
        something happens: the engine of this server crashes
    All workloads of a busy server run again after this server is replaced -- @1.3:
      name: All workloads of a busy server run after this server is replaced -- @1.3 Restarts
      row:
        something happens: this server is replaced
    Removing a workload or restarting the agent disturbs no other workload:
      name: Neither a removal nor a new agent touches the neighbours
    The platform gives up on an image that does not exist -- @1.1:
      row:
        something: an image that does not exist
        attempts: '3'
    The platform gives up on a branch that does not exist -- @1.2:
      row:
        something: a branch that does not exist
        attempts: '6'
    A program that always crashes is tried again only when its customer asks:
      name: A program that always ends is tried again only when its customer asks
surviving/speed_under_load.feature:
  rules:
    A removed workload no longer uses memory or disk space: What was needed for a workload is free again afterwards
  steps:
    more than 95 % of the workloads of each kind run within 60 seconds: more than 95 % of each kind run within 60 seconds
    customers order 8 workloads from slow repositories at the same moment: customers order 8 slow repositories at the same moment
  scenarios:
    All requests are answered within five seconds, and almost all within one second:
      name: No request takes five seconds, and hardly any takes one
