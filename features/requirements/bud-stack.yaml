# The promises of bud-stack. The sabotages that must break them are in
# support/holdfast_examples/bud_stack/sabotages.
# It is a platform for AI models: operators add clusters and deploy models, and customers sign up and query the models.
# The checks never rely on the platform's API alone: they also query the databases, the cache and the clusters.
#
# Terms:
#   operator    a member of staff who administers the platform
#   deployment  one running model that customers can query; the API calls it an endpoint
#   question    an inference request
#   workflow    a task with several steps, such as deploying a model
#
# Keys:
#   source    the section of the product owner's document; `beyond` = not in it, but users would expect it
#   priority  P0 = every pull request, P1 = every merge, P2 = every night
#   limit     the business limit, never scaled; "here" = in the example system, which uses shorter times
#   limit_in_words  optional: the limit in plain sentences, for the manual. `limit` never changes its words, because
#             results.json exports it. Change both together.
#   refusal   the negative case: what must be rejected or must not count as a pass; if the promise is itself about
#             rejecting something, what must still work
#   harm      none | disruptive (runs alone, and is reverted) | destructive (data is lost if the promise is broken)
#   judged_by if a scenario tests several promises: phrases from Then steps that check only the promises that list them.
#             Any other step checks them all.

requirements:

# ------------------------------------------------------------------ Platform readiness
- id: BS-602
  capability: Platform readiness
  title: Every component of the platform works, and a single health check names any that does not.
  source: "document, Quick Start (health-check.sh); Fixtures (clients of the six services); Troubleshooting (service health, migrations, ports)"
  priority: P0
  evidence:
    - each of the six services handles one real request; the database has its newest schema, the cache keeps a value, an
      operator logs in
    - when two components are made to fail, the check names both
    - a plainer check needs no internal route; the services that it cannot put to work answer on their health page
  limit: 60 s for the whole check
  refusal: a component that reports healthy but cannot do its work counts as broken
  harm: disruptive
- id: BS-346
  capability: Platform readiness
  title: Every Dapr sidecar is healthy, has all its components, and shares stored values with the others.
  source: "document, Integration Tests (validate Dapr integration); Troubleshooting (sidecars run, components configured); --skip-dapr"
  priority: P1
  evidence:
    - the health, components and subscriptions that each sidecar reports match the profile
    - a value stored through one sidecar can be read through every other
  limit: 3 s for each answer
  limit_in_words: Each response takes at most 3 s.
  refusal: a component that is configured but not loaded counts as missing
  harm: none

# ------------------------------------------------------------------ Customer accounts
- id: BS-101
  capability: Customer accounts
  title: A visitor who signs up can log in at once and finds the right profile and a first project.
  source: "document, Quick Start (auth flow tests); Fixtures (test user)"
  priority: P0
  evidence:
    - the profile shows name and email address as entered, and an active, ordinary customer
    - the database has this customer once, with a hashed password, and one project that belongs to it
  limit: log-in works 1 s after the confirmation
  limit_in_words: The customer can log in within 1 s after signing up.
  refusal: >-
    a second sign-up with the same email address is rejected, also in upper case or concurrently; the first password
    still works
  harm: none
- id: BS-102
  capability: Customer accounts
  title: An invalid sign-up is rejected, and the visitor is told what is wrong.
  source: "document, Quick Start (auth flow tests); Best Practices (validate all assumptions)"
  priority: P1
  evidence:
    - one example for each validation rule on email address, password, name and missing fields; the response names the
      field
    - no customer was stored, and a log-in with these data fails
  limit: none
  refusal: a hyphenated name with a password of eight characters is accepted
  harm: none
- id: BS-144
  capability: Customer accounts
  title: A forgotten password can be reset with an emailed code, without revealing who has an account.
  source: "document, Quick Start (auth flow tests)"
  priority: P1
  evidence:
    - a known, an unknown and a deleted email address get the same response; only the known one gets an email
    - afterwards the new password works, the old one does not, and open sessions are ended
  limit: the code is valid for one hour, here 30 s
  limit_in_words: A reset code is valid for one hour. The example system shortens that to 30 s.
  refusal: >-
    a code that was used, has expired or was superseded by a newer one; a weak password; the sixth email for one account
  harm: none

