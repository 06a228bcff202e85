# persys-cloud: catalogue of promises. What breaks them on purpose stands beside the system: support/holdfast_examples/persys_cloud/sabotages.
# Customers order containers at a gateway, a scheduler places them on servers, an agent on each server runs them, and the platform
# keeps them running.
# Words used here
#   workload           what a customer has ordered
#   server             one agent with its container engine
#   database           etcd
#   service discovery  CoreDNS, which reads from etcd
#   limit              business numbers, never scaled. Where one follows from the platform's settings, the formula stands beside it
#   refusal            what must not happen; where the promise itself is a refusal, what must still be accepted
#   harm               none | disruptive (something is stopped or a setting changed, and put back)
# What was refused has changed neither a record nor a container, and the platform's own answer is never the only witness.
# Where customers order 20 times a second, one order is new each second and is sent 20 times: each new one becomes a container.

requirements:

# ------------------------------------------------------------------ Platform readiness
- id: PC-101
  capability: Platform readiness
  title: All parts of the platform are ready, and a part that cannot work yet says what is missing.
  source: "document, scenario 1 step 1; wait-for-services.sh"
  priority: P0
  evidence:
    - ready page of every instance, and a real answer of every part (a list of workloads, a DNS query, a read from the database)
    - no restart since the delivery, no deliberate defect switched on
    - a scheduler started without the database, and an agent whose engine hangs, stay unready and name it; those that ran before stay ready
  limit: 5 s for all answers; ready 15 s after the missing part is back
  refusal: a part that Kubernetes calls ready but that does not answer counts as not ready
  harm: disruptive
- id: PC-105
  capability: Platform readiness
  title: A new server registers with its real size and labels and can then run workloads.
  source: "document, scenario 1 step 2"
  priority: P0
  evidence:
    - the list of servers names each one once, active, with the size and labels of its own settings and a fresh heartbeat
    - its name leads to its address in service discovery, and a workload runs on it
  limit: 10 s after the start of its agent
  refusal: a registration with a missing field or an impossible size stores nothing; the heartbeat of an unknown server is refused
  harm: none

# ------------------------------------------------------------------ Ordering workloads
- id: PC-111
  capability: Ordering workloads
  title: A workload that a customer orders is running within ten seconds.
  source: "document, scenario 1 steps 3 to 6; basic_workflow; Go suite (id returned, container listed after 10 s)"
  priority: P0
  evidence:
    - the answer has an id and a server; exactly one container with that id, on that server and on no other
    - the ordered port serves the page of the ordered image, and the status is Running
  limit: accepted within 2 s, running and answering within 10 s
  refusal: the same order without a certificate is not accepted
  harm: none
- id: PC-112
  capability: Ordering workloads
  title: A container runs with exactly the settings that the customer ordered.
  source: "document, scenario 1 (correct configuration); simple-nginx"
  priority: P0
  evidence:
    - image, command, variables, ports, volumes, labels and limits are equal in order, record and container
    - the container itself tells its variables; a file in its volume is still there after a repair
    - a container that takes more memory than ordered is ended, and its neighbours go on
  limit: no difference
  refusal: the container has no variable, port, volume or right that was not ordered
  harm: none
- id: PC-117
  capability: Ordering workloads
  title: A workload is started only once, however often the same order is sent.
  source: "document, scenario 4 step 4; scenario 3 (several schedulers)"
  priority: P0
  evidence:
    - one order sent ten times at once through both schedulers, and again later; one record, one container, one start at the engine
    - all answers name the same workload and server
  limit: 1 container
  refusal: the same id with another content is refused, and the running container stays
  harm: none
- id: PC-118
  capability: Ordering workloads
  title: Customers can stop, start and remove a workload, and nothing remains of a removed one.
  source: "document, objective 4 (life cycle); proper clean-up"
  priority: P0
  evidence:
    - stopped, nothing runs and the status says so; started again, it answers on the same port
    - removed, no record, container or volume is left, and its port and its share of the server can be ordered again
  limit: 15 s for each step
  refusal: an unknown workload is "not found"; a second removal changes nothing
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
  refusal: Running is shown only when all services run
  harm: none

