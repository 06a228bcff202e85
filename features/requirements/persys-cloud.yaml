# The promises of persys-cloud. The sabotages that must break them are in
# support/holdfast_examples/persys_cloud/sabotages.
# Customers order containers through a gateway, a scheduler places them on servers, an agent on each server runs them,
# and the platform keeps them running.
# A rejected request must change no record and no container. The checks never rely on the platform's response alone.
# "Customers order 20 times a second" means one new order a second, sent 20 times, because each new one starts a container.
#
# Terms:
#   workload           what a customer has ordered
#   server             one agent with its container engine
#   database           etcd
#   service discovery  CoreDNS, which reads from etcd
#
# Keys:
#   limit     the business limit, never scaled; if it depends on the platform's settings, the formula follows it
#   limit_in_words  optional: the limit in plain sentences, for the manual. `limit` never changes its words, because
#             results.json exports it. Change both together.
#   refusal   the negative case: what must be rejected or must not count as a pass; if the promise is itself about
#             rejecting something, what must still work
#   harm      none | disruptive (something is stopped or reconfigured, and then restored)
#   judged_by if a scenario tests several promises: phrases from Then steps that check only the promises that list them.
#             Any other step checks them all.

requirements:

# ------------------------------------------------------------------ Platform readiness
- id: PC-101
  capability: Platform readiness
  title: All components of the platform are ready, and one that cannot work yet reports what it is missing.
  source: "document, scenario 1 step 1; wait-for-services.sh"
  priority: P0
  evidence:
    - the readiness endpoint of every pod, and a real request to every component (a list of workloads, a DNS query, a
      database read)
    - no restart since deployment
    - a scheduler started without the database, and an agent whose container engine hangs, stay unready and report why;
      pods that were already running stay ready
  limit: 5 s for all answers; ready 15 s after the missing part is back
  limit_in_words: Each response takes at most 5 s. A component is ready within 15 s after the one that it needs is back.
  refusal: a component that is Ready in Kubernetes but does not respond counts as not ready
  harm: disruptive
- id: PC-105
  capability: Platform readiness
  title: A new server registers with its real size and labels and can then run workloads.
  source: "document, scenario 1 step 2"
  priority: P0
  evidence:
    - the list of servers names each one once, active, with the size and labels of its own settings and a fresh
      heartbeat
    - its name resolves to its address in service discovery, and a workload runs on it
  limit: 10 s after the start of its agent
  limit_in_words: A server is registered within 10 s after its agent starts.
  refusal: >-
    a registration with a missing field or an impossible size stores nothing; the heartbeat of an unknown server is
    rejected
  judged_by: [server is registered]
  harm: none

# ------------------------------------------------------------------ Ordering workloads
- id: PC-111
  capability: Ordering workloads
  title: A workload that a customer orders is running within ten seconds.
  source: "document, scenario 1 steps 3 to 6; basic_workflow; Go suite (id returned, container listed after 10 s)"
  priority: P0
  evidence:
    - the response has an id and a server; exactly one container with that id, on that server and on no other
    - the ordered port serves the page of the ordered image, and the status is Running
  limit: accepted within 2 s, running and answering within 10 s
  limit_in_words: The order is accepted within 2 s. The workload runs and responds within 10 s.
  refusal: the same order without a certificate is not accepted
  harm: none
- id: PC-112
  capability: Ordering workloads
  title: A container runs with exactly the settings that the customer ordered.
  source: "document, scenario 1 (correct configuration); simple-nginx"
  priority: P0
  evidence:
    - the image, command, environment variables, ports, volumes, labels and limits are the same in the order, the record
      and the container
    - the container reports its own environment variables; a file in its volume survives a repair
    - a container that exceeds its memory limit is killed, and the others keep running
  limit: no difference
  limit_in_words: The workload has exactly the settings that were ordered.
  refusal: the container has no variable, port, volume or privilege that was not ordered
  harm: none
- id: PC-117
  capability: Ordering workloads
  title: A workload is started only once, however often the same order is sent.
  source: "document, scenario 4 step 4; scenario 3 (several schedulers)"
  priority: P0
  evidence:
    - one order sent ten times at once through both schedulers, and again later; one record, one container, one start at
      the engine
    - all responses name the same workload and server
  limit: 1 container
  limit_in_words: Exactly one container is started.
  refusal: the same id with different content is rejected, and the running container stays
  harm: none