# ------------------------------------------------------------------ Logging in
- id: BS-121
  capability: Logging in
  title: Customers can log in with the right password, and every failed attempt gets the same error.
  source: "document, Quick Start (auth flow tests); Fixtures (auth_token)"
  priority: P0
  evidence:
    - the new session opens the customer's own profile
    - a wrong password, an unknown email address and a deleted account get the same status, code and message
  limit: none
  refusal: a customer who asks for an administrator's session
  harm: none
- id: BS-123
  capability: Logging in
  title: Protected pages open only for people who are logged in.
  source: "document, Quick Start (auth flow tests); Test Template (Authorization header)"
  priority: P0
  evidence:
    - three pages are requested with no token, random text, a forged signature, no signature, and an altered expiry time
    - all are rejected, the false tokens with the same response, and nothing is done on the customer's behalf
  limit: none
  refusal: the same pages open with a genuine session
  harm: none
- id: BS-124
  capability: Logging in
  title: Customers stay logged in for the promised time, and each refresh token works only once.
  source: "document, Quick Start (auth flow tests); Fixtures (auth_token)"
  priority: P0
  evidence:
    - the access token and the session work until shortly before their stated expiry, and not after it; "remember me"
      extends the session
    - exactly one of ten concurrent refreshes with the same token succeeds, and its new token works
  limit: "access 30 min, session 1 day, remembered 30 days; here 60 s, 3 min and 30 min; all within 2 s"
  limit_in_words: >-
    An access token lasts 30 min, a session 1 day, and a remembered session 30 days. The example system shortens these
    to 60 s, 3 min and 30 min. Each may be off by 2 s.
  refusal: a refresh with a made-up, forged or missing token
  harm: none
- id: BS-126
  capability: Logging in
  title: Logging out, or deleting the account, ends the session everywhere within one second.
  source: "document, Quick Start (auth flow tests)"
  priority: P0
  evidence:
    - the access and refresh tokens are tried at every pod, also after a log-out that sent only the refresh token
    - a new log-in works, and the old session stays invalid
  limit: 1 s
  limit_in_words: An ended session is rejected everywhere within 1 s.
  refusal: the customer's other session stays valid
  harm: none
- id: BS-141
  capability: Logging in
  title: Password guessing is slowed down and locks the account for a while, wherever the attempts come from.
  source: "document, Quick Start (auth flow tests)"
  priority: P1
  evidence:
    - one IP address gets the allowed number of log-ins; the next is rejected with a retry delay, and one after that
      delay succeeds
    - after five failures from five IP addresses even the right password gets the usual error, until the lock expires
    - sign-ups and token refreshes are rate-limited too; other customers are not affected
  limit: "10 log-ins a minute, here in 10 s; lock of one minute, here 8 s"
  limit_in_words: >-
    One address may log in 10 times a minute, and a locked account stays locked for a minute. The example system
    shortens these periods to 10 s and 8 s.
  refusal: a spoofed client address does not allow more attempts
  harm: none

# ------------------------------------------------------------------ Privacy and permissions
- id: BS-161
  capability: Privacy and permissions
  title: Customers can neither see nor change anything that belongs to another customer.
  source: "document, Best Practices (test isolation); beyond"
  priority: P0
  evidence:
    - another customer tries to read, list, change, join and delete a project, and to read, cancel or delete its
      workflows, deployments, keys and usage
    - every attempt is rejected or finds nothing, and all rows are unchanged
  limit: none
  refusal: the owner can do all of it
  harm: none
- id: BS-163
  capability: Privacy and permissions
  title: No customer can make themselves an administrator, during sign-up or later.
  source: "document, Fixtures (admin_token beside auth_token); beyond"
  priority: P0
  evidence:
    - the sign-up and a profile update claim an administrator's role, user type and permissions; the next log-in and the
      database still show an ordinary customer
    - listing users, adding a cluster and removing a model remain forbidden
  limit: none
  refusal: an administrator can do these three
  harm: none
