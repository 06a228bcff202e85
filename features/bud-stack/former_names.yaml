# Today's wording -> the released one, by which history, --name and `limits` still know it.
# See support/holdfast/base/former_names.py.

accounts/logging_in.feature:
  rules:
    Repeated attempts are slowed down, and other customers notice nothing: Whoever guesses is slowed down, and other customers notice nothing
  steps:
    each of these requests is refused because the email address or the password is wrong: each of these requests is refused because the address or the password is wrong
    access token and session expire at the times that the profile lists, plus or minus 2 seconds: access and session end at the agreed times, give or take 2 seconds
    the customer uses one refresh token ten times at the same moment: the customer renews the session ten times with one code at the same moment
    'a stranger sends a false refresh token once for each of these mistakes:': 'a stranger sends a false renewal code once for each of these mistakes:'
    the customer logs out with only the refresh token: the customer logs out with nothing but the renewal code
    the last attempt is refused, and the answer gives the waiting time: the last attempt is refused, with a time to come back
    the same request is accepted after the waiting time: the same request is accepted after the agreed time
  scenarios:
    Access token and session expire on time:
      name: Access and session last as long as was announced
    A refresh token works only once:
      name: A renewal code works only once
    A false refresh token renews nothing:
      name: A false renewal code renews nothing
    A session ends everywhere when the customer logs out -- @1.1:
      row:
        leaves: logs out
    A session ends everywhere when the customer logs out with only the refresh token -- @1.2:
      name: A session ends everywhere when the customer logs out with nothing but the renewal code -- @1.2 Ways to log out
      row:
        leaves: logs out with nothing but the renewal code
    A stranger who logs in too often from one network address must try again later -- @1.1:
      name: Whoever logs in too often from one address must come back later -- @1.1 What is counted
      row:
        tries: logs in
    A stranger who signs up too often from one network address must try again later -- @1.2:
      name: Whoever signs up too often from one address must come back later -- @1.2 What is counted
      row:
        tries: signs up
    A stranger who renews a session too often from one network address must try again later -- @1.3:
      name: Whoever renews a session too often from one address must come back later -- @1.3 What is counted
      row:
        tries: renews a session
    A stranger cannot avoid the limit with forged network addresses:
      name: A forged sender address gives no further attempts
accounts/privacy_and_rights.feature:
  feature:
    Privacy and permissions: Privacy and rights
  rules:
    Customers have access only to what is theirs: Customers have what is theirs, and nothing else
  steps:
    each of these requests is refused because only the owner may do it: each of these requests is refused because it belongs to somebody else
    each of these requests is refused because only administrators may do it: it is refused because only administrators may do it
  scenarios:
    A visitor who asks for the administrator role when signing up stays an ordinary customer -- @1.1:
      row:
        claims: asks for the administrator role when signing up
    A visitor who signs up and then asks for the administrator role stays an ordinary customer -- @1.2:
      row:
        claims: signs up and then asks for the administrator role
    A forged progress message changes nothing:
      name: A forged message of progress changes nothing
      steps:
        each of these requests is refused because only the platform's own services may do it: it is refused because only the platform's own services may do it
    Passwords, API keys and kubeconfigs cannot be read anywhere:
      name: Passwords, access keys and access files are found nowhere
accounts/signing_up.feature:
  rules:
    A visitor who signs up has one account, and can use it at once: Whoever signs up has one account, and can use it at once
  steps:
    a visitor signs up with the same email address, also in capital letters: a visitor signs up with the same address, also in capitals
    each of these requests is refused because the name is taken: it is refused because the name is taken
    a stranger asks for reset codes for the customer, an unknown address and a deleted account: a stranger asks for codes for the customer, an unknown address and a deleted account
    the last request is refused because the email address or the password is wrong: the last request is refused because the address or the password is wrong
    the customer asks for six reset codes: the customer asks for six codes
  scenarios:
    An email address cannot be used for a second account:
      name: An address cannot be used for a second account
    Ten sign-ups with one email address make one account:
      name: Ten sign-ups with one address make one account
    Nobody learns who has an account by asking for a reset code:
      name: Nobody learns who has an account by asking for a code
    A reset code works once, for a short time, and only for a strong password:
      name: A code works once, for a short time, and only for a good password
    A sixth request for a reset code is refused:
      name: No account gets a sixth mail