- id: PC-118
  capability: Ordering workloads
  title: Customers can stop, start and remove a workload, and nothing remains of a removed one.
  source: "document, objective 4 (life cycle); proper clean-up"
  priority: P0
  evidence:
    - after a stop, nothing runs and the status shows it; after a start, the workload responds on the same port
    - after a removal, no record, container or volume remains, and its port and capacity can be ordered again
  limit: 15 s for each step
  limit_in_words: Stopping, starting and removing each take at most 15 s.
  refusal: an unknown workload is "not found"; a second removal changes nothing
  judged_by: [the removed workload is left]
  harm: none
- id: PC-119
  capability: Ordering workloads
  title: Customers can run a single container, an application of several containers, or one from a Git repository.
  source: "document, test data (simple-nginx, complex-app, git-repo); scenario 7 step 3"
  priority: P1
  evidence:
    - each service of the application has one running container, and shows the variables DB_HOST and API_KEY
    - the repository was cloned, and the page served is the one of the ordered branch
  limit: running within 60 s
  limit_in_words: The workload runs within 60 s.
  refusal: Running is shown only when all services run
  judged_by: [the status showed]
  harm: none

# ------------------------------------------------------------------ Status and output
- id: PC-114
  capability: Status and output
  title: The status that a customer sees is the real state of the container.
  source: "document, scenario 1 steps 6 and 7 (status in etcd, monitoring); scenario 4 step 5"
  priority: P0
  evidence:
    - the API response, the record and the container engine are compared for a running, a finished, a failed and a
      stopped workload, and after changes made at the engine
    - every change of the record from order to removal has a reason, and a workload leaves Completed or Failed only at a
      customer's request
  limit: 4 s (monitor interval + 3 s)
  limit_in_words: The status shows each change within 4 s.
  refusal: Running is never shown before the container ran
  judged_by: [the status showed]
  harm: none
- id: PC-401
  capability: Status and output
  title: A workload that is slow to start is accepted immediately, and the customer can follow its progress.
  source: "document, scenario 4 steps 1 to 3 (immediate response, no HTTP time-outs, status updates)"
  priority: P0
  evidence:
    - 20 orders, among them applications from a repository that takes 30 s to clone and jobs that run for 60 s
    - the status shows the work in progress, and neither Running nor a failure before its end
  limit: accepted within 2 s, none after more than 5 s; 0 time-outs
  limit_in_words: Each order is accepted within 2 s, and no request times out.
  refusal: an order for a server that is down is queued or rejected with the reason, never accepted and forgotten
  harm: none
- id: PC-404
  capability: Status and output
  title: Customers can read a workload's output and see how it ended.
  source: "document, scenario 4 step 5 (logs and status)"
  priority: P1
  evidence:
    - the output lines are in order; the status is Completed, or Failed with the exit code
    - 5 MB of output is truncated and marked as such, so the record stays small
  limit: visible within 5 s; record of 16 KiB at most
  limit_in_words: The output can be read within 5 s. The workload's record has at most 16 KiB.
  refusal: the output of one workload never appears under another
  judged_by: [what their jobs have printed]
  harm: none

# ------------------------------------------------------------------ Trusted connections
- id: PC-201
  capability: Trusted connections
  title: The gateway serves only clients with a valid certificate issued by the platform.
  source: "document, scenario 2 steps 1 and 5"
  priority: P0
  evidence:
    - clients connect with no certificate, a self-signed one, one from another CA, an expired one, a server-only one,
      and without TLS, each on a new connection
    - the gateway counts each rejection with its reason, and no request reaches the scheduler
  limit: refused within 2 s
  limit_in_words: The request is rejected within 2 s.
  refusal: a client with a valid certificate is still served
  harm: none
- id: PC-202
  capability: Trusted connections
  title: A fake gateway or scheduler is detected and receives no data.
  source: "document, scenario 2 steps 1 and 2"
  priority: P0
  evidence:
    - the certificates of gateway and schedulers are valid for their names and for no other
    - service discovery lists a fake scheduler (wrong CA, wrong name); not one byte of a request reaches it, and a real
      one gets the order
  limit: answer within 5 s
  limit_in_words: Each response takes at most 5 s.
  refusal: an order is never sent over a connection that was not verified
  harm: disruptive
- id: PC-203
  capability: Trusted connections
  title: Customers cannot bypass the gateway and use the scheduler directly.
  source: "document, scenario 2 steps 2 and 5"
  priority: P0
  evidence:
    - direct calls without certificate, with an untrusted or expired one, and with a customer's valid one; nothing is
      stored
    - the scheduler's open port has no workload API; a customer who sends a forged client name is logged under the real
      one
  limit: refused within 2 s
  limit_in_words: The request is rejected within 2 s.
  refusal: the same order through the gateway is accepted
  harm: none