# ------------------------------------------------------------------ Status and output
- id: PC-114
  capability: Status and output
  title: The status that a customer sees is the real state of the container.
  source: "document, scenario 1 steps 6 and 7 (status in etcd, monitoring); scenario 4 step 5"
  priority: P0
  evidence:
    - answer, record and engine compared for a running, a finished, a failed and a stopped workload, and after changes made at the engine
    - every change of the record from order to removal; none without a reason, and Completed and Failed are left only when a customer asks
  limit: 4 s (monitor interval + 3 s)
  refusal: Running is never shown before the container ran
  harm: none
- id: PC-401
  capability: Status and output
  title: A workload that takes long to start is accepted at once, and its progress can be followed.
  source: "document, scenario 4 steps 1 to 3 (immediate response, no HTTP time-outs, status updates)"
  priority: P0
  evidence:
    - 20 orders, among them applications from a repository that takes 30 s to clone and jobs that run for 60 s
    - the status shows the work in progress, and neither Running nor a failure before its end
  limit: accepted within 2 s, none after more than 5 s; 0 time-outs
  refusal: an order for a server that is away is held or refused with the reason, never accepted and forgotten
  harm: none
- id: PC-404
  capability: Status and output
  title: Customers can read what a workload printed and how it ended.
  source: "document, scenario 4 step 5 (logs and status)"
  priority: P1
  evidence:
    - the printed lines in their order; Completed, or Failed with the exit code
    - 5 MB of output are cut, marked as cut, and leave the record small
  limit: visible within 5 s; record of 16 KiB at most
  refusal: the output of one workload never appears under another
  harm: none

# ------------------------------------------------------------------ Trusted connections
- id: PC-201
  capability: Trusted connections
  title: The gateway answers only clients with a valid certificate of the platform.
  source: "document, scenario 2 steps 1 and 5"
  priority: P0
  evidence:
    - no certificate, self-signed, of another authority, expired, for servers only, and no encryption at all; each on a new connection
    - the gateway counts each refusal with its reason, and no request reaches the scheduler
  limit: refused within 2 s
  refusal: a valid certificate is answered beside them
  harm: none
- id: PC-202
  capability: Trusted connections
  title: A false gateway or scheduler is recognised and receives no data.
  source: "document, scenario 2 steps 1 and 2"
  priority: P0
  evidence:
    - the certificates of gateway and schedulers are valid for their names and for no other
    - service discovery names a false scheduler (other authority, other name); not one byte of a request reaches it, and a real one gets the order
  limit: answer within 5 s
  refusal: an order is never sent over a connection that was not verified
  harm: disruptive
- id: PC-203
  capability: Trusted connections
  title: Customers cannot bypass the gateway and use the scheduler directly.
  source: "document, scenario 2 steps 2 and 5"
  priority: P0
  evidence:
    - direct calls without certificate, with a foreign or expired one, and with a customer's valid one; nothing is stored
    - the scheduler's open port knows no workloads; a customer who sends a forged client name is logged under the real one
  limit: refused within 2 s
  refusal: the same order through the gateway is accepted
  harm: none
- id: PC-205
  capability: Trusted connections
  title: Schedulers and servers accept each other's messages only with a valid signature.
  source: "document, scenario 2 steps 3 and 5 (HMAC)"
  priority: P0
  evidence:
    - commands, registrations and heartbeats without signature, with a wrong key, or with another body, path, method or addressee than signed
    - no container, no record; each counted with its reason
    - the scheduler's real commands are valid by the suite's own calculation
  limit: refused within 1 s
  refusal: a server cannot speak for another one; a message signed correctly is obeyed
  harm: none
- id: PC-206
  capability: Trusted connections
  title: A signed command works only once, and only for a short time.
  source: "document, scenario 2 step 3"
  priority: P0
  evidence:
    - the same bytes sent again; signed too early, too late, and before the agent's restart
    - the first one took effect once
  limit: 10 s (signature window), 0.5 s more or less
  refusal: a command just inside the time is obeyed
  harm: disruptive

