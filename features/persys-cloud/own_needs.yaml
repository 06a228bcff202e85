# The keys of the profile's `own` section that each scenario of persys-cloud needs. Each acts like the tag
# @needs.own.<key> on the scenario: it is skipped if the profile lacks the key, and --tags can select it by that tag.

operating/monitoring_and_logs.feature:
  Requests, workloads and repairs are counted exactly: [example_servers, answer_fields, cloud_telemetry]
  Accepted, refused and repaired orders are found by their request IDs: [example_servers, answer_fields, cloud_telemetry]
  The gateway replaces an invalid request ID: [cloud_telemetry]
  The keys of the platform and of its customers stay secret while they are used: [example_servers, answer_fields]

operating/readiness.feature:
  A scheduler that starts without the database is not ready: [status_pages]
  An agent without its container engine is not ready: [example_servers, answer_fields, status_pages]
  Each server is listed with its real size and labels: [example_servers]
  A server cannot register without its address and size: [signed_messages, example_servers, answer_fields]
  A heartbeat from an unknown server is refused: [signed_messages, example_servers, answer_fields]

operating/scheduler_discovery.feature:
  The gateways use exactly the schedulers that service discovery names: [example_servers, answer_fields, status_pages]
  Service discovery is correct again soon after the leading scheduler <stops or loses its entry>: [several_schedulers, status_pages, leader]
  No order fails when a scheduler crashes: [several_schedulers, example_servers, answer_fields, leader]
  Customers keep ordering while all schedulers are replaced: [several_schedulers, example_servers, answer_fields, status_pages]
  All schedulers and the database agree who leads: [several_schedulers, example_servers, answer_fields, leader]
  A leader that wakes up again does not repair what its successor has repaired: [several_schedulers, example_servers, answer_fields, status_pages, leader, cloud_telemetry]
  Customers keep ordering at new schedulers while the DNS server is down: [example_servers, answer_fields, status_pages]
  Customers keep ordering while the DNS server answers but knows no names: [example_servers, answer_fields, status_pages]
  A gateway that knows no scheduler at all says so and stays up: [example_servers, answer_fields]

operating/trusted_connections.feature:
  The gateway does not answer somebody with <credentials>: [example_servers, cloud_telemetry]
  No order reaches a false scheduler with <certificate>: [example_servers, answer_fields]
  A scheduler takes no order from somebody with <credentials>: [caller_check, example_servers, answer_fields, cloud_telemetry]
  The port for agents takes no orders: [caller_check, example_servers, answer_fields]
  A customer cannot order as somebody else: [caller_check, example_servers, answer_fields, cloud_telemetry]
  Nobody can forge a <message> to <addressee>: [signed_messages, example_servers, answer_fields, cloud_telemetry]
  A server cannot send the <message> of another one: [signed_messages, example_servers, answer_fields]
  The scheduler signs every command that it sends: [signed_messages, example_servers, answer_fields]
  An agent does not obey <command>: [signed_messages, example_servers, answer_fields]
  An agent that has restarted does not obey a command from before the restart: [signed_messages, example_servers, answer_fields]

ordering/capacity.feature:
  every scenario: [example_servers, answer_fields]
  A workload that needs <a label or port> runs on the server that fits: [several_servers, cloud_telemetry]
  When many large orders arrive at once, only those that fit are accepted: [reserved_capacity]
  Equal workloads are spread over all servers, and counted: [several_servers, cloud_telemetry]
  A server that joins while customers order gets new workloads: [several_servers, cloud_telemetry]

ordering/github_sign_in.feature:
  A person signs in and sees the repositories that GitHub has: [github_standin, repositories]
  Nobody can finish a sign-in without a valid ticket and code: [github_standin, answer_fields, status_pages, cloud_telemetry]
  The list of repositories stays closed to somebody with <credentials>: [github_standin, answer_fields, repositories]

ordering/ordering_workloads.feature:
  every scenario: [example_servers, answer_fields]
  A customer can run <a kind of workload>: [repositories]
  A stopped workload serves on the same port when it is started again: [stop_and_start]
  The port and the capacity of a removed workload can be ordered again: [workload_routes]
  A removed workload is treated like one that never existed: [workload_routes]

ordering/refused_orders.feature:
  every scenario: [example_servers, answer_fields]
  Commands that are hidden in an order are not executed on a server: [server_files, github_standin, repositories, output]

ordering/status_and_output.feature:
  every scenario: [example_servers, answer_fields]
  Status and output show the result of <job>: [output]
  Slow workloads are accepted at once, and their progress is shown: [repositories]

surviving/outages_and_updates.feature:
  every scenario: [example_servers, answer_fields]
  An unreachable server loses its workloads, gets no new ones, and keeps no duplicate: [several_servers]
  No workload moves when a server is unreachable for a moment: [several_servers]
  No order is lost or duplicated while <something fails>: [leader]
  New versions of gateway and scheduler are deployed without one failed request: [workload_routes]

surviving/self_healing.feature:
  every scenario: [example_servers, answer_fields]
  A workload that was <stopped, killed or deleted> on its server runs again: [cloud_telemetry]
  The statistics count each repair, and nothing else: [repair_statistics, cloud_telemetry]
  All workloads of a busy server run again after <something fails>: [repositories]
  Only the lost workload is repaired: [stop_and_start]
  Removing a workload or restarting the agent disturbs no other workload: [stop_and_start, workload_routes]
  The platform gives up on <a missing image or branch>: [repositories, cloud_telemetry]
  A program that always crashes is tried again only when its customer asks: [stop_and_start, cloud_telemetry]

surviving/speed_under_load.feature:
  every scenario: [example_servers, answer_fields]
  Twenty orders at the same moment are carried out: [repositories]
  Almost all orders of a busy time are carried out: [workload_routes, repositories]
  Slow repositories do not hold up a web server: [repositories]
  The platform is as small and as quick after 200 workloads as before: [output, workload_routes, cloud_telemetry]