- id: PC-205
  capability: Trusted connections
  title: Schedulers and servers accept each other's messages only with a valid signature.
  source: "document, scenario 2 steps 3 and 5 (HMAC)"
  priority: P0
  evidence:
    - commands, registrations and heartbeats without signature, with a wrong key, or with another body, path, method or
      recipient than was signed
    - no container or record is created; each rejection is counted with its reason
    - holdfast independently verifies the signatures of the scheduler's real commands
  limit: refused within 1 s
  limit_in_words: The request is rejected within 1 s.
  refusal: a server cannot impersonate another; a correctly signed message is accepted
  harm: none
- id: PC-206
  capability: Trusted connections
  title: A signed command works only once, and only for a short time.
  source: "document, scenario 2 step 3"
  priority: P0
  evidence:
    - a command is replayed byte for byte; others are signed too early, too late, or before the agent's restart
    - the original command took effect once
  limit: 10 s (signature window), 0.5 s more or less
  limit_in_words: A signature is valid for 10 s, give or take 0.5 s.
  refusal: a command just inside the signature window is accepted
  harm: disruptive

# ------------------------------------------------------------------ GitHub sign-in
- id: PC-221
  capability: GitHub sign-in
  title: People can sign in with GitHub and see their repositories.
  source: "document, scenario 2 step 4 (OAuth)"
  priority: P0
  evidence:
    - the OAuth flow runs from the sign-in link to the platform's token; the list of repositories matches that of the
      mock GitHub
    - the mock counts one authorisation, one token exchange and one user lookup; no response contains a GitHub token
  limit: 5 s for the whole sign-in
  refusal: without the token, access to the list is denied
  harm: none
- id: PC-222
  capability: GitHub sign-in
  title: Forged, expired and reused sign-ins are rejected.
  source: "document, scenario 2 steps 4 and 5"
  priority: P1
  evidence:
    - an OAuth callback with an unknown, missing, used or expired state, or a bad code; no token is issued
    - platform token altered, expired, unsigned, or signed with another key or for another issuer; GitHub is not called
  limit: refused within 2 s
  limit_in_words: The request is rejected within 2 s.
  refusal: a valid sign-in still works
  harm: none

# ------------------------------------------------------------------ Scheduler discovery
- id: PC-302
  capability: Scheduler discovery
  title: Service discovery lists all running schedulers and no others.
  source: "document, scenario 3 steps 1 and 2 (CoreDNS with etcd)"
  priority: P1
  evidence:
    - names and addresses found by DNS match the running schedulers exactly, and each address accepts a verified
      connection
    - checked after a graceful shutdown, after a crash, and after a change of the entry in the database
  limit: 3 s after an orderly end, 8 s after a crash (announcement lease + DNS cache + 1 s)
  limit_in_words: >-
    Service discovery is right within 3 s after a graceful shutdown, and within 8 s after any other failure.
  refusal: a query for an unknown name reports that it does not exist
  judged_by: [service discovery names]
  harm: disruptive
- id: PC-303
  capability: Scheduler discovery
  title: The gateway finds the schedulers by itself.
  source: "document, scenario 3 step 3 (schedulers discovered automatically)"
  priority: P0
  evidence:
    - the gateway lists exactly the registered addresses, and one of them handles the next order
    - the log of the DNS server shows the gateway's queries
  limit: 7 s (discovery interval + DNS cache + 3 s)
  limit_in_words: Every gateway uses the current schedulers within 7 s.
  refusal: the configured address is not used while service discovery works
  judged_by: [every gateway uses]
  harm: none
- id: PC-304
  capability: Scheduler discovery
  title: When a scheduler crashes or all are replaced, customers can order again within five seconds.
  source: "document, scenario 3 step 4 (several schedulers); chaos tests"
  priority: P1
  evidence:
    - customers order 20 times a second while the scheduler in use is killed, and while all are replaced one by one
    - every accepted order has one record and one container, at the first success and when all schedulers are back
  limit: 5 s without an accepted order; 0 lost, 0 doubled
  limit_in_words: Orders are accepted again within 5 s. No order is lost or duplicated.
  refusal: a dead address in service discovery makes no order fail
  judged_by: [served again, requests fail]
  harm: disruptive
- id: PC-305
  capability: Scheduler discovery
  title: Only one scheduler at a time repairs workloads, and another takes over when it fails.
  source: "document, scenario 3 step 4 (several schedulers handled correctly)"
  priority: P1
  evidence:
    - in each of 100 polls exactly one scheduler is the leader, and the database names the same one
    - a stopped container is started once, even when a frozen leader resumes
  limit: new leader within 6 s (leader lease + 2 s); never two that act
  limit_in_words: Another scheduler leads within 6 s. Two schedulers never act as the leader at the same time.
  refusal: a former leader does not act on stale state
  judged_by: [another scheduler leads, a second time]
  harm: disruptive