# ------------------------------------------------------------------ GitHub sign-in
- id: PC-221
  capability: GitHub sign-in
  title: People can sign in with GitHub and see their repositories.
  source: "document, scenario 2 step 4 (OAuth)"
  priority: P0
  evidence:
    - from the link to the platform's token; the list of repositories equals the one of the GitHub stand-in
    - the stand-in counts one permission, one exchange, one look at the user; no answer holds a token of GitHub
  limit: 5 s for the whole sign-in
  refusal: without the token the list stays closed
  harm: none
- id: PC-222
  capability: GitHub sign-in
  title: Forged, expired and reused sign-ins are refused.
  source: "document, scenario 2 steps 4 and 5"
  priority: P1
  evidence:
    - return from GitHub with an unknown, missing, used or expired state, or a bad code; no token is made
    - platform token altered, expired, unsigned, or signed with another key or for another issuer; GitHub is not asked
  limit: refused within 2 s
  refusal: a good sign-in beside them works
  harm: none

# ------------------------------------------------------------------ Scheduler discovery
- id: PC-302
  capability: Scheduler discovery
  title: Service discovery lists all running schedulers and no others.
  source: "document, scenario 3 steps 1 and 2 (CoreDNS with etcd)"
  priority: P1
  evidence:
    - names and addresses found by DNS equal the running schedulers, both ways, and each address accepts a verified connection
    - after an orderly end, after a scheduler has stopped dead, and after a change of the entry in the database
  limit: 3 s after an orderly end, 8 s after a crash (announcement lease + DNS cache + 1 s)
  refusal: an unknown name is answered as unknown
  harm: disruptive
- id: PC-303
  capability: Scheduler discovery
  title: The gateway finds the schedulers by itself.
  source: "document, scenario 3 step 3 (schedulers discovered automatically)"
  priority: P0
  evidence:
    - the gateway lists exactly the announced addresses, and one of them answers the next order
    - the log of the DNS server shows the gateway's questions
  limit: 7 s (discovery interval + DNS cache + 3 s)
  refusal: the configured address is not used while service discovery answers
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
  refusal: a dead address in service discovery makes no order fail
  harm: disruptive
- id: PC-305
  capability: Scheduler discovery
  title: Only one scheduler at a time repairs workloads, and another takes over when it fails.
  source: "document, scenario 3 step 4 (several schedulers handled correctly)"
  priority: P1
  evidence:
    - at each of 100 looks exactly one scheduler is the leader, and the database names the same one
    - a stopped container is started once, even when a frozen leader wakes up again
  limit: new leader within 6 s (leader lease + 2 s); never two that act
  refusal: a former leader does not act on what it knew
  harm: disruptive
- id: PC-306
  capability: Scheduler discovery
  title: When service discovery fails, the gateway uses the configured scheduler address and no order is lost.
  source: "document, scenario 3 step 5 (fallback to configured address)"
  priority: P1
  evidence:
    - customers order 20 times a second while DNS is away and all schedulers are replaced, and while DNS answers and knows no name
    - the gateway says which source it uses; every accepted order is there afterwards
  limit: 5 s without an accepted order; discovery in use again after 7 s (as PC-303)
  refusal: with neither DNS nor a configured address every order is refused within 5 s, and the gateway stays up
  harm: disruptive

# ------------------------------------------------------------------ Self-healing
- id: PC-501
  capability: Self-healing
  title: A workload runs again by itself after its container was stopped, killed or deleted.
  source: "document, scenario 5 steps 1 to 4; reconciliation; reconciliation time"
  priority: P0
  evidence:
    - the ordered port, asked all the time; from the loss to the first answer that holds, for each kind of loss
    - the new container has the same image, variables, ports and volumes, and the record tells the repair
  limit: 13 s (monitor interval + repair interval + 10 s)
  refusal: the engine's own restart function is off, so it was the platform
  harm: none