- id: BS-147
  capability: Privacy and permissions
  title: Passwords, API keys and cluster credentials never appear in logs, messages or later responses.
  source: beyond
  priority: P1
  evidence:
    - recognisable secrets are used in a sign-up, a log-in, a token refresh, a new API key and a new cluster
    - all logs, messages, readable columns and later responses are searched for them
  limit: 0 findings
  limit_in_words: No secret is found.
  refusal: the search must find a harmless marker, or the result is inconclusive
  harm: none
- id: BS-343
  capability: Privacy and permissions
  title: Only the platform's own services can call its internal APIs.
  source: "document, Integration Tests (service-to-service communication)"
  priority: P1
  evidence:
    - each internal endpoint is called without a credential, with a wrong one and with a customer's session
    - a forged progress message changes neither workflow nor deployment
  limit: none
  refusal: the same call with the services' own credential works
  harm: none

# ------------------------------------------------------------------ Models and clusters
- id: BS-201
  capability: Models and clusters
  title: When the platform says that a cloud model was added, it is in the catalogue exactly once.
  source: "document, Workflow Tests (test_cloud_model_onboarding.py)"
  priority: P0
  evidence:
    - as soon as the status is "completed", the model is in the list and in the database once, with name, origin and
      tags as entered
  limit: 10 s
  limit_in_words: The model is added within 10 s.
  refusal: a model from an unknown origin ends as failed, with the reason, and is not listed
  harm: none
- id: BS-221
  capability: Models and clusters
  title: A cluster that an operator adds is available within one minute and shown with its real size.
  source: "document, Workflow Tests (CLUSTER_ONBOARDING, test_cluster_onboarding.py)"
  priority: P0
  evidence:
    - the cluster is added with its kubeconfig; the five steps are reported in order
    - nodes, CPUs and memory match what the cluster reports, and the cluster contains the platform's marker
  limit: 60 s
  limit_in_words: The cluster is added within 60 s.
  refusal: before the last step the cluster is not offered for deployments
  harm: none
- id: BS-241
  capability: Models and clusters
  title: Before a deployment, the platform suggests the clusters with enough capacity, cheapest first, or says that none fits.
  source: "document, Integration Tests (test_budapp_budsim.py)"
  priority: P1
  evidence:
    - suggestions are compared with the free capacity that the clusters themselves report; one user more than fits
      removes a cluster from the list
    - a model that is too large and a speed that no cluster can reach give an empty list with the reason
  limit: 10 s
  limit_in_words: The suggestions come within 10 s.
  refusal: a deployment to a cluster that was not suggested
  harm: none

# ------------------------------------------------------------------ Deploying models
- id: BS-261
  capability: Deploying models
  title: A deployed model is shown as running within one minute, and only once it can answer questions.
  source: "document, Workflow Tests (MODEL_DEPLOYMENT, test_model_deployment.py); Waiting for Workflows (COMPLETED within 300 s)"
  priority: P0
  evidence:
    - the five steps are reported in order
    - as soon as the status is "running", all desired pods are ready in the chosen cluster, and the first inference
      request succeeds
    - a deployed cloud model is listed as running, and has its row and its route; no question is sent to its provider
  limit: 60 s; 300 s for real models
  limit_in_words: The deployment takes at most 60 s, or 300 s for real models.
  refusal: before that the gateway does not know the model
  harm: none
- id: BS-262
  capability: Deploying models
  title: When deploying a model or adding a cluster fails, the operator is told why, and nothing is left behind.
  source: "document, Workflow Tests (state transitions); Best Practices (handle errors gracefully)"
  priority: P0
  evidence:
    - a damaged model, one that crashes, one that never gets ready, one that only returns errors
    - a cluster that cannot be reached, rejects its kubeconfig, lacks an RBAC permission or was added before
    - the failed step is shown with its cause, the workflow is failed, and no object, capacity, route or name stays
      allocated
  limit: shown 20 s after the failing step began; clean 60 s after the start
  limit_in_words: >-
    The cause is shown within 20 s after the failing step began. Nothing is left over 60 s after the start.
  refusal: a healthy deployment keeps responding throughout
  harm: none
- id: BS-264
  capability: Deploying models
  title: Cancelling a deployment or the addition of a cluster stops it, and removes everything it created within 20 seconds.
  source: beyond
  priority: P1
  evidence:
    - cancelled at the start and while the model starts; the later steps never begin
    - no object, deployment, cluster or route remains, even after a late success message
  limit: 20 s
  limit_in_words: Nothing of the cancelled workflow is left after 20 s.
  refusal: a second cancellation, one after the workflow has finished, and one by another user
  harm: none
