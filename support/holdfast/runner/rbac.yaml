# The RBAC permissions that holdfast needs. `holdfast rights` prints them as roles, and a run checks them at its start.
# The layout is permission group -> scope -> verbs -> resources. A subresource follows a slash, and a name follows an @.
# A store adds its own permissions with `rbac()` in its profile section.
#
# Scopes in one namespace:
#   system                        each namespace under test; for groups with faults, another team's needs allow.faults_on
#   web, quota, daemonsets        the same, if the profile has a website, a quota or a DaemonSet
#   entrance                      the ingress controller's namespace
#   own                           holdfast's namespace
#   agent                         the same, with allow.node_agent
#   own_pull_secret               the same, with allow.namespaces, if the profile names a pull secret
# Cluster-wide scopes that only read:
#   cluster                       always
#   web_anywhere                  if the profile has a website
#   api_addresses                 with allow.node_agent, if the profile has a database with failover
# Cluster-wide scopes that can change something, and therefore need an opt-in:
#   nodes                         allow.cordon
#   all_pods                      allow.drain
#   namespaces                    allow.namespaces
#   clusters                      allow.namespaces, for a system that uses namespaces as its clusters
#   pull_secret                   allow.namespaces, if the profile names a pull secret

look:  # every run: read the system, query it from inside its pods, and install the observer
  cluster:
    get: [namespaces, apiservices]
    list: [nodes]
  system:
    get list: [pods, services, configmaps, secrets, persistentvolumeclaims, deployments, statefulsets]
    get: [pods/log, pods/exec, endpoints, horizontalpodautoscalers]
    list: [events, replicasets, jobs, endpointslices, networkpolicies, horizontalpodautoscalers, poddisruptionbudgets]
    create: [pods/exec]
  web:
    list: [ingresses]
  daemonsets:
    get: [daemonsets]
  quota:
    list: [resourcequotas, limitranges]
    create delete: [pods]  # a pod that never runs, to see what the quota rejects
  entrance:
    list: [pods]
  own:
    get: [daemonsets, configmaps]
    list: [pods, leases, events]  # live runs, leftovers of dead runs, and why the observer cannot start
    create patch: [configmaps, daemonsets]
    # Plans and results of probes go to the observer through the API server.
    get create delete: [pods/proxy]

metrics:  # scenarios tagged @needs.metrics. Without it, the report shows no resource usage for the others
  system:
    list: [podmetrics]

causes:  # optional. Without it, an IngressClass without a controller cannot be confirmed, and only Ingresses are read
  web_anywhere:
    list: [ingressclasses, services]  # a load balancer's IP address is inside the cluster if a Service has it
  web:
    list: [httproutes, ingressroutes, routes]

argo:  # optional. Without it, a change cannot be watched if the profile names a Rollout of Argo Rollouts
  system:
    list: [rollouts]

forwarding:  # optional: reaches the observer where the API server cannot connect to pod ports
  own:
    get create: [pods/portforward]

tidying:  # optional. Without it, the observer's token is kept in a ConfigMap, and old versions are stopped, not deleted
  own:
    get create delete: [secrets]
    list delete: [daemonsets, configmaps]
    list: [deployments]

faults:  # scenarios tagged @disruptive or @destructive
  system:  # each fault adds the `permissions` of its `FaultSpec`
    get: [networkpolicies]
    list create patch: [roles, rolebindings]  # for the janitor, which reverts faults here
  own:
    get list create patch delete: [configmaps, leases]  # fault records and heartbeats
    get create patch: [deployments, serviceaccounts, roles, rolebindings]  # the janitor
    get create patch delete: [jobs, secrets]  # the load generator
    list: [jobs]  # for the janitor's role: an account can grant only the permissions that it has
    get: [pods/log]

uninstall:  # printed with `faults`. Without it, `holdfast uninstall` leaves the janitor to an administrator
  own:
    list delete: [deployments, roles, rolebindings]
  system:
    get: [roles, rolebindings]
    delete: ["roles@holdfast-janitor", "rolebindings@holdfast-janitor"]

rollouts:  # printed with `faults`. Without it, only the rollout of a DaemonSet is skipped
  daemonsets:
    patch: [daemonsets]

crashes:  # printed with `faults`. Without it, only crashes that need an ephemeral container are skipped
  system:
    patch: [pods/ephemeralcontainers]
  clusters:
    get: [pods, pods/exec]
    create: [pods/exec]
    patch: [pods/ephemeralcontainers]

stops:  # printed with `faults`. Without it, only faults that keep a store's member stopped are skipped
  system:
    patch: [pods]

replacements:  # printed with `faults`. Without it, faults that remove a pod are skipped under Kyverno
  system:
    create: [pods]  # only as a dry run, to see whether admission control would admit a pod's replacement

drains:  # printed with `faults`, as is the account of the Job that uncordons. Required for drains
  nodes:
    get patch: [nodes]
  all_pods:
    list: [pods]
    create: [pods/eviction]

node_agent:  # printed with `faults`, and the namespace then admits privileged pods. Required for its faults
  agent:
    get create: [pods/exec]
  api_addresses:  # to cut a database off from the API
    get: ["services@kubernetes", "endpointslices@kubernetes"]

fences:  # scenarios tagged @needs.network_policies: probe pods in a temporary namespace with a generated name
  namespaces:
    create delete: [namespaces, networkpolicies]
    list: [namespaces]  # those that killed runs have left
    get create delete: [pods]
    get create: [pods/exec]
  pull_secret:  # each probe pod gets a copy
    create delete: [secrets]
  own_pull_secret:
    get: [secrets]

clusters:  # @needs.own.clusters: namespaces that a system uses as clusters. holdfast needs what it grants there
  namespaces:
    get list create delete: [namespaces]
    get list create patch delete: [deployments, services, configmaps]
    list delete: [pods]
    list create: [resourcequotas]
    create: [serviceaccounts, serviceaccounts/token, roles, clusterroles, clusterrolebindings]
    create delete: [rolebindings]

restores:  # scenarios tagged @needs.<store>.restore; `copies` is each namespace that a profile names for a restored copy
  cluster:
    list: [storageclasses]  # one that retains volumes would keep the copy's data
    get: [persistentvolumes]  # to check that they are deleted
  system:
    get: [jobs]  # no object of a copy may have a live one's name
  copies:
    get list create delete: [pods, services, secrets, configmaps, serviceaccounts, persistentvolumeclaims, deployments,
                             statefulsets, jobs, networkpolicies]
    get: [pods/log]
    list: [events]
    get create patch: [roles, rolebindings]  # for the janitor, which removes the copy of a dead run
    delete: ["roles@holdfast-janitor-copy"]

machines:  # scenarios tagged @needs.node_power or @needs.node_network: the janitor checks that the nodes are back
  cluster:
    get: [nodes]
    list: [clusterroles, clusterrolebindings]  # to check that the janitor has its role, printed with this group