- id: PC-503
  capability: Self-healing
  title: Self-healing does not touch healthy, stopped or finished workloads, nor containers that the platform did not start.
  source: "document, scenario 1 step 7 (reconciliation if needed); scenario 5"
  priority: P1
  evidence:
    - same container and start time through five repair cycles, a removal, and a restart of the agent; one foreign container has a similar name
    - the record of the healthy workload shows no repair and no failed one
  limit: five repair cycles (10 s)
  refusal: a workload lost in the same time is repaired, so self-healing was at work
  harm: disruptive
- id: PC-505
  capability: Self-healing
  title: A workload that cannot run is retried a few times, then reported as failed with the reason.
  source: "document, scenario 5 step 5 and error handling; scenario 6 step 1"
  priority: P1
  evidence:
    - unknown image, unknown branch, and a program that ends at once; attempts and pauses counted at the engine, or at the agent
    - the reason names the image, the branch or the exit code; other workloads start in their usual time meanwhile
  limit: 5 repairs after growing pauses (3 attempts for an image); Failed within 60 s
  refusal: after that nothing is started for 20 s, until a customer asks for it
  harm: none
- id: PC-506
  capability: Self-healing
  title: The repair statistics match what was really repaired.
  source: "document, scenario 5 (reconciliation statistics); reconciliation time"
  priority: P1
  evidence:
    - three planned losses; each kind of repair has risen by exactly their number, errors by none
    - the stated durations agree with the suite's own within 2 s
  limit: equal numbers
  refusal: healthy workloads count neither as repairs nor as errors
  harm: none
- id: PC-508
  capability: Self-healing
  title: After a server restarts, all its workloads run again, each exactly once.
  source: "document, scenario 5 step 5; scenario 4 (background execution)"
  priority: P1
  evidence:
    - agent restarted, engine restarted, whole server replaced; each with running workloads, and eleven that wait for their clones
    - one container for each workload; those on other servers were not restarted
  limit: 60 s
  refusal: no workload counts as finished or removed because its container was missing for a moment
  harm: disruptive

# ------------------------------------------------------------------ Refused orders
- id: PC-601
  capability: Refused orders
  title: A faulty order is refused with the reason, changes nothing and disturbs no other customer.
  source: "document, scenario 6 step 1; error_handling (error response, system stability)"
  priority: P0
  evidence:
    - missing name or image, unknown kind or field, bad port, broken JSON, impossible size, folder of the server as volume, privileged application, too long
    - the answer names the field, in the common form, without paths, addresses or program text
    - 20 faulty requests a second beside 5 good ones; the good ones are as quick as without them
  limit: refused within 1 s; 0 failed good requests in 15 s
  refusal: the correct order beside each faulty one is accepted
  harm: none
- id: PC-602
  capability: Refused orders
  title: Text in an order is never executed on the platform's own servers.
  source: "beyond; document, plan phase 4 (security tests)"
  priority: P1
  evidence:
    - shell characters, options and line breaks in name, command, variables, branch, repository address and folder
    - files and addresses named in that text are neither made nor called
  limit: none of them
  refusal: the same text run inside the customer's own container leaves its trace there, so the search works
  harm: none

# ------------------------------------------------------------------ Outages and updates
- id: PC-509
  capability: Outages and updates
  title: Workloads of a lost server move to another one, and none runs twice when it returns.
  source: "document, scenario 6 step 3 (agent unavailable); scenario 5 step 5"
  priority: P1
  evidence:
    - the server is shown as inactive and its workloads as unknown; then they run and answer elsewhere, and new ones start there
    - what fits only the lost server waits and says so
    - after the return one container for each workload, on the server that the record names
  limit: shown within 10 s, running elsewhere within 26 s (6 s of silence + 2 s, and the time to start); no duplicate 15 s after the return
  refusal: a short silence, and a loss of the database, move nothing
  harm: disruptive