- id: BS-265
  capability: Deploying models
  title: Invalid names, settings or cluster credentials are rejected before a workflow starts.
  source: "document, Creating Test Data; Directory Structure (data/kubeconfigs)"
  priority: P1
  evidence:
    - a taken or malformed name, a setting outside its range, a cluster that is unavailable; a kubeconfig that is
      unreadable, empty or names no cluster
    - each response says what is wrong, and the cluster service was not called
  limit: none
  refusal: the corrected form is accepted
  harm: none
- id: BS-266
  capability: Deploying models
  title: A removed model stops answering within five seconds, and nothing that is still in use can be removed.
  source: "document, Quick Start (teardown); Fixtures (test_endpoint and its clean-up)"
  priority: P0
  evidence:
    - inference requests are rejected as for an unknown model, nothing is left in the cluster, and past usage is still
      shown
    - a cluster, a model and a project with a running deployment cannot be removed; afterwards they can, completely
  limit: 5 s until questions are refused, 30 s until nothing is left
  limit_in_words: Questions to the model are rejected within 5 s. Nothing of it is left after 30 s.
  refusal: a second removal
  harm: none
- id: BS-267
  capability: Deploying models
  title: A workflow's progress only moves forward, and a finished workflow never changes.
  source: "document, Workflow Tests (state transitions, workflow orchestration)"
  priority: P1
  evidence:
    - every state is recorded from start to end; the remaining time never grows
    - repeated, late and out-of-order messages change nothing, and the next valid one takes effect
  limit: none
  refusal: a step that does not belong to the workflow, that comes from another person, or that follows the last one
  harm: none

# ------------------------------------------------------------------ Questions and usage
- id: BS-301
  capability: Questions and usage
  title: A new customer can sign up, ask a deployed model a question and see the usage it caused.
  source: "document, Flow Tests (test_complete_model_deployment_flow.py; model selection, deployment, inference)"
  priority: P0
  evidence:
    - the journey covers sign-up, project, deployment by the operator, API key, inference request and usage
    - the usage shows that request, with project, deployment and length; the model's own counter shows one request
  limit: 120 s in all
  limit_in_words: The whole scenario takes at most 120 s.
  refusal: the request fails without the deployment, without the key, or with another project's key
  harm: none
- id: BS-302
  capability: Questions and usage
  title: A model that is deployed to a new cluster runs there, and answers exactly the questions meant for it.
  source: "document, Flow Tests (test_cluster_to_inference_flow.py)"
  priority: P0
  evidence:
    - the model is found in the chosen cluster and in no other
    - two models on two clusters give their own answers, and each counts only its own inference requests
  limit: 120 s in all
  limit_in_words: The whole scenario takes at most 120 s.
  refusal: a cluster that is not available cannot be chosen
  harm: none
- id: BS-303
  capability: Questions and usage
  title: A project's models can be used only with a valid API key, and a revoked key stops working within five seconds.
  source: beyond
  priority: P0
  evidence:
    - a missing, made-up, revoked or expired key, a customer's session, and the key of another project are rejected at
      every address of the gateway
    - the model counted none of these inference requests
  limit: 5 s
  limit_in_words: A revoked or expired key is rejected everywhere within 5 s.
  refusal: another key of the same project still works
  harm: none
- id: BS-307
  capability: Questions and usage
  title: A question that cannot be answered gets a clear error within seven seconds, never a false success.
  source: "document, Troubleshooting (502 Bad Gateway, connection errors)"
  priority: P1
  evidence:
    - each case has its expected status and message (unknown model, no model given, malformed input, oversized input, a
      model that fails, a model that never responds)
  limit: 7 s
  limit_in_words: Each response takes at most 7 s.
  refusal: a valid request right after each case succeeds
  harm: none