models/deploying.feature:
  rules:
    A cancelled workflow stops, and leaves nothing behind: Work that is cancelled stops, and leaves nothing behind
    Progress only moves forward, and a finished workflow never changes: Progress only moves forward, and finished work never changes
  steps:
    the workflow is completed within 60 seconds: the work is completed within 60 seconds
    every valid question is answered by the right model: every good question is answered by the right model
    the steps of the workflow were reported in order, and the progress never went back: the steps of the work were reported in order, and the progress never went back
    the workflow reaches its first step: the work has come as far as its first step
    the operator cancels the workflow: the operator cancels the work
    the application gets a late message that the workflow has succeeded: the application gets a late message that the work has succeeded
    the operator is told within 20 seconds that the workflow was cancelled: the operator is told within 20 seconds that the work was cancelled
    nothing of the cancelled workflow is left after 20 seconds: nothing of the cancelled work is left after 20 seconds
    the workflow reaches the start of the model: the work has come as far as the start of the model
    a stranger cancels the workflow: a stranger cancels the work
    the last request is refused because only the owner may do it: the last request is refused because it belongs to somebody else
    the last request is refused because the workflow can no longer be cancelled: the last request is refused because it cannot be cancelled any more
    the request is refused because the workflow can no longer be cancelled: it is refused because it cannot be cancelled any more
    the request is refused because the model was already removed: it is refused because it was removed before
    each of these requests is refused because the item is still in use: each of these requests is refused because it is still in use
    the application gets all earlier progress messages again, and then a failure message: the application gets all earlier progress messages again, and then a message that the work has failed
    the request is refused because it contains a mistake: it is refused because it contains a mistake
    the request is refused because only the owner may do it: it is refused because it belongs to somebody else
  scenarios:
    The operator is told when the model is damaged, and another model keeps answering -- @1.1:
      name: The operator is told when the model is damaged, and the model beside it goes on -- @1.1 Models that cannot work
    The operator is told when the model keeps crashing, and another model keeps answering -- @1.2:
      name: The operator is told when the model keeps crashing, and the model beside it goes on -- @1.2 Models that cannot work
    The operator is told when the model does not get ready, and another model keeps answering -- @1.3:
      name: The operator is told when the model does not get ready, and the model beside it goes on -- @1.3 Models that cannot work
    The operator is told when the model only answers with errors, and another model keeps answering -- @1.4:
      name: The operator is told when the model only answers with errors, and the model beside it goes on -- @1.4 Models that cannot work
    A wrong name or setting is refused before a workflow starts:
      name: A wrong name or setting is refused before any work starts
    The workflow for a cluster can be cancelled at its first step -- @1.1:
      name: The operator adds a cluster, and cancels it at its first step -- @1.1 Early and late
      row:
        orders: adds a cluster
        milestone: its first step
    The workflow for a model can be cancelled at its first step -- @1.2:
      name: The operator deploys a model, and cancels it at its first step -- @1.2 Early and late
      row:
        orders: deploys a model
        milestone: its first step
    The workflow for a model that starts slowly can be cancelled at the start of the model -- @1.3:
      name: The operator deploys a model that starts slowly, and cancels it at the start of the model -- @1.3 Early and late
      row:
        orders: deploys a model that starts slowly
        milestone: the start of the model
    Only the person who started a workflow can cancel it, and only once:
      name: Only whoever has ordered the work can cancel it, and only once
    A finished workflow cannot be cancelled:
      name: Finished work cannot be cancelled
    The operator cannot remove anything that a running model needs:
      name: Nothing can be removed that a running model needs
    Nobody can continue the form of somebody else:
      name: Nobody can go on with the form of somebody else
    All parts list the same models after a removal, a success and a failure:
      name: Everybody knows the same models after a removal, a success and a failure