- id: PC-306
  capability: Scheduler discovery
  title: When service discovery fails, the gateway uses the configured scheduler address and no order is lost.
  source: "document, scenario 3 step 5 (fallback to configured address)"
  priority: P1
  evidence:
    - customers order 20 times a second while DNS is down and all schedulers are replaced, and while DNS responds but
      has no records
    - the gateway reports which source it uses; every accepted order is there afterwards
  limit: 5 s without an accepted order; discovery in use again after 7 s (as PC-303)
  limit_in_words: Orders are accepted again within 5 s. The gateways use service discovery within 7 s after DNS is back.
  refusal: with neither DNS nor a configured address every order is rejected within 5 s, and the gateway stays up
  harm: disruptive

# ------------------------------------------------------------------ Self-healing
- id: PC-501
  capability: Self-healing
  title: A workload runs again by itself after its container was stopped, killed or deleted.
  source: "document, scenario 5 steps 1 to 4; reconciliation; reconciliation time"
  priority: P0
  evidence:
    - the workload's port is polled continuously; for each kind of fault, the time until it responds steadily again is
      measured
    - the new container has the same image, variables, ports and volumes, and the record shows the repair
  limit: 13 s (monitor interval + repair interval + 10 s)
  limit_in_words: The workload runs again within 13 s.
  refusal: the container engine's restart policy is off, so only the platform can have made the repair
  judged_by: [has repaired, has answered again, shows a successful repair]
  harm: none
- id: PC-503
  capability: Self-healing
  title: Self-healing does not touch healthy, stopped or finished workloads, nor containers that the platform did not start.
  source: "document, scenario 1 step 7 (reconciliation if needed); scenario 5"
  priority: P1
  evidence:
    - same container and start time through five reconciliation cycles, a removal, and a restart of the agent; one
      unmanaged container has a similar name
    - the record of the healthy workload shows no repair attempt
  limit: five repair cycles (10 s)
  limit_in_words: The other workloads are not disturbed during 10 s, which is five repair cycles.
  refusal: a workload that fails during the same period is repaired, which proves that self-healing was active
  judged_by: [are not disturbed]
  harm: disruptive
- id: PC-505
  capability: Self-healing
  title: A workload that cannot run is retried a few times, then reported as failed with the reason.
  source: "document, scenario 5 step 5 and error handling; scenario 6 step 1"
  priority: P1
  evidence:
    - unknown image, unknown branch, and a program that exits immediately; attempts and back-off delays are counted at
      the engine, or at the agent
    - the reason names the image, the branch or the exit code; other workloads start in their usual time meanwhile
  limit: 5 repairs after growing pauses (3 attempts for an image); Failed within 60 s
  limit_in_words: >-
    The workload is tried 6 times with growing pauses, or 3 times if its image is missing. It is shown as failed within
    60 s.
  refusal: after that nothing is started for 20 s, until a customer asks for it
  harm: none
- id: PC-506
  capability: Self-healing
  title: The repair statistics match what was really repaired.
  source: "document, scenario 5 (reconciliation statistics); reconciliation time"
  priority: P1
  evidence:
    - three workloads are made to fail; each repair counter increases by exactly the number of such faults, and the
      error counter does not
    - the reported durations are within 2 s of holdfast's measurements
  limit: equal numbers
  limit_in_words: The repair counters rise by exactly the number of repairs.
  refusal: healthy workloads count neither as repairs nor as errors
  judged_by: [shows a successful repair]
  harm: none
- id: PC-508
  capability: Self-healing
  title: After a server restarts, all its workloads run again, each exactly once.
  source: "document, scenario 5 step 5; scenario 4 (background execution)"
  priority: P1
  evidence:
    - agent restarted, engine restarted, whole server replaced; each with running workloads, and eleven that wait for a
      Git clone
    - one container for each workload; those on other servers were not restarted
  limit: 60 s
  limit_in_words: Every workload runs exactly once within 60 s.
  refusal: no workload counts as finished or removed because its container was missing for a moment
  harm: disruptive