- id: BS-321
  capability: Questions and usage
  title: Every question is recorded exactly once, and the totals that a customer sees are right.
  source: "document, Fixtures (clickhouse_client, budmetrics_client); Integration Tests (cross-service data flow)"
  priority: P0
  evidence:
    - the ids of all requests match those in the records, with project, deployment, outcome and length; the model's own
      count agrees
    - the totals equal the sum of the individual records
  limit: shown after 15 s
  limit_in_words: The usage shows every question within 15 s.
  refusal: a request that the gateway rejected is not recorded
  harm: none

# ------------------------------------------------------------------ Services working together
- id: BS-341
  capability: Services working together
  title: Deploying a model or adding a cluster starts only once, even if the operator submits the form twice.
  source: "document, Integration Tests (test_budapp_budcluster.py)"
  priority: P1
  evidence:
    - one workflow at the cluster service, one row in each service, and all data as entered
    - the same when the cluster service's response is lost
  limit: none
  refusal: none
  harm: disruptive
- id: BS-342
  capability: Services working together
  title: When a service is down, users are told so, lose nothing, and can continue when it is back.
  source: "document, Troubleshooting (service communication failures); Integration Tests"
  priority: P1
  evidence:
    - cluster service, simulator and model service stopped in turn; the message names the unavailable service, and the
      workflow waits or has failed with the reason
    - metrics service stopped, then its table locked; inference requests succeed throughout, and later each of them is
      recorded once
  limit: told within 10 s; everything works and is recorded 30 s after the return
  limit_in_words: >-
    Users get the error within 10 s. Within 30 s after the service is back, they can continue, and all usage is
    recorded.
  refusal: during the outage, usage is reported as unavailable, never as empty
  harm: disruptive
- id: BS-344
  capability: Services working together
  title: The application, the database, the gateway and the cluster agree on which models are running.
  source: "document, Fixtures (postgres_connection, redis_client); Integration Tests (cross-service data flow)"
  priority: P1
  evidence:
    - after a deployment, a failed one and a removal each running model has its row, its route and its workload, and nothing has one without the others
    - a deployed cloud model has its entry, its row and its route, and a removed one has none
  limit: 10 s after the last change
  limit_in_words: All components agree within 10 s after the last change.
  refusal: the check must detect a workload that the scenario creates directly, or the result is inconclusive
  harm: none
- id: BS-345
  capability: Services working together
  title: Progress messages arrive even if their receiver was down, and a malformed message does not block the others.
  source: "document, Integration Tests (validate Dapr integration; cross-service data flow)"
  priority: P2
  evidence:
    - during a deployment the application is down for 15 s, then cannot write for 15 s; every step is recorded
      afterwards, and the model runs
    - a malformed message is dead-lettered while later ones are handled
  limit: 30 s after the return
  limit_in_words: Every step of the workflow is reported within 30 s after the fault ends.
  refusal: the malformed message has changed nothing
  harm: disruptive

# ------------------------------------------------------------------ Crashes and releases
- id: BS-401
  capability: Crashes and releases
  title: Deploying a model, removing one or adding a cluster completes even if the responsible service crashes.
  source: "document, Workflow Tests (individual Dapr workflows, workflow orchestration)"
  priority: P1
  evidence:
    - the cluster service is killed at an early step, while the model starts, and while a failed deployment is cleaned
      up
    - the workflow ends as it would without the fault; finished steps are not repeated, and there is one workload
  limit: goes on within 30 s, ends within 90 s
  limit_in_words: The workflow continues within 30 s, and ends within 90 s.
  refusal: a finished workflow does not start again
  harm: disruptive
- id: BS-403
  capability: Crashes and releases
  title: Customers notice nothing when a pod is shut down, and are served again within five seconds when one crashes.
  source: beyond
  priority: P1
  evidence:
    - inference and profile requests run 20 times a second while a gateway pod, then an application pod, is shut down
      and then killed
    - a long in-flight response completes before its pod exits; downtime is measured as a lower and an upper bound
  limit: shut down 0 failed; crashed 5 s; all pods are back within 30 s
  limit_in_words: >-
    When a pod is shut down, no request fails. When it is killed, customers are served again within 5 s. All pods are
    back within 30 s.
  refusal: too few requests before, during or after the fault make the result inconclusive
  harm: disruptive