models/models_and_clusters.feature:
  steps:
    the workflow is completed within 10 seconds: the work is completed within 10 seconds
    the workflow is completed within 60 seconds: the work is completed within 60 seconds
    the steps of the workflow were reported in order, and the progress never went back: the steps of the work were reported in order, and the progress never went back
    the operator is told within 20 seconds that the cluster refuses the kubeconfig: the operator is told within 20 seconds that the cluster refuses the access file
    the operator adds a cluster that grants too few permissions: the operator adds a cluster that grants too few rights
    the operator is told within 20 seconds that a permission is missing: the operator is told within 20 seconds that a right is missing
    the operator asks which clusters are suitable for as many users as the small cluster can serve: the operator asks which clusters are fit for as many users as the small cluster can serve
    the operator asks which clusters are suitable for one user more than the small cluster can serve: the operator asks which clusters are fit for one user more than the small cluster can serve
    the operator asks which clusters are suitable for a model that is too large: the operator asks which clusters are fit for a model that is too large
    the operator asks which clusters are suitable for a speed that no model reaches: the operator asks which clusters are fit for a speed that no model reaches
    the request is refused because the cluster has too little room: it is refused because the cluster has too little room
  scenarios:
    The operator is told when the cluster refuses the kubeconfig -- @1.2:
      name: The operator is told when the cluster refuses the access file -- @1.2 Clusters that cannot be added
      row:
        cluster: a cluster with a wrong credential
        cause: the cluster refuses the access file
    The operator is told when a permission is missing -- @1.3:
      name: The operator is told when a right is missing -- @1.3 Clusters that cannot be added
      row:
        cluster: a cluster that grants too few rights
        cause: a right is missing
    A wrong kubeconfig is refused before a workflow starts:
      name: A wrong access file is refused before any work starts
    The right clusters are suggested for as many users as the small cluster can serve -- @1.1:
      name: The right clusters are suggested for as many users as the small cluster can serve -- @1.1 Both clusters fit the first wish, the large one the second, and none the last two
      row:
        wish: as many users as the small cluster can serve
    The right clusters are suggested for one user more than the small cluster can serve -- @1.2:
      name: The right clusters are suggested for one user more than the small cluster can serve -- @1.2 Both clusters fit the first wish, the large one the second, and none the last two
      row:
        wish: one user more than the small cluster can serve
    The right clusters are suggested for a model that is too large -- @1.3:
      name: The right clusters are suggested for a model that is too large -- @1.3 Both clusters fit the first wish, the large one the second, and none the last two
      row:
        wish: a model that is too large
    The right clusters are suggested for a speed that no model reaches -- @1.4:
      name: The right clusters are suggested for a speed that no model reaches -- @1.4 Both clusters fit the first wish, the large one the second, and none the last two
      row:
        wish: a speed that no model reaches
models/questions_and_usage.feature:
  rules:
    Only a valid API key opens the models of a project: Only a valid access key opens the models of a project
    Every question is answered or refused, and its result is recorded: Every question is answered or refused, and recorded as it was
  steps:
    every valid question is answered by the right model: every good question is answered by the right model
    each of these requests is refused because the caller has no valid key for the model: each of these requests is refused because no key opens that model
    the customer revokes an API key: the customer revokes an access key
    the customer lets an API key expire: the customer lets an access key expire
    the usage totals are the sums of the single records: the totals are the sums of the single records
  scenarios:
    A question without the right key does not reach the model, and is not recorded:
      name: A question without the right key neither reaches the model nor is recorded