# ------------------------------------------------------------------ Refused orders
- id: PC-601
  capability: Refused orders
  title: An invalid order is rejected with the reason, changes nothing and does not affect other customers.
  source: "document, scenario 6 step 1; error_handling (error response, system stability)"
  priority: P0
  evidence:
    - missing name or image, unknown kind or field, bad port, broken JSON, impossible size, host path as volume,
      privileged application, too long
    - the response names the field, in the standard error format, without paths, addresses or source code
    - 20 invalid requests a second run alongside 5 valid ones, and do not slow them down
  limit: refused within 1 s; 0 failed good requests in 15 s
  limit_in_words: An invalid order is rejected within 1 s. During 15 s of invalid orders, no valid order fails.
  refusal: the valid counterpart of each invalid order is accepted
  harm: none
- id: PC-602
  capability: Refused orders
  title: Commands hidden in an order are never executed on the platform's own servers.
  source: "beyond; document, plan phase 4 (security tests)"
  priority: P1
  evidence:
    - shell metacharacters, options and line breaks in name, command, variables, branch, repository address and folder
    - no file named in that text is created, and no address in it is called
  limit: none of them
  limit_in_words: None of the hidden commands is run.
  refusal: >-
    the same text run inside the customer's own container leaves its trace there, which proves that the detection works
  harm: none

# ------------------------------------------------------------------ Outages and updates
- id: PC-509
  capability: Outages and updates
  title: When a server fails, its workloads move to another one, and none runs twice after it returns.
  source: "document, scenario 6 step 3 (agent unavailable); scenario 5 step 5"
  priority: P1
  evidence:
    - the server is shown as inactive and its workloads as unknown; then they run and respond elsewhere, and new ones
      start there
    - a workload that fits only the failed server is shown as waiting
    - after recovery one container for each workload, on the server that the record names
  limit: shown within 10 s, running elsewhere within 26 s (6 s of silence + 2 s, and the time to start); no duplicate 15 s after the return
  limit_in_words: >-
    The server is shown as inactive within 10 s, and its workloads run elsewhere within 26 s. Within 15 s after it
    returns, no workload runs twice.
  refusal: neither a short gap in heartbeats nor a database outage moves any workload
  judged_by: [is shown as inactive, run on other servers]
  harm: disruptive
- id: PC-621
  capability: Outages and updates
  title: During a network failure, customers get a response within five seconds, and no order is lost or duplicated.
  source: "document, scenario 6 step 2"
  priority: P1
  evidence:
    - the scheduler in use frozen for 10 s; the connection to one server cut for 20 s; the effect of both faults is
      verified
    - every accepted order has one record and one container afterwards
  limit: every answer within 5 s; orders work 10 s after the end, and waiting workloads run 20 s after it
  limit_in_words: >-
    Each response takes at most 5 s. After the fault ends, orders are accepted within 10 s, and waiting workloads run
    within 20 s.
  refusal: no order that was rejected runs
  harm: disruptive
- id: PC-623
  capability: Outages and updates
  title: When the platform's database fails, workloads keep running and no accepted order is lost.
  source: "document, scenario 6 step 4 (etcd failures)"
  priority: P1
  evidence:
    - database killed, and down for 20 s, while customers order 20 times a second; containers keep running and
      responding, and nothing is repaired without the database
    - every accepted order is there and runs at the first success and after a restart of schedulers and database
  limit: every answer within 5 s; orders work 15 s after the return; 0 lost
  limit_in_words: >-
    Each response takes at most 5 s. Orders are accepted within 15 s after the database is back. No order is lost.
  refusal: orders are rejected with the reason meanwhile, and none of these runs later
  harm: disruptive
- id: PC-710
  capability: Outages and updates
  title: The gateway and the schedulers can be updated without a failed request.
  source: "beyond; document, plan phase 4 (production-like)"
  priority: P1
  evidence:
    - 50 requests a second, on new and on keep-alive connections, while every pod is replaced
    - a request that is in flight when its pod terminates is completed
  limit: 0 failed
  limit_in_words: No request fails.
  refusal: an update in which no pod changed proves nothing
  harm: disruptive

# ------------------------------------------------------------------ Capacity
- id: PC-651
  capability: Capacity
  title: A workload runs only on a server that offers what it needs.
  source: "document, scenario 1 step 4 (scheduling)"
  priority: P0
  evidence:
    - workloads ask for labels that only one server has, and for a port that is taken on the other; the record, the
      container engine and the scheduler's log agree on the placement
  limit: decided within 2 s
  limit_in_words: The order is accepted or rejected within 2 s.
  refusal: an order that no server can satisfy is rejected, with the reason for each server
  harm: none
- id: PC-652
  capability: Capacity
  title: No server accepts more workloads than it has capacity for, even when many are ordered at once.
  source: "document, scenario 6 step 5 (resource exhaustion)"
  priority: P1
  evidence:
    - 20 large orders at once through both schedulers where 8 fit; exactly 8 are accepted and run
    - the sum of ordered CPUs and memory stays within each server's size at every change of the database
  limit: 0 overbooked moments; freed room can be used within 15 s
  limit_in_words: No server is ever overbooked. The room of a removed workload can be used again within 15 s.
  refusal: the others are rejected with the resource that each server lacks; a smaller one still fits
  harm: none
