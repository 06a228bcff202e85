# The promises of any website on Kubernetes, behind a Service or an ingress. They need only a profile with the address
# and the workloads that serve it. Four promises need more of the profile:
#   WB-107  how customers save something (`journey` or `write`)
#   WB-111  the stores that the website depends on (`uses`)
#   WB-115  its jobs and workers (`background`)
#   WB-116  how customers sign in (`sign_in`)
# Traffic is open-loop: each request is sent on schedule, whatever happens to the others.
#
# Keys:
#   source    `general` = a promise that every website makes to its customers
#   evidence  the independent observations that prove the promise
#   limit     the default; a profile may override it (`limits`) with a reason, which the report shows
#   limit_in_words  optional: the limit in plain sentences, for the manual. `limit` never changes its words, because
#             results.json exports it. Change both together.
#   refusal   the negative case: what must be rejected or must not count as a pass; if the promise is itself about
#             rejecting something, what must still work
#   harm      none | disruptive (runs alone, and is reverted) | destructive (a node is lost)

requirements:

# ------------------------------------------------------------------ Reached
- id: WB-101
  capability: Public address
  title: Customers can reach the website at its public address through every ingress.
  source: general
  priority: P0
  evidence: >-
    the page is requested by its public host name through every ingress, and must contain the text given in the profile
  limit: 2 s
  limit_in_words: Each response takes at most 2 s.
  refusal: an error page never counts as a success, whatever its status code
  harm: none
- id: WB-110
  capability: Public address
  title: Browsers trust the website's certificate, and it is valid for at least two more weeks.
  source: general
  priority: P0
  evidence: >-
    the certificate's chain, host name and expiry date are verified at every ingress, against Mozilla's CA bundle; the
    profile may name a private CA (key `authority`); only for an https address; revocation is not checked
  limit: 14 days
  limit_in_words: The certificate is valid for at least 14 more days.
  refusal: a certificate that has expired, is for another host name or comes from an unknown CA
  harm: none

# ------------------------------------------------------------------ Not interrupted
- id: WB-102
  capability: Availability
  title: No customer request fails when one of the website's pods is shut down.
  source: general
  priority: P0
  evidence: >-
    requests run from when the first pod terminates until the last is replaced, and continue until they amount to a
    minute at the steady rate; the rate is raised during the replacement, and too few requests then are inconclusive
  limit: 0 failed
  limit_in_words: No request fails.
  harm: disruptive
- id: WB-103
  capability: Availability
  title: Almost no customer request fails when one of the website's pods is killed.
  source: general
  priority: P0
  evidence: as WB-102; the failure rate counts only the requests that are sent at the steady rate
  limit: 1 % failed at most, no gap over one second
  limit_in_words: At most 1 % of requests fail, and no outage is longer than 1 s.
  harm: disruptive
- id: WB-104
  capability: Availability
  title: A new version is rolled out without a failed request, and a broken version never replaces a working one.
  source: general
  priority: P0
  evidence: >-
    each workload of the website is rolled out in turn; the broken version has an image that does not exist; requests
    run as in WB-102, also during the rollback
  limit: 0 failed
  limit_in_words: No request fails.
  harm: disruptive
- id: WB-105
  capability: Availability
  title: A website pod that hangs stops receiving requests, and then recovers.
  source: general
  priority: P1
  evidence: the processes of one pod are frozen; not possible if the server is PID 1 of its container
  limit: 10 s until it gets no more requests, 60 s until it serves again
  limit_in_words: The hanging pod gets no more requests after 10 s. The website is healthy again within 60 s.
  harm: disruptive
- id: WB-106
  capability: Availability
  title: Customers are served again within 60 seconds after a node fails.
  source: general
  priority: P1
  evidence: >-
    a node that runs one of the website's pods is powered off; requests go through each remaining ingress; where
    holdfast does not control the nodes, it isolates the system's pods on that node instead
  limit: 60 s
  limit_in_words: Customers are served again within 60 s.
  harm: destructive
- id: WB-108
  capability: Availability
  title: Maintenance can stop only one of the website's pods at a time.
  source: general
  priority: P1
  evidence: the eviction of two pods is requested at once
  limit: none
  refusal: the second eviction is rejected until the first pod is replaced
  harm: disruptive
- id: WB-111
  capability: Availability
  title: The website recovers by itself, without a restart, within 30 seconds after its database or cache is back.
  source: general
  priority: P0
  evidence: >-
    requests run while the primary of each store in `uses` crashes, or its provider fails it over; the store counts as
    recovered when it acknowledges holdfast's writes again; the restart counts of the website's pods are compared
  limit: 30 s; 0 restarts
  limit_in_words: Customers are served within 30 s after the store is back. No pod of the website restarts.
  harm: disruptive