surviving/crashes_and_releases.feature:
  rules:
    A workflow finishes although the cluster service, which runs it, crashes: Work is finished although the service that does it crashes
    Customers hardly notice when a pod stops: Customers hardly notice when an instance ends
    The platform shows the real state of a model and of its cluster: The platform shows what has become of a model and of its cluster
  steps:
    the workflow reaches its first step: the work has come as far as its first step
    a pod of the cluster service is killed without warning: an instance of the cluster service is killed without warning
    the workflow continues within 30 seconds, and no finished step is repeated: the work goes on within 30 seconds, and no finished step is repeated
    the workflow is completed within 90 seconds: the work is completed within 90 seconds
    the workflow reaches the start of the model: the work has come as far as the start of the model
    the workflow reaches the clean-up: the work has come as far as the clean-up
    a pod of the gateway is shut down: an instance of the gateway is shut down
    a pod of the application is shut down: an instance of the application is shut down
    the application is healthy again within 30 seconds: the application is complete again within 30 seconds
    the gateway is healthy again within 30 seconds: the gateway is complete again within 30 seconds
    no requests fail: no customer was turned away
    a pod of the gateway is killed without warning: an instance of the gateway is killed without warning
    a pod of the application is killed without warning: an instance of the application is killed without warning
    a new version of the application is deployed: a new version of the application is released
    a new version of the gateway is deployed: a new version of the gateway is released
    the deployment is complete within 2 minutes: the release is complete within 2 minutes
    a version with a wrong database address is deployed: a version with a wrong database address is released
    the deployment is reported as stuck within 2 minutes: the release is reported as stuck within 2 minutes
    every pod uses the old version: every instance uses the old version
    a pod of the model is killed without warning: an instance of the model is killed without warning
    every valid question is answered by the right model: every good question is answered by the right model
  scenarios:
    The workflow for a cluster finishes although the cluster service is killed at its first step -- @1.1:
      name: The operator adds a cluster, and the cluster service is lost at its first step -- @1.1 Early and late
      row:
        orders: adds a cluster
        milestone: its first step
    The workflow for a model finishes although the cluster service is killed at its first step -- @1.2:
      name: The operator deploys a model, and the cluster service is lost at its first step -- @1.2 Early and late
      row:
        orders: deploys a model
        milestone: its first step
    ? The workflow for a model that starts slowly finishes although the cluster service is killed at the start of the model -- @1.3
    : name: The operator deploys a model that starts slowly, and the cluster service is lost at the start of the model -- @1.3 Early and late
      row:
        orders: deploys a model that starts slowly
        milestone: the start of the model
    A failed model is cleaned up although the cluster service is killed meanwhile:
      name: A failed model is cleaned up although the cluster service is lost meanwhile
    A model is removed although the cluster service is killed meanwhile:
      name: A model is removed although the cluster service is lost meanwhile
    Every answer is complete when pods are shut down:
      name: No answer is cut off when instances are shut down
    Questions are answered again soon after a pod of the gateway is killed:
      name: Questions are answered again soon after an instance of the gateway is killed
    Profiles are shown again soon after a pod of the application is killed:
      name: Profiles are shown again soon after an instance of the application is killed
    New versions of application and gateway are deployed while customers ask questions:
      name: New versions of application and gateway are released while customers ask questions
    No model can be deployed to a cluster while it locks the platform out:
      name: A cluster that locks the platform out takes no model until it lets it in again
surviving/load.feature:
  rules:
    Workflows that run at the same moment do not disturb each other: Orders at the same moment do not get in each other's way
    Answers stay quick, and a model for more users answers more questions: Answers stay quick, and more users get more of them
  steps:
    every workflow is completed within 180 seconds: the work is completed within 180 seconds
    the workflow is completed within 60 seconds: the work is completed within 60 seconds
    at most 0.1 % of requests fail: at most 0.1 % of customers were turned away
    every workflow is completed within 60 seconds: the work is completed within 60 seconds
    the model for more users has more pods, and answers at least 50 % more questions: the model for more users has more instances, and answers at least 50 % more questions
  scenarios:
    Only one of two models with the same name is deployed:
      name: Of two models with one name exactly one is deployed
    Only one of two cloud models with the same name is added:
      name: Of two cloud models with one name exactly one is added
    At twenty questions a second, almost every answer comes within half a second:
      name: Almost all of twenty questions a second are answered within half a second
surviving/outages.feature:
  steps:
    every customer who was not served was told within 5 seconds that the database is down: every customer who was not served was told within 5 seconds that the database is away
    everything that was confirmed to customers is stored exactly once: everything that was confirmed to them is there exactly once
    the workflow is completed within 90 seconds: the work is completed within 90 seconds
    the workflow was started exactly once: the work was started exactly once
    every pod of the cache is stopped for 20 seconds: every instance of the cache is stopped for 20 seconds
    no requests fail: no customer was turned away
  scenarios:
    No request fails while the cache is down:
      name: Nobody is turned away while the cache is away
surviving/readiness.feature:
  rules:
    The Dapr sidecars of the services work: Where services have sidecars, each of them is complete
  steps:
    the operator runs the health check of the platform: the health of the platform is looked up
    the operator stores a value through one sidecar, and checks every sidecar: the sidecars are looked up
    the sidecars are healthy, share the value, and have the components and topics that the profile lists: they are exactly as agreed
  scenarios:
    Every part of the platform answers a real request:
      name: Every part of the platform does a piece of its real work
    When two parts fail, the health check names both:
      name: Two parts that do no work are both named
