# The keys of the profile's `own` section that each scenario of persys-cloud needs. Each acts like the tag
# @needs.own.<key> on the scenario: it is skipped if the profile lacks the key, and --tags can select it by that tag.

operating/monitoring_and_logs.feature:
  Requests, workloads and repairs are counted exactly: [cloud_telemetry]
  Accepted, refused and repaired orders are found by their request IDs: [cloud_telemetry]
  The gateway replaces an invalid request ID: [cloud_telemetry]

operating/readiness.feature:
  A scheduler that starts without the database is not ready: [status_pages]
  An agent without its container engine is not ready: [example_servers, status_pages]
  A server cannot register without its address and size: [signed_messages, example_servers]
  A heartbeat from an unknown server is refused: [signed_messages, example_servers]

operating/scheduler_discovery.feature:
  Service discovery is correct again soon after the leading scheduler <stops or loses its entry>: [several_schedulers, leader]
  No order fails when a scheduler crashes: [several_schedulers, leader]
  Customers keep ordering while all schedulers are replaced: [several_schedulers]
  All schedulers and the database agree who leads: [several_schedulers, leader]
  A leader that wakes up again does not repair what its successor has repaired: [several_schedulers, answer_fields, leader, cloud_telemetry]
  Customers keep ordering at new schedulers while the DNS server is down: [status_pages]
  Customers keep ordering while the DNS server answers but knows no names: [status_pages]
  A gateway that knows no scheduler at all says so and stays up: [status_pages]

operating/trusted_connections.feature:
  The gateway does not answer somebody with <credentials>: [cloud_telemetry]
  No order reaches a false scheduler with <certificate>: [status_pages]
  A scheduler takes no order from somebody with <credentials>: [caller_check, cloud_telemetry]
  A customer cannot order as somebody else: [caller_check, cloud_telemetry]
  Nobody can forge a <message> to <addressee>: [signed_messages, example_servers, cloud_telemetry]
  A server cannot send the <message> of another one: [signed_messages, example_servers]
  The scheduler signs every command that it sends: [signed_messages, example_servers]
  An agent does not obey <command>: [signed_messages, example_servers]
  An agent that has restarted does not obey a command from before the restart: [signed_messages, example_servers]

ordering/capacity.feature:
  A workload that needs <a label or port> runs on the server that fits: [several_servers]
  A workload that fits no server is refused, with a reason for each server: [answer_fields]
  When many large orders arrive at once, only those that fit are accepted: [reserved_capacity, example_servers, answer_fields]
  Equal workloads are spread over all servers, and counted: [several_servers, cloud_telemetry]
  A server that joins while customers order gets new workloads: [several_servers, example_servers, cloud_telemetry]
  Ten equal workloads are spread over all servers: [several_servers]

ordering/github_sign_in.feature:
  A person signs in and sees the repositories that GitHub has: [github_standin, repositories]
  Nobody can finish a sign-in without a valid ticket and code: [github_standin, status_pages, cloud_telemetry]
  The list of repositories stays closed to somebody with <credentials>: [github_standin, repositories]

ordering/ordering_workloads.feature:
  A job that takes more memory than was ordered fails, and disturbs no other workload: [example_servers, answer_fields]
  A customer can run <a kind of workload>: [answer_fields, repositories]
  Services are not shown as running while one of them cannot start: [answer_fields]
  A stopped workload serves on the same port when it is started again: [answer_fields, stop_and_start]
  The port and the capacity of a removed workload can be ordered again: [workload_routes]
  A removed workload is treated like one that never existed: [answer_fields, workload_routes]

ordering/refused_orders.feature:
  An order with a mistake is refused, and the answer names the wrong field: [example_servers, answer_fields]
  Commands that are hidden in an order are not executed on a server: [example_servers, answer_fields, server_files, github_standin, repositories, output]

ordering/status_and_output.feature:
  Status and output show the result of <job>: [answer_fields, output]
  The status shows what somebody has done on the server: [answer_fields]
  Slow workloads are accepted at once, and their progress is shown: [answer_fields, repositories]

surviving/outages_and_updates.feature:
  An unreachable server loses its workloads, gets no new ones, and keeps no duplicate: [several_servers, example_servers, answer_fields]
  No workload moves when a server is unreachable for a moment: [several_servers, example_servers]
  No order is lost or duplicated while <something fails>: [example_servers, leader]
  New versions of gateway and scheduler are deployed without one failed request: [workload_routes]

surviving/self_healing.feature:
  A workload that was <stopped, killed or deleted> on its server runs again: [answer_fields, cloud_telemetry]
  The statistics count each repair, and nothing else: [repair_statistics, cloud_telemetry]
  All workloads of a busy server run again after <something fails>: [example_servers, repositories]
  Only the lost workload is repaired: [answer_fields, stop_and_start]
  Removing a workload or restarting the agent disturbs no other workload: [answer_fields, stop_and_start, workload_routes]
  The platform gives up on <a missing image or branch>: [answer_fields, repositories, cloud_telemetry]
  A program that always crashes is tried again only when its customer asks: [answer_fields, stop_and_start, cloud_telemetry]

surviving/speed_under_load.feature:
  Slow repositories do not hold up a web server: [repositories]