- id: PC-621
  capability: Outages and updates
  title: During a network failure customers get an answer within five seconds, and no order is lost or doubled.
  source: "document, scenario 6 step 2"
  priority: P1
  evidence:
    - the scheduler in use frozen for 10 s; the way to one server cut for 20 s; both seen to have worked
    - every accepted order has one record and one container afterwards
  limit: every answer within 5 s; orders work 10 s after the end, and waiting workloads run 20 s after it
  refusal: no order that was refused runs
  harm: disruptive
- id: PC-623
  capability: Outages and updates
  title: When the platform's database fails, running workloads go on and no accepted order is lost.
  source: "document, scenario 6 step 4 (etcd failures)"
  priority: P1
  evidence:
    - database killed, and away for 20 s, while customers order 20 times a second; containers keep running and answering, nothing is repaired blindly
    - every accepted order is there and runs at the first success and after a restart of schedulers and database
  limit: every answer within 5 s; orders work 15 s after the return; 0 lost
  refusal: orders are refused with the reason meanwhile, and none of these runs later
  harm: disruptive
- id: PC-710
  capability: Outages and updates
  title: The gateway and the schedulers can be updated without one failed request.
  source: "beyond; document, plan phase 4 (production-like)"
  priority: P1
  evidence:
    - 50 requests a second, on new and on kept connections, while every instance is replaced
    - a request that is being sent when its instance ends is completed
  limit: 0 failed of at least 1500
  refusal: an update in which no instance changed proves nothing
  harm: disruptive

# ------------------------------------------------------------------ Capacity
- id: PC-651
  capability: Capacity
  title: A workload runs only on a server that offers what it needs.
  source: "document, scenario 1 step 4 (scheduling)"
  priority: P0
  evidence:
    - labels that one server has, and a port that is taken on the other; record, engine and the scheduler's log agree
  limit: decided within 2 s
  refusal: what no server offers is refused with the reason for each server
  harm: none
- id: PC-652
  capability: Capacity
  title: No server takes more workloads than it has room for, even when many are ordered at once.
  source: "document, scenario 6 step 5 (resource exhaustion)"
  priority: P1
  evidence:
    - 20 large orders at once through both schedulers where 8 have room; exactly 8 are accepted and run
    - the sum of ordered processors and memory stays within each server's size at every change of the database
  limit: 0 overbooked moments; freed room can be used within 15 s
  refusal: the others are refused with what is short on which server; a smaller one still fits
  harm: none
- id: PC-654
  capability: Capacity
  title: Workloads are spread over all servers, and a server added under load gets new ones.
  source: "document, scenario 7 step 5 (scaling)"
  priority: P1
  evidence:
    - 30 equal workloads on two servers; a third server joins while customers go on ordering
  limit: difference of 4 at most; first workload on the new server within 15 s
  refusal: an inactive server gets none
  harm: disruptive

# ------------------------------------------------------------------ Speed under load
- id: PC-702
  capability: Speed under load
  title: The platform starts more than ten workloads a minute, and more than 95 % of them succeed.
  source: "document, performance criteria; scenario 7 steps 1 and 3"
  priority: P1
  evidence:
    - 20 orders at once; 30 a minute for two minutes, of all three kinds; each counted until it runs, each kind by itself
    - the platform's own figures and the engines show the same numbers
  limit: "> 10 a minute, > 95 % success"
  refusal: a kind that the platform does not know is refused at once; slow repositories do not hold up single containers
  harm: none
- id: PC-703
  capability: Speed under load
  title: Every request is answered within five seconds, and 95 % of them within one second.
  source: "document, performance criteria (response time < 5 s); scenario 7 step 4"
  priority: P0
  evidence:
    - at least 1000 requests over all pages of the gateway, each sent at its planned time; percentiles for each page
  limit: 5 s and 1 s
  refusal: a single slower answer is named with its request number
  harm: none
- id: PC-707
  capability: Speed under load
  title: Memory and other resources stay within their limits under load and are free again afterwards.
  source: "document, performance criteria (resource usage, no memory leaks); scenario 7 step 2"
  priority: P1
  evidence:
    - memory, processor time, open files, threads, disk and database size before, during and 60 s after
    - 200 times ordered, printed and removed, after a warm-up; the last 50 calls compared with the first 50
  limit: memory 20 % above the warm level at most; files, threads and records back to the start; last calls 20 % or 50 ms slower at most
  refusal: a series with gaps of more than 10 s proves nothing
  harm: none