surviving/services_together.feature:
  rules:
    A workflow is started exactly once: Work is started exactly once
    People are told when a service is down, and lose nothing: People are told when a service is away, and lose nothing
    Every progress message arrives: Every message of progress arrives
  steps:
    the operator submits the form twice: the operator presses the button twice
    the workflow was started exactly once: the work was started exactly once
    the workflow is completed within 60 seconds: the work is completed within 60 seconds
    the operator submits the form: the operator presses the button
    every pod of the cluster service is stopped for up to 30 seconds: every instance of the cluster service is stopped for up to 30 seconds
    the request is refused because the cluster service is down: it is refused because the cluster service is away
    the operator can continue within 30 seconds after the failure has ended: the operator can go on within 30 seconds after the failure has ended
    every pod of the simulator is stopped for up to 30 seconds: every instance of the simulator is stopped for up to 30 seconds
    the request is refused because the simulator is down: it is refused because the simulator is away
    every pod of the model service is stopped for up to 30 seconds: every instance of the model service is stopped for up to 30 seconds
    the request is refused because the model service is down: it is refused because the model service is away
    every pod of the usage service is stopped for 15 seconds: every instance of the usage service is stopped for 15 seconds
    the last request is refused because the usage service is down: the last request is refused because the usage service is away
    no requests fail: no customer was turned away
    the usage table is locked for 15 seconds: the table of usage is locked for 15 seconds
    every pod of the application is stopped for up to 15 seconds: every instance of the application is stopped for up to 15 seconds
    every step of the workflow is reported within 30 seconds after the failure has ended: every step is reported within 30 seconds after the failure has ended
    the record of the workflow is locked for up to 15 seconds: the record of the work is locked for up to 15 seconds
    both messages are moved to the dead-letter queue within 30 seconds: both messages are set aside within 30 seconds
    the workflow is completed within 30 seconds: the work is completed within 30 seconds
  scenarios:
    Submitting the form for a cluster twice starts only one workflow -- @1.1:
      name: The button for a cluster is pressed twice, and the work is done once -- @1.1 Orders
      row:
        order: a cluster
    Submitting the form for a model twice starts only one workflow -- @1.2:
      name: The button for a model is pressed twice, and the work is done once -- @1.2 Orders
      row:
        order: a model
    The workflow for a cluster runs once although an answer of the cluster service is lost -- @1.1:
      name: The answer to the order for a cluster is lost, and the work is done once -- @1.1 Orders
      row:
        order: a cluster
    The workflow for a model runs once although an answer of the cluster service is lost -- @1.2:
      name: The answer to the order for a model is lost, and the work is done once -- @1.2 Orders
      row:
        order: a model
    The operator can continue when the cluster service is back -- @1.1:
      name: The operator can go on when the cluster service is back -- @1.1 Services
      row:
        service: cluster service
        order: a model
        goes on: presses the button
    The operator can continue when the simulator is back -- @1.2:
      name: The operator can go on when the simulator is back -- @1.2 Services
      row:
        service: simulator
        order: a model
        goes on: chooses the cluster again
    The operator can continue when the model service is back -- @1.3:
      name: The operator can go on when the model service is back -- @1.3 Services
      row:
        service: model service
        order: a cloud model
        goes on: presses the button
    Questions are answered, and recorded later, when every pod of the usage service is stopped -- @1.1:
      name: Questions are answered, and recorded later, when every instance of the usage service is stopped -- @1.1 Failures
      row:
        failure: every instance of the usage service is stopped
    Questions are answered, and recorded later, when the usage table is locked -- @1.2:
      name: Questions are answered, and recorded later, when the table of usage is locked -- @1.2 Failures
      row:
        failure: the table of usage is locked
    No progress message is lost when every pod of the application is stopped -- @1.1:
      name: No step is lost when every instance of the application is stopped -- @1.1 The application is away, or cannot write
      row:
        failure: every instance of the application is stopped
    No progress message is lost when the record of the workflow is locked -- @1.2:
      name: No step is lost when the record of the work is locked -- @1.2 The application is away, or cannot write
      row:
        failure: the record of the work is locked
    Unreadable messages do not delay other messages:
      name: Unreadable messages hold up no others