- id: PC-654
  capability: Capacity
  title: Workloads are spread over all servers, and a server added under load gets new ones.
  source: "document, scenario 7 step 5 (scaling)"
  priority: P1
  evidence:
    - 30 identical workloads on two servers; a third server joins while customers keep ordering
  limit: difference of 4 at most; first workload on the new server within 15 s
  limit_in_words: >-
    The fullest server has at most 4 workloads more than the emptiest. A new server runs its first workload within 15 s.
  refusal: an inactive server gets none
  judged_by: [the fullest server]
  harm: disruptive

# ------------------------------------------------------------------ Speed under load
- id: PC-702
  capability: Speed under load
  title: The platform starts more than ten workloads a minute, and more than 95 % of them succeed.
  source: "document, performance criteria; scenario 7 steps 1 and 3"
  priority: P1
  evidence:
    - 20 orders at once; 30 a minute for two minutes, of all three kinds; each is tracked until it runs, and each kind
      is counted separately
    - the platform's own metrics and the engines show the same numbers
  limit: "> 10 a minute, > 95 % success"
  limit_in_words: More than 10 workloads start each minute, and more than 95 % of each kind run.
  refusal: >-
    a kind that the platform does not know is rejected at once; slow repositories do not hold up single containers
  harm: none
- id: PC-703
  capability: Speed under load
  title: Every request is answered within five seconds, and 95 % of them within one second.
  source: "document, performance criteria (response time < 5 s); scenario 7 step 4"
  priority: P0
  evidence:
    - at least 1000 requests over all endpoints of the gateway, each sent at its scheduled time; percentiles for each
      endpoint
  limit: 5 s and 1 s
  limit_in_words: Every request takes at most 5 s, and the p95 latency is at most 1 s.
  refusal: any slower response is reported with its request id
  harm: none
- id: PC-707
  capability: Speed under load
  title: Memory and other resources stay within their limits under load, and are released afterwards.
  source: "document, performance criteria (resource usage, no memory leaks); scenario 7 step 2"
  priority: P1
  evidence:
    - memory, CPU time, open files, threads, disk and database size before, during and 60 s after
    - 200 workloads are ordered, print output and are removed, after a warm-up; the last 50 calls compared with the
      first 50
  limit: memory 20 % above the warm level at most; files, threads and records back to the start; last calls 20 % or 50 ms slower at most
  limit_in_words: >-
    Memory ends at most 20 % above its level after the warm-up. Open files, threads and records return to their earlier
    numbers. The last orders are at most 20 % or 50 ms slower than the first.
  refusal: a series with gaps of more than 10 s proves nothing
  judged_by: [their earlier level, the last orders took]
  harm: none

# ------------------------------------------------------------------ Monitoring and logs
- id: PC-213
  capability: Monitoring and logs
  title: Every denied access attempt is logged, and the logs never contain a password or key.
  source: "document, scenario 2 (authentication errors logged); comprehensive logging"
  priority: P1
  evidence:
    - one line for each kind of rejection (certificate, caller, signature, sign-in), with its reason
    - search for every secret of the platform, plain and encoded, in all logs and responses; the report masks each of
      them
  limit: line within 2 s; 0 secrets
  limit_in_words: Each rejection is logged within 2 s. No secret is found in the logs.
  refusal: a planted value is found in its container and in no log, which proves that the search works
  judged_by: [each refusal is logged]
  harm: none
- id: PC-801
  capability: Monitoring and logs
  title: The platform's metrics show the true numbers of requests, workloads and repairs.
  source: "document, scenario 1 (monitoring); key metrics"
  priority: P0
  evidence:
    - metrics of all components before and after a known number of requests, workloads and repairs
    - 200 workloads add no new series
  limit: equal numbers; answer within 2 s
  limit_in_words: The metrics match the real numbers exactly, and are served within 2 s.
  refusal: a missing metric is a failure, not a zero
  judged_by: [the number of metrics]
  harm: none
- id: PC-802
  capability: Monitoring and logs
  title: An order can be followed through the logs of all components by its request ID.
  source: "document, reliability criteria (comprehensive logging, clear errors)"
  priority: P1
  evidence:
    - an accepted, a rejected and a repaired workload in the logs of gateway, scheduler and agent, in chronological
      order
    - every line of the run can be parsed; a healthy run has no error
  limit: 5 s
  limit_in_words: The logs show the order's steps within 5 s.
  refusal: an invalid request id is replaced, not propagated
  harm: none