- id: BS-404
  capability: Crashes and releases
  title: A new version is rolled out without a failed request, and a broken version never replaces a working one.
  source: "beyond; worded like WB-104"
  priority: P2
  evidence:
    - customers open their profile and send inference requests during a rollout of the next version, and of one that
      cannot start and is rolled back
  limit: 0 failed
  limit_in_words: No request fails.
  refusal: the broken version gets no request
  harm: disruptive
- id: BS-408
  capability: Crashes and releases
  title: A crashed model answers again within 30 seconds, and a lost model or cluster is shown as unavailable.
  source: beyond
  priority: P1
  evidence:
    - a model pod is killed; requests get clear errors, and then succeed again
    - the workload is deleted from the cluster; the deployment is shown as failed, and its route is removed
    - the cluster revokes the platform's access; it is shown as unavailable and gets no deployments until access is
      restored
  limit: 30 s; shown within 15 s
  limit_in_words: >-
    A crashed model answers again within 30 s. A lost model or cluster is shown as unavailable within 15 s.
  refusal: other models and clusters stay available
  judged_by: [the cluster is shown as]
  harm: disruptive

# ------------------------------------------------------------------ Database and cache outages
- id: BS-405
  capability: Database and cache outages
  title: No confirmed change is lost when the database crashes, and the platform recovers by itself within 30 seconds.
  source: "document, Troubleshooting (database connection errors)"
  priority: P1
  evidence:
    - every acknowledged project exists exactly once, checked at the first successful request and after a restart of all
      services
    - requests get clear errors during the outage; a deployment in progress completes, and existing sessions stay valid
  limit: 0 lost; 30 s after the database accepts connections
  limit_in_words: No confirmed change is lost. Customers are served again within 30 s.
  refusal: a change that was definitely rejected does not appear later
  harm: destructive
- id: BS-406
  capability: Database and cache outages
  title: Customers can log in and use their models while the cache is down, and after it comes back empty.
  source: "beyond; document, Fixtures (redis_client)"
  priority: P2
  evidence:
    - the cache is down for 20 s, under 20 inference requests a second and a log-in every two seconds; afterwards each
      request is recorded once
    - after the cache is flushed, every API key and model works again without manual intervention
  limit: 0 failed while it is down; 15 s after it came back empty
  limit_in_words: No request fails while the cache is down. After it is emptied, customers are served again within 15 s.
  refusal: ended sessions, revoked keys and unknown keys never grant access
  harm: disruptive

# ------------------------------------------------------------------ Load
- id: BS-501
  capability: Load
  title: Five deployments started at the same moment all succeed, but if two have the same name, exactly one succeeds.
  source: "document, Performance Tests (test_concurrent_deployments.py, concurrent operations)"
  priority: P2
  evidence:
    - as many finished workflows, rows, workloads and routes as deployments, all with different names
    - the same for two cloud models with one name, and for five deployments of one cloud model
  limit: 5 within 180 s
  limit_in_words: Five simultaneous deployments are all complete within 180 s.
  refusal: the deployment that loses the race reports the name conflict, and leaves nothing behind
  harm: none
- id: BS-502
  capability: Load
  title: At 20 questions a second, 95 % are answered within half a second, and almost none fail.
  source: "document, Performance Tests (high-volume inference, load testing)"
  priority: P2
  evidence:
    - one minute of inference requests, with latency measured from each scheduled start
    - as many records as inference requests, and the model's own count agrees
  limit: 99.9 % answered; 95 % within 500 ms, 99 % within 1 s
  limit_in_words: At least 99.9 % of questions are answered. The p95 latency is at most 500 ms, and the p99 at most 1 s.
  refusal: if the planned load was not generated, the result is inconclusive, never a pass
  harm: disruptive
- id: BS-505
  capability: Load
  title: A model deployed for twice as many users gets more pods, and answers at least 1.5 times as many questions.
  source: "document, Performance Tests (scalability validation)"
  priority: P2
  evidence:
    - ready pods in the cluster, and the inference requests that each of them counted
    - the throughput of one pod and of two, measured in turn on the same machine
  limit: at least 1.5 times as many answers
  limit_in_words: The model that is deployed for two users answers at least 1.5 times as many questions as that for one.
  refusal: more users than the cluster can serve
  harm: disruptive