# ------------------------------------------------------------------ Monitoring and logs
- id: PC-213
  capability: Monitoring and logs
  title: Every refused access is in the logs, and no password or key ever is.
  source: "document, scenario 2 (authentication errors logged); comprehensive logging"
  priority: P1
  evidence:
    - one line for each kind of refusal (certificate, caller, signature, sign-in), with its reason
    - search for every secret of the platform, plain and encoded, in all logs and answers; the report masks each of them
  limit: line within 2 s; 0 secrets
  refusal: a planted value is found in its container and in no log, so the search works
  harm: none
- id: PC-801
  capability: Monitoring and logs
  title: Dashboards show the real numbers of requests, workloads and repairs.
  source: "document, scenario 1 (monitoring); key metrics"
  priority: P0
  evidence:
    - figures of all parts before and after a known number of requests, workloads and repairs
    - 200 workloads add no new series
  limit: equal numbers; answer within 2 s
  refusal: a missing figure is a failure, not a zero
  harm: none
- id: PC-802
  capability: Monitoring and logs
  title: One order can be followed through the logs of all parts by its request number.
  source: "document, reliability criteria (comprehensive logging, clear errors)"
  priority: P1
  evidence:
    - an accepted, a refused and a repaired workload in the logs of gateway, scheduler and agent, in order of time
    - every line of the run can be read; a healthy run has no error
  limit: 5 s
  refusal: a number that is not acceptable is replaced, not copied
  harm: none

# Everything that the owner's document names, and what answers it. An item has a list of ids, or {ids, how} where it is met in another
# way than the document describes; the report shows `how` beside the verdict (HF-02).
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
    test client persys-cli: {ids: [PC-111], how: "the suite is the client, with a customer's certificate"}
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
      how: "the same services are delivered to Kubernetes"
      untested: "Docker Compose is not supported"
    test runner as a Deployment with API_GATEWAY_URL and PROW_SCHEDULER_URL:
      ids: [HF-12]
      how: the suite runs as a Job in the cluster, and has both addresses from the profile; outside of it these variables win
    wait-for-services.sh: {ids: [PC-101], fallback_tag: persys-cloud.readiness}
    test-suite.sh:
      how: "one command delivers the platform, runs everything and cleans up"
      includes: scripts
      fallback_tag: persys-cloud.all
    seven scripts that can each be run alone: {ids: [HF-08], how: "one selection for each scenario, the lists under `scripts`"}
    Go suite, order returns an id: [PC-111]
    Go suite, container listed ten seconds after the order: [PC-111]
  test data:
    simple-nginx with port 8080 to 80: {ids: [PC-111, PC-112], how: "a small web image of our own on port 20080; 8080 belongs to the agent"}
    complex-app with DB_HOST and API_KEY: [PC-119]
    git-repo with branch main: {ids: [PC-119], how: "a repository in the GitHub stand-in"}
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
    totals and overall status: {ids: [HF-01], how: "one failed scenario makes the run failed; the document's sample calls such a run passed"}
  plan:
    phase 1, environment, basic workflow, authentication, simple client: [PC-101, PC-111, PC-201]
    phase 2, reconciliation, error handling, benchmarks, reporting: [PC-501, PC-601, PC-702, HF-03]
    phase 3, GitHub Actions and automated runs:
      ids: [HF-01, HF-13]
      untested: "the workflow and the action have never run on GitHub"
    phase 3, notifications of results:
      ids: [HF-13]
      how: "a summary for pull requests, and a web address that is called with the verdict"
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
      untested: "no test compares repeated runs, and PC-703 can fail on two slow cores"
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
      untested: "no test compares repeated runs, and PC-703 can fail on two slow cores"
    proper clean-up after tests: [HF-06, PC-118]
    clear error reporting: [HF-04, PC-601]
    comprehensive logging: [PC-802, PC-213]