# Maps each item of the product owner's document, in its wording, to the promises that cover it. An item is a list of
# ids, or {ids, how} if it is tested differently than the document describes; the report shows `how` with the verdict.
document:
  objectives:
    full system integration: [PC-111]
    authentication flow with mTLS, HMAC and OAuth: [PC-201, PC-205, PC-221]
    service discovery with CoreDNS: [PC-303]
    workload life cycle: [PC-111, PC-118]
    reconciliation: [PC-501]
    error handling: [PC-601, PC-621]
    performance under load: [PC-702, PC-703]
  architecture:
    test client persys-cli: {ids: [PC-111], how: "holdfast is the client, with a customer's certificate"}
    API gateway with mTLS: [PC-201]
    prow scheduler with CoreDNS: [PC-302, PC-303]
    persys-agent with HMAC: [PC-205]
    Docker containers: {ids: [PC-111], how: "podman, which speaks Docker's API"}
  scenario 1, basic workflow:
    start all components: [PC-101]
    register the agent node: [PC-105]
    create a workload through the gateway: [PC-111]
    verify scheduling: [PC-651]
    verify container execution: [PC-111]
    verify monitoring and status updates: [PC-114, PC-801]
    verify reconciliation if needed: [PC-501, PC-503]
    expected, created and executed: [PC-111]
    expected, correct configuration: [PC-112]
    expected, status tracked in etcd: [PC-114]
    expected, monitoring works: [PC-801]
  scenario 2, authentication flow:
    mTLS between client and gateway: [PC-201, PC-202]
    mTLS between gateway and prow: [PC-202, PC-203]
    HMAC between prow and agent: [PC-205, PC-206]
    OAuth for GitHub: [PC-221]
    invalid authentication: [PC-201, PC-203, PC-205, PC-206, PC-222]
    expected, valid requests succeed: [PC-201, PC-205, PC-221]
    expected, invalid requests refused: [PC-201, PC-203, PC-205, PC-222]
    expected, authentication errors logged: [PC-213]
  scenario 3, service discovery:
    CoreDNS with etcd behind it: [PC-302]
    register prow in CoreDNS: [PC-302]
    gateway discovery: [PC-303]
    several schedulers: [PC-304, PC-305]
    discovery failure and fallback: [PC-306]
    expected, schedulers discovered automatically: [PC-303]
    expected, fallback to the configured address: [PC-306]
    expected, several schedulers handled: [PC-117, PC-304, PC-305]
  scenario 4, async execution:
    submit a long-running workload: [PC-401]
    immediate response: [PC-401]
    monitor background execution: [PC-401]
    container creation: [PC-111, PC-117]
    logs and status updates: [PC-404, PC-114]
    expected, no HTTP time-outs: [PC-401]
    expected, background execution successful: [PC-401, PC-508]
    expected, status updates received: [PC-401, PC-114]
  scenario 5, reconciliation:
    create a workload and let it run: [PC-503]
    stop the container by hand: [PC-501]
    wait for the reconciliation cycle: [PC-501]
    container restarted: [PC-501]
    several failure scenarios: [PC-501, PC-505, PC-508, PC-509]
    expected, reconciliation statistics updated: [PC-506]
    expected, error handling works: [PC-505]
  scenario 6, error handling:
    invalid workload configurations: [PC-601]
    network failures: [PC-621]
    agent unavailable: [PC-509]
    etcd failures: [PC-623]
    resource exhaustion: [PC-652, PC-112]
    expected, errors handled gracefully: [PC-601, PC-621]
    expected, system remains stable: [PC-601, HF-05]
    expected, proper error messages: [PC-601]
    expected, recovery works: [PC-509, PC-621, PC-623, HF-05]
  scenario 7, performance:
    several workloads at once: [PC-702]
    monitor resource usage: [PC-707]
    different workload types: [PC-702, PC-119]
    measure response times: [PC-703]
    scaling: [PC-654]
    expected, handles concurrent load: [PC-702]
    expected, response times within limits: [PC-703]
    expected, reasonable resource usage: [PC-707]
    expected, no leak and no degradation: [PC-707]
  # Each of the seven runs alone, as in `holdfast test --tags @persys-cloud.reconciliation`. Every promise of the system is in exactly one.
  scripts:
    basic-workflow.sh:
      ids: [PC-101, PC-105, PC-111, PC-112, PC-114, PC-118, PC-651, PC-801, PC-802]
      tag: persys-cloud.basic-workflow
    authentication.sh:
      ids: [PC-201, PC-202, PC-203, PC-205, PC-206, PC-213, PC-221, PC-222]
      tag: persys-cloud.authentication
    service-discovery.sh:
      ids: [PC-302, PC-303, PC-304, PC-305, PC-306]
      tag: persys-cloud.service-discovery
    async-execution.sh:
      ids: [PC-117, PC-119, PC-401, PC-404]
      tag: persys-cloud.async-execution
    reconciliation.sh:
      ids: [PC-501, PC-503, PC-505, PC-506, PC-508]
      tag: persys-cloud.reconciliation
    error-handling.sh:
      ids: [PC-509, PC-601, PC-602, PC-621, PC-623, PC-652]
      tag: persys-cloud.error-handling
    performance.sh:
      ids: [PC-654, PC-702, PC-703, PC-707, PC-710]
      tag: persys-cloud.performance
  approaches:
    docker-compose.test.yml with its services:
      ids: [PC-101]
      how: "the same services run on Kubernetes or on Docker Compose"
    test runner as a Deployment with API_GATEWAY_URL and PROW_SCHEDULER_URL:
      ids: [HF-12]
      how: holdfast runs as a Job in the cluster, and takes both addresses from the profile; outside the cluster these variables override it
    wait-for-services.sh: {ids: [PC-101], fallback_tag: persys-cloud.readiness}
    test-suite.sh:
      how: "one command deploys the platform, runs everything and cleans up"
      includes: scripts
      fallback_tag: persys-cloud.all
    seven scripts that can each be run alone: {ids: [HF-08], how: "each scenario has a tag, listed under `scripts`"}
    Go suite, order returns an id: [PC-111]
    Go suite, container listed ten seconds after the order: [PC-111]
  test data:
    simple-nginx with port 8080 to 80: {ids: [PC-111, PC-112], how: "a small web image of our own on port 20080; 8080 belongs to the agent"}
    complex-app with DB_HOST and API_KEY: [PC-119]
    git-repo with branch main: {ids: [PC-119], how: "a repository in the mock GitHub"}
    steps of basic_workflow: [PC-111, PC-651, PC-114]
    steps of reconciliation: [PC-501]
    steps of error_handling: [PC-601]
  key metrics:
    response time: [HF-03, PC-703]
    throughput: [HF-03, PC-702]
    success rate: [HF-03, PC-702]
    error rate: [HF-03, PC-702]
    resource usage: [HF-03, PC-707]
    reconciliation time: [HF-03, PC-501, PC-506]
  test report:
    run id, time stamp, duration: [HF-03]
    each scenario with status, duration and figures: [HF-02, HF-03]
    totals and overall status: {ids: [HF-01], how: "one failed scenario fails the run; the document's sample calls such a run passed"}
  plan:
    phase 1, environment, basic workflow, authentication, simple client: [PC-101, PC-111, PC-201]
    phase 2, reconciliation, error handling, benchmarks, reporting: [PC-501, PC-601, PC-702, HF-03]
    phase 3, GitHub Actions and automated runs:
      ids: [HF-01, HF-13]
      untested: "the workflow and the action have never run on GitHub"
    phase 3, notifications of results:
      ids: [HF-13]
      how: "a summary for pull requests, and a webhook that receives the verdict"
      untested: "a real pull request or chat service; the tests post to a local server"
    phase 3, dashboards: {ids: [HF-13], how: "the report's history of runs"}
    phase 4, chaos tests: [PC-304, PC-509, PC-621, PC-623]
    phase 4, load tests: [PC-702, PC-703]
    phase 4, security tests: [PC-205, PC-602]
    phase 4, production-like environment:
      ids: [PC-101, PC-710]
      how: "a real Kubernetes with real etcd, CoreDNS and container engines, or the team's own cluster"
  success criteria:
    all scenarios pass consistently:
      ids: [HF-07]
      untested: "no test compares repeated runs"
    authentication flows work: [PC-201, PC-203, PC-205, PC-221]
    service discovery works: [PC-303]
    reconciliation handles failures: [PC-501, PC-508, PC-509]
    error handling is robust: [PC-601, PC-621, PC-623]
    response times below 5 seconds: [PC-703]
    more than 10 workloads a minute: [PC-702]
    success rate above 95 %: [PC-702]
    resource usage within limits: [PC-707]
    no memory leaks: [PC-707]
    tests run consistently, no flaky results:
      ids: [HF-07]
      untested: "no test compares repeated runs"
    proper clean-up after tests: [HF-06, PC-118]
    clear error reporting: [HF-04, PC-601]
    comprehensive logging: [PC-802, PC-213]