# Maps each item of the product owner's document, in its wording, to the promises that cover it. An item is a list of
# ids, or {ids, how} if it is tested differently than the document describes; the report shows `how` with the verdict.
document:
  prerequisites:
    "Docker, kubectl, Helm 3.x, Python 3.10+":
      ids: [HF-09]
      how: "Python 3.15 and Docker; holdfast gets kubectl itself, and needs no Helm"
      untested: "Python 3.10, which is not supported"
    k3d: {ids: [HF-09], how: "a k3d cluster, if you ask for one", untested: "holdfast has never run on k3d"}
  quick start:
    scripts/setup.sh, automatic choice:
      ids: [HF-09]
      how: "the profile's cluster, else kind, and without Docker holdfast's embedded cluster"
      untested: "k3d, which is used only if you ask for it"
    scripts/health-check.sh, all services run: {ids: [BS-602], fallback_tag: bud-stack.readiness}
    run_auth_tests.sh: {ids: [BS-101, BS-102, BS-121, BS-123, BS-124, BS-126, BS-141, BS-144, BS-147, BS-161, BS-163], tag: bud-stack.auth}
    scripts/teardown.sh:
      ids: [HF-06, HF-09]
      untested: "k3d; holdfast has created and removed only kind and embedded clusters"
  set-up options:
    setup-k3d.sh, teardown-k3d.sh: {ids: [HF-09], how: "a k3d cluster", untested: "holdfast has never run on k3d"}
    setup-existing-cluster.sh, --context, --namespace: [HF-09]
    --skip-build: {ids: [HF-09], how: "images that exist are not built again"}
    --skip-dapr: {ids: [BS-346], how: "Dapr is not installed in the cluster; a profile without `dapr` skips the check, with the reason"}
    setup-kind.sh, teardown-kind.sh:
      ids: [HF-09]
      how: "a kind cluster"
      untested: "holdfast has never run on kind"
    docker-compose-e2e.yaml, lightweight:
      ids: [HF-09]
      how: "holdfast's embedded cluster, which is real Kubernetes but needs only one command and no Docker"
      untested: "Docker Compose is not supported"
  # Each suite is selected by a tag (HF-08). Counting run_auth_tests.sh above, every promise has exactly one `tag`.
  test suites:
    pytest tests/e2e/workflows/: {ids: [BS-201, BS-221, BS-261, BS-262, BS-264, BS-265, BS-266, BS-267, BS-401], tag: bud-stack.workflows}
    pytest tests/e2e/flows/: {ids: [BS-301, BS-302, BS-303, BS-307, BS-403, BS-404, BS-408], tag: bud-stack.flows}
    pytest tests/e2e/integrations/: {ids: [BS-241, BS-321, BS-341, BS-342, BS-343, BS-344, BS-345, BS-346, BS-405, BS-406, BS-602], tag: bud-stack.integrations}
    performance/: {ids: [BS-501, BS-502, BS-505], tag: bud-stack.performance}
    "priority_p0, priority_p1, priority_p2": [HF-08]
  directory structure:
    conftest.py, fixtures, helpers: {ids: [HF-11], how: "features, steps and support take their place"}
    "dapr_client.py, Dapr service invocation":
      ids: [BS-341, BS-346]
      how: the example's services call each other directly over HTTP; its optional Dapr sidecars carry only pub/sub and state
      untested: service invocation through Dapr
    test_config.yaml, .env.e2e.sample: {ids: [HF-09], how: "one profile"}
    data/models, data/kubeconfigs: [HF-11, BS-265]
  workflow tests:
    test_model_deployment.py, MODEL_DEPLOYMENT: {ids: [BS-261, BS-262], fallback_tag: bud-stack.model-deployment}
    test_cluster_onboarding.py, CLUSTER_ONBOARDING: {ids: [BS-221, BS-262], fallback_tag: bud-stack.cluster-onboarding}
    test_cloud_model_onboarding.py: {ids: [BS-201], fallback_tag: bud-stack.cloud-model-onboarding}
    individual Dapr workflows:
      ids: [BS-401, BS-267]
      how: "the workflows run on DBOS; those of Dapr 1.14 hang when the program dies in the middle of a step"
      untested: "Dapr's workflow engine"
    workflow orchestration: [BS-267, BS-401]
    workflow state transitions: [BS-267, BS-262, BS-264]
  flow tests:
    "test_complete_model_deployment_flow.py; model selection, deployment, inference":
      ids: [BS-301]
      fallback_tag: bud-stack.deployment-flow
    test_cluster_to_inference_flow.py: {ids: [BS-302], fallback_tag: bud-stack.cluster-to-inference}
    complete user journeys over several services: [BS-301, BS-302]
  integration tests:
    test_budapp_budcluster.py: {ids: [BS-341, BS-342], fallback_tag: bud-stack.budapp-budcluster}
    test_budapp_budsim.py: {ids: [BS-241, BS-342], fallback_tag: bud-stack.budapp-budsim}
    service-to-service communication: [BS-341, BS-342, BS-343]
    validate Dapr integration: [BS-346, BS-345]
    cross-service data flow: [BS-344, BS-321]
  performance tests:
    test_concurrent_deployments.py, concurrent operations:
      ids: [BS-501]
      fallback_tag: bud-stack.concurrent-deployments
    high-volume inference, load testing: [BS-502]
    scalability validation: [BS-505]
  test template and common patterns:
    markers, time limit of 300 s: [HF-08, HF-10]
    status 200 and an id: {ids: [BS-301, BS-261], how: "the created resource is checked, not only its id"}
    clean-up by fixtures: [HF-06]
    wait_for_workflow until COMPLETED within 300 s: [HF-10, BS-261]
    assert_workflow_completed: [HF-10, BS-261]
    TestDataFactory: [HF-11]
  test markers:
    e2e, slow: [HF-08]
    timeout(300): [HF-10]
    flaky(reruns=3): {ids: [HF-07], how: "a rerun never turns a failure into a pass"}
  fixtures:
    auth_token, test_user: [BS-101, BS-121]
    admin_token: [BS-163]
    clients of budapp, budcluster, budsim, budmodel, budgateway, budmetrics: [BS-602]
    test_project, test_cluster, test_model, test_endpoint: [HF-11, BS-266]
    postgres_connection, redis_client: [BS-344, BS-602]
    clickhouse_client:
      ids: [BS-321]
      how: "usage is kept in PostgreSQL, behind the same API"
      untested: "ClickHouse"
    custom fixtures: [HF-11]
  debugging:
    service logs, of all or of one: [HF-04]
    interactive debugging with pdb:
      ids: [HF-04]
      how: "`KEEP=failed holdfast test --stop` stops at the first failed scenario, and keeps its test data"
      untested: "no test starts a debugger"
    verbose output: {ids: [HF-04], untested: "the tests of this promise check failure messages, not a verbose mode"}
  troubleshooting:
    tests hanging: [HF-10]
    flaky tests: [HF-07]
    database connection refused, wait until it is ready: [BS-405, BS-602]
    migrations have run: [BS-602]
    502 Bad Gateway, connection errors: [BS-342, BS-307]
    service ports and network configuration: [BS-602]
    Dapr sidecars are running: [BS-346]
    Dapr component configuration: [BS-346]
  best practices:
    independent tests in any order:
      ids: [HF-07]
      untested: "runs are shuffled, but no test compares the verdicts of two orders"
    unique resource names: [HF-11]
    clean-up after tests: [HF-06]
    parallel running: [HF-07]
    external services replaced: {ids: [HF-11], how: "holdfast provides small models, a mailbox and clusters"}
    time limits, errors, important state logged: [HF-04, HF-10, BS-262]
  CI/CD integration:
    pull requests, P0 in about 15 min:
      ids: [HF-08]
      untested: "the selection exists, but no pipeline has run it on this trigger"
    merge to master, P0 and P1 in about 30 min:
      ids: [HF-08]
      untested: "the selection exists, but no pipeline has run it on this trigger"
    nightly, full suite in about 60 min:
      ids: [HF-08]
      untested: "the selection exists, but no pipeline has run it on this trigger"
    releases, full suite and performance tests:
      ids: [HF-08]
      untested: "the selection exists, but no pipeline has run it on this trigger"
  contributing:
    directory, markers, documented flow, README kept up to date:
      ids: [HF-08]
      how: checked when the features are read; every scenario has one priority and one area
