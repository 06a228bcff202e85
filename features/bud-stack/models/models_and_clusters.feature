Feature: Cloud models and clusters

  Operators add models that run in a provider's cloud, and clusters on which the platform can run models
  itself. A cluster is added with its kubeconfig, the file that gives access to it. Every model and
  cluster in the platform's lists must really exist, and each cluster must be shown with its real size.

  Rule: A cloud model is in the catalogue when the platform says so

    @journey @BS-201 @smoke @id.405
    Scenario: A cloud model is added exactly once
      When the operator adds a cloud model
      Then the workflow is completed within 10 seconds
      And the cloud model is listed exactly once, with the settings that were entered

    @BS-201 @id.406
    Scenario: A cloud model of unknown origin is not added
      When the operator adds a cloud model of unknown origin
      Then the operator is told within 10 seconds that the origin of the model is unknown
      And nothing of the model is left after 10 seconds

  Rule: A cluster is added completely, or not at all

    @journey @BS-221 @critical @id.407
    Scenario: A new cluster is available within a minute, with its real size
      When the operator adds a cluster
      Then the workflow is completed within 60 seconds
      And the cluster is listed exactly once, with its real size
      And the steps of the workflow were reported in order, and the progress never went back
      And the cluster was not listed before the last step

    @BS-262 @id.408
    Scenario Outline: The operator is told when <cause>
      When the operator adds <cluster>
      Then the operator is told within 20 seconds that <cause>
      And nothing of the new cluster is left after 60 seconds

      Examples: Clusters that cannot be added
        | cluster                                   | cause                              |
        | a cluster that cannot be reached          | the cluster cannot be reached      |
        | a cluster with a wrong credential         | the cluster refuses the kubeconfig |
        | a cluster that grants too few permissions | a permission is missing            |
        | a cluster for the second time             | the cluster was added before       |

    @BS-265 @needs.fault_proxy @id.409
    Scenario: A wrong kubeconfig is refused before a workflow starts
      When the operator sends the form for a cluster once for each of these mistakes:
        | mistake                            |
        | a kubeconfig that cannot be read   |
        | an empty kubeconfig                |
        | a kubeconfig that names no cluster |
        | a kubeconfig that names no user    |
        | a file of another kind             |
      Then each of these requests is refused because it contains a mistake
      And nothing stored has changed
      And the cluster service was not called for any request
      But the same request is accepted without the mistake

  Rule: The platform suggests only clusters that have room

    @BS-241 @id.410
    Scenario Outline: The right clusters are suggested for <a need>
      Given there are a small, cheap cluster and a large, expensive cluster
      When the operator asks which clusters are suitable for <a need>
      Then exactly the clusters with enough room are suggested within 10 seconds, the cheapest first

      Examples: Needs that fit both clusters, only the large one, or neither
        | a need                                         |
        | as many users as the small cluster can serve   |
        | one user more than the small cluster can serve |
        | a model that is too large                      |
        | a speed that no model reaches                  |

    @BS-241 @BS-505 @id.411
    Scenario: A cluster cannot be chosen for more users than it can still serve
      Given the operator has deployed a model
      When the operator chooses the cluster for one user more than it has room for
      Then the request is refused because the cluster has too little room
      And nothing stored has changed
      But the same request is accepted for one user fewer

  Rule: A workflow that has finished or failed goes no further

    @BS-267 @id.582
    Scenario: The form of a finished workflow cannot be submitted again
      Given the operator has added a cloud model
      When the operator submits the form again with another name
      Then the request is refused because the workflow has ended
      And nothing stored has changed

    @BS-262 @BS-267 @id.583
    Scenario: The workflow for a cluster that cannot be reached stops at the step that fails
      When the operator adds a cluster that cannot be reached
      Then a step of the workflow is shown as failed within 60 seconds, with a message
      And the workflow goes no further, and the cluster is not listed
