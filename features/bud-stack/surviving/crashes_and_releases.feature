Feature: Crashes and releases of the platform for models

  Deploying a real model takes minutes, and programs crash at any time. A workflow that is left half done
  blocks a name and a cluster, and customers' programs ask their questions also during a release.

  Rule: A workflow finishes although the cluster service, which runs it, crashes

    @self-healing @BS-401 @critical @disruptive @id.420
    Scenario Outline: The workflow for <a cluster or model> finishes although the cluster service is killed at <a stage>
      Given no service is starting or stopping
      When the operator <adds or deploys> <a cluster or model>
      And the workflow reaches <a stage>
      And a pod of the cluster service is killed without warning
      Then the workflow continues within 30 seconds, and no finished step is repeated
      And the workflow is completed within 90 seconds
      And the new cluster or model exists exactly once, with the settings that were entered

      Examples: Early and late
        | adds or deploys | a cluster or model         | a stage                |
        | adds            | a cluster                  | its first step         |
        | deploys         | a model                    | its first step         |
        | deploys         | a model that starts slowly | the start of the model |

    @self-healing @BS-401 @disruptive @id.421
    Scenario: A failed model is cleaned up although the cluster service is killed meanwhile
      Given no service is starting or stopping
      When the operator deploys a model that only answers with errors
      And the workflow reaches the clean-up
      And a pod of the cluster service is killed without warning
      Then the workflow continues within 30 seconds, and no finished step is repeated
      And the operator is told within 20 seconds that the model only answers with errors
      And nothing of the model is left after 90 seconds

    @self-healing @BS-401 @disruptive @id.422
    Scenario: A model is removed although the cluster service is killed meanwhile
      Given the operator has deployed a model
      And no service is starting or stopping
      When the operator removes the model
      And a pod of the cluster service is killed without warning
      Then the workflow continues within 30 seconds, and no finished step is repeated
      And the workflow is completed within 90 seconds
      And nothing of the model is left after 90 seconds

  Rule: Customers hardly notice when a pod stops

    @failover @self-healing @BS-403 @critical @disruptive @id.423
    Scenario: Every answer is complete when pods are shut down
      Some answers take seconds, and some requests come over slow connections.

      Given the operator has deployed a model for eight users
      And customers are asking questions and opening their profiles
      When a pod of the gateway is shut down
      And a pod of the application is shut down
      Then the application is healthy again within 30 seconds
      And the gateway is healthy again within 30 seconds
      And no requests fail

    @failover @self-healing @BS-403 @disruptive @id.424
    Scenario: Questions are answered again soon after a pod of the gateway is killed
      Given the operator has deployed a model
      And customers are asking questions
      When a pod of the gateway is killed without warning
      Then customers are served again within 5 seconds
      And the gateway is healthy again within 30 seconds

    @failover @self-healing @BS-403 @disruptive @id.425
    Scenario: Profiles are shown again soon after a pod of the application is killed
      Given customers are opening their profiles
      When a pod of the application is killed without warning
      Then customers are served again within 5 seconds
      And the application is healthy again within 30 seconds

  Rule: Customers do not notice a release, and a broken version never takes over

    Background:
      Given the operator has deployed a model for eight users
      And customers are busy with questions and profiles

    @BS-404 @disruptive @id.426
    Scenario: New versions of application and gateway are deployed while customers ask questions
      When a new version of the application is deployed
      Then the deployment is complete within 2 minutes
      When a new version of the gateway is deployed
      Then the deployment is complete within 2 minutes
      And no requests fail

    @BS-404 @disruptive @id.427
    Scenario: An application that cannot start never replaces one that works
      When a version with a wrong database address is deployed
      Then the deployment is reported as stuck within 2 minutes
      When the release is withdrawn
      Then every pod uses the old version
      And no requests fail

  Rule: The platform shows the real state of a model and of its cluster
    Only the first model and its cluster fail. The other customer's model must keep answering.

    Background:
      Given the operator has deployed a model
      And another customer has another model on another cluster

    @self-healing @BS-408 @disruptive @id.428
    Scenario: A crashed model comes back, and one that was deleted is shown as failed
      When a pod of the model is killed without warning
      Then the model answers again within 30 seconds
      When the model is deleted from its cluster
      Then the model is shown as failed within 15 seconds
      But every valid question is answered by the right model

    @self-healing @BS-302 @BS-408 @disruptive @id.429
    Scenario: No model can be deployed to a cluster while it locks the platform out
      When the cluster locks the platform out
      Then the cluster is shown as not available within 15 seconds
      And no model can be deployed to the cluster
      But every valid question is answered by the right model
      When the cluster lets the platform in again
      Then the cluster is shown as available within 15 seconds