- id: WB-112
  capability: Availability
  title: When the database, the cache or DNS stops responding, the website does not leave customers waiting.
  source: general
  priority: P1
  evidence: >-
    packets between the website's pods and each store in `uses`, or DNS, are dropped; each request waits up to 20 s for
    a response; nightly runs also test packet loss and latency
  limit: 10 s; served again 30 s afterwards
  limit_in_words: >-
    Every request gets a response within 10 s, even if that is an error page. Customers are served within 30 s after the
    fault ends.
  harm: disruptive
- id: WB-113
  capability: Availability
  title: No customer request fails when a node is drained for maintenance.
  source: general
  priority: P0
  evidence: a node that runs one of the website's pods is cordoned, and pods are evicted
  limit: 0 failed; empty in 5 min
  limit_in_words: No request fails. The drain takes at most 5 min.
  harm: disruptive
- id: WB-117
  capability: Availability
  title: Customers are served while each worker node is drained in turn, as in a cluster upgrade.
  source: general
  priority: P0
  evidence: >-
    each worker node with a pod of the profile is cordoned and emptied; it is uncordoned once requests succeed without
    it, and the next follows when everything is healthy
  limit: 0 failed, or 30 s of downtime if the node ran a store's primary; each node empty in 5 min
  limit_in_words: >-
    No request fails. Only the drain of a node with a store's primary may cause downtime, of up to 30 s. Each drain
    takes at most 5 min.
  harm: disruptive
- id: WB-114
  capability: Availability
  title: Customers are served again within 60 seconds after an availability zone fails.
  source: general
  priority: P1
  evidence: every pod of the system in one zone is cut off; skipped where there is only one zone
  limit: 60 s
  limit_in_words: Customers are served again within 60 s.
  harm: disruptive
- id: WB-119
  capability: Availability
  title: One pod that is starved of CPU does not slow down all customers.
  source: general
  priority: P1
  evidence: >-
    a process in the container's cgroup uses up its CPU limit, as the kernel's throttling counters show; in every 10 s,
    at least half of the other pods' share of the requests must stay fast; only on request, and only with a CPU limit
  limit: 500 ms longer than usual; healthy 60 s afterwards
  limit_in_words: The other pods respond at most 500 ms later than usual. The website is healthy again within 60 s.
  harm: disruptive
- id: WB-120
  capability: Availability
  title: A pod that runs out of memory is replaced without an outage.
  source: general
  priority: P1
  evidence: >-
    a process in the container's cgroup fills its memory limit until the OOM killer has ended the container, as the
    kernel's counter and the pod's status show; requests run as in WB-103; only on request, and only with a memory limit
  limit: healthy in 120 s; no gap over 3 s; 5 % failed at most
  limit_in_words: >-
    The website is healthy again within 120 s. No outage is longer than 3 s, and at most 5 % of requests fail.
  harm: disruptive

# ------------------------------------------------------------------ Kept
- id: WB-107
  capability: Customer data
  title: Everything that the website has confirmed to a customer is still stored after a failure, exactly once.
  source: general
  priority: P0
  evidence: records are created as the profile describes, and each is read back through the website
  limit: 0 lost, 0 doubled
  limit_in_words: >-
    No confirmed write is lost or duplicated.
  harm: disruptive
- id: WB-115
  capability: Customer data
  title: Every accepted background job finishes on time and exactly once, even if a worker crashes or a new version is deployed.
  source: general
  priority: P0
  evidence: >-
    jobs are started as the profile describes, and each is polled through the website until it has a result; one was
    observed running when the workers were killed or shut down
  limit: 60 s for each job; 0 lost, 0 doubled
  limit_in_words: Each accepted job is done within 60 s. No job is lost or done twice.
  harm: disruptive
- id: WB-116
  capability: Customer data
  title: Customers stay signed in when a pod is killed or a new version is deployed.
  source: general
  priority: P1
  evidence: >-
    before and after the fault, ten customers with separate sessions request a page that needs a sign-in; none of them
    signs in again
  limit: 0 signed out
  limit_in_words: No customer is signed out.
  harm: disruptive
- id: WB-118
  capability: Availability
  title: A dependency that is slow or down does not take the website with it.
  source: general
  priority: P1
  evidence: >-
    in the website's pods, the calls to each workload and address in `uses` are dropped, or their answers delayed;
    meanwhile the journey runs, and a page that needs no dependency is requested; readiness and restarts of the pods
  limit: an answer within 10 s; 0 failures of that page; served again 30 s afterwards
  limit_in_words: >-
    Every request gets a response within 10 s. A page that does not need the dependency never fails. Customers are
    served within 30 s after the fault ends.
  refusal: if the packet counters show no call to the dependency, the result is inconclusive
  harm: disruptive

# ------------------------------------------------------------------ Large enough
- id: WB-109
  capability: Autoscaling
  title: The website scales up when demand rises, and scales down again afterwards.
  source: general
  priority: P2
  evidence: load is generated inside the cluster until the autoscaler should add a pod; only if there is an autoscaler
  limit: 2 min until it has grown, 5 min until it is small again
  limit_in_words: >-
    The autoscaler adds enough pods within 2 min. It is back at its minimum within 5 min after the load spike.
  harm: disruptive
