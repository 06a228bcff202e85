Feature: Deploying models

  To deploy a model is to make it run on a cluster, for one customer. It
  takes several steps, called a workflow, and the operator follows them. A
  model that is shown as running must answer. A model that has failed must
  say why, and leave nothing behind: forgotten pods still cost money.

  Rule: A model is shown as running when it really answers

    @journey @BS-261 @critical @id.393
    Scenario: A deployed model answers its first question within a minute
      When the operator deploys a model for eight users
      Then the workflow is completed within 60 seconds
      And every valid question is answered by the right model
      And the model runs exactly once, with the settings that were entered
      And the steps of the workflow were reported in order, and the progress never went back
      And the model was not offered to customers before the last step

    @BS-262 @critical @id.394
    Scenario Outline: The operator is told when <cause>, and another model keeps answering
      Given the operator has deployed a model
      And the customer keeps asking the model questions
      When the operator deploys <model>
      Then the operator is told within 20 seconds that <cause>
      And nothing of the failed model is left after 60 seconds
      And every valid question is answered by the right model

      Examples: Models that cannot work
        | model                                 | cause                              |
        | a damaged model                       | the model is damaged               |
        | a model that crashes                  | the model keeps crashing           |
        | a model that never gets ready         | the model does not get ready       |
        | a model that only answers with errors | the model only answers with errors |

    @BS-265 @needs.fault_proxy @id.395
    Scenario: A wrong name or setting is refused before a workflow starts
      Given the operator has deployed a model
      When the operator sends the form for a model once for each of these mistakes:
        | mistake                                               |
        | a name that is taken                                  |
        | an empty name                                         |
        | a name with a slash                                   |
        | a name of 101 characters                              |
        | no users                                              |
        | an expected answer length over the limit              |
        | an expected question length below zero                |
        | a speed target of over a minute until the first word  |
        | a speed target of over 1000 words a second            |
        | a speed target of over ten minutes for a whole answer |
        | a cluster that is not available                       |
      Then each of these requests is refused because it contains a mistake
      And nothing stored has changed
      And the cluster service was not called for any request
      But the same request is accepted without the mistake

  Rule: A cancelled workflow stops, and leaves nothing behind

    @BS-264 @id.396
    Scenario Outline: The workflow for <a cluster or model> can be cancelled at <a stage>
      When the operator <adds or deploys> <a cluster or model>
      And the workflow reaches <a stage>
      And the operator cancels the workflow
      Then the operator is told within 20 seconds that the workflow was cancelled
      And nothing of the cancelled workflow is left after 20 seconds
      When the application gets a late message that the workflow has succeeded
      Then nothing stored has changed

      Examples: Early and late
        | adds or deploys | a cluster or model         | a stage                |
        | adds            | a cluster                  | its first step         |
        | deploys         | a model                    | its first step         |
        | deploys         | a model that starts slowly | the start of the model |

    @BS-264 @id.397
    Scenario: Only the person who started a workflow can cancel it, and only once
      When the operator deploys a model that starts slowly
      And a stranger cancels the workflow
      Then the last request is refused because only the owner may do it
      When the operator cancels the workflow
      And the operator cancels the workflow
      Then the last request is refused because the workflow can no longer be cancelled
      And the operator is told within 20 seconds that the workflow was cancelled

    @BS-264 @id.398
    Scenario: A finished workflow cannot be cancelled
      Given the operator has added a cluster
      When the operator cancels the workflow
      Then the request is refused because the workflow can no longer be cancelled
      And nothing stored has changed

  Rule: A model that is removed is gone, and what is in use stays

    @journey @BS-266 @critical @id.399
    Scenario: A removed model stops answering, and its past usage is still shown
      The customer asks the model questions before and after its removal.

      Given the operator has deployed a model
      When the operator removes the model
      Then a question to the model is refused everywhere within 5 seconds because there is no such model
      And nothing of the model is left after 30 seconds
      And the usage shows every question exactly once within 15 seconds
      When the operator removes the model again
      Then the request is refused because the model was already removed
      And nothing stored has changed

    @BS-266 @id.400
    Scenario: The operator cannot remove anything that a running model needs
      Given the operator has deployed a model that nobody else uses
      When the operator tries to remove the model's cluster, project and entry in the catalogue
      Then each of these requests is refused because the item is still in use
      And nothing stored has changed
      But the same request is accepted once the model is removed

  Rule: Progress only moves forward, and a finished workflow never changes

    @BS-267 @id.401
    Scenario: Messages that come again or late change nothing
      When the operator deploys a model that starts slowly
      And the workflow reaches the start of the model
      And the application gets all earlier progress messages again, the newest first
      Then the workflow is completed within 60 seconds
      And the steps of the workflow were reported in order, and the progress never went back
      When the application gets all earlier progress messages again, and then a failure message
      Then nothing stored has changed

    @BS-267 @smoke @id.402
    Scenario: A step that does not belong to the form is refused
      When the operator sends the form for a model once for each of these mistakes:
        | mistake                            |
        | a step that the form does not have |
      Then the request is refused because it contains a mistake
      And nothing stored has changed
      But the same request is accepted without the mistake

    @BS-267 @id.403
    Scenario: Nobody can continue the form of somebody else
      When a stranger sends the next step of the customer's form
      Then the request is refused because only the owner may do it
      And nothing stored has changed
      But the same request is accepted from the owner

    @BS-344 @id.404
    Scenario: All parts list the same models after a removal, a success and a failure
      Given the operator has deployed a model
      When the operator removes the model
      And the operator deploys a model
      And the operator deploys a model that only answers with errors
      Then application, database, gateway and cluster agree within 10 seconds which models run

  Rule: A cloud model is deployed without a cluster

    A cloud model is a provider's model: it runs in that provider's cloud.

    @journey @BS-261 @needs.redis @id.580
    Scenario: A provider's model is shown as running, and the gateway has its route
      When the operator deploys a provider's model
      Then the workflow is completed within 60 seconds
      And application, database and gateway agree within 10 seconds which deployments run

    @BS-344 @needs.redis @id.581
    Scenario: All parts list the same deployments of a provider's model after a removal
      Given the operator has deployed a provider's model
      When the operator deploys a provider's model
      And the operator removes the first of these deployments
      Then application, database and gateway agree within 10 seconds which deployments run
