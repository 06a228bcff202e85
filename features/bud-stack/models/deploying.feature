Feature: Deploying models

  To deploy a model is to make it run on a cluster, for one customer. It takes several steps, and
  the operator follows them. What is shown as running must answer, and what has failed must say
  why and cost nothing: instances that nobody knows of are paid for all the same.

  Rule: A model is shown as running when it really answers

    @BS-261 @critical @needs.own.clusters
    Scenario: A deployed model answers its first question within a minute
      When the operator deploys a model for eight users
      Then the work is completed within 60 seconds
      And every good question is answered by the right model
      And it is really there, once and as it was entered
      And its steps were reported in order, and nothing went back
      And it was not offered before its last step

    @BS-262 @critical @needs.own.clusters
    Scenario Outline: The operator is told when <cause>, and the model beside it goes on
      Given the operator has deployed a model
      And the customer keeps asking the model questions
      When the operator deploys <model>
      Then the operator is told within 20 seconds that <cause>
      And nothing of it is left after 60 seconds
      And every good question is answered by the right model

      Examples: Models that cannot work
        | model                                 | cause                              |
        | a damaged model                       | the model is damaged               |
        | a model that crashes                  | the model keeps crashing           |
        | a model that never gets ready         | the model does not get ready       |
        | a model that only answers with errors | the model only answers with errors |

    @BS-265 @needs.own.clusters @needs.fault_proxy
    Scenario: A wrong name or setting is refused before any work starts
      Given the operator has deployed a model
      When the operator sends the form for a model once for each of these mistakes:
        | mistake                               |
        | a name that is taken                  |
        | an empty name                         |
        | a name with a slash                   |
        | a name of 101 characters              |
        | no users                              |
        | answers that are too long             |
        | questions of a negative length        |
        | a first word after more than a minute |
        | more than 1000 words a second         |
        | an answer after more than ten minutes |
        | a cluster that is away                |
      Then it is refused because it contains a mistake
      And nothing stored has changed
      And the cluster service was not called for any request
      But it is accepted without the mistake

  Rule: Work that is cancelled stops, and leaves nothing behind

    @BS-264 @needs.own.clusters
    Scenario Outline: The operator <orders>, and cancels it at <milestone>
      When the operator <orders>
      And the work has come as far as <milestone>
      And the operator cancels the work
      Then the operator is told within 20 seconds that the work was cancelled
      And nothing of it is left after 20 seconds
      When the application gets a late message of success
      Then nothing stored has changed

      Examples: Early and late
        | orders                             | milestone              |
        | adds a cluster                     | its first step         |
        | deploys a model                    | its first step         |
        | deploys a model that starts slowly | the start of the model |

    @BS-264 @needs.own.clusters
    Scenario: Only whoever has ordered the work can cancel it, and only once
      When the operator deploys a model that starts slowly
      And a stranger cancels the work
      Then it is refused because it belongs to somebody else
      When the operator cancels the work
      And the operator cancels the work
      Then it is refused because it cannot be cancelled any more
      And the operator is told within 20 seconds that the work was cancelled

    @BS-264 @needs.own.clusters
    Scenario: Finished work cannot be cancelled
      Given the operator has added a cluster
      When the operator cancels the work
      Then it is refused because it cannot be cancelled any more
      And nothing stored has changed

  Rule: A model that is removed is gone, and what is in use stays

    @BS-266 @critical @needs.own.clusters
    Scenario: A removed model stops answering, and its past usage is still shown
      The customer asks it questions before and after its removal.

      Given the operator has deployed a model
      When the operator removes the model
      Then it is refused everywhere within 5 seconds because there is no such model
      And nothing of it is left after 30 seconds
      And the usage shows every question exactly once within 15 seconds
      When the operator removes the model again
      Then it is refused because it was removed before
      And nothing stored has changed

    @BS-266 @needs.own.clusters
    Scenario: Nothing can be removed that a running model needs
      Given the operator has deployed a model that nobody else uses
      When the operator tries to remove the model's cluster, project and entry in the catalogue
      Then it is refused because it is still in use
      And nothing stored has changed
      But it is accepted once the model is removed

  Rule: Progress only moves forward, and finished work never changes

    @BS-267 @needs.own.clusters
    Scenario: Messages that come again or late change nothing
      When the operator deploys a model that starts slowly
      And the work has come as far as the start of the model
      And the application gets every earlier message again, the newest first
      Then the work is completed within 60 seconds
      And its steps were reported in order, and nothing went back
      When the application gets every earlier message again, and a late one of failure
      Then nothing stored has changed

    @BS-267 @smoke
    Scenario: A step that does not belong to the form is refused
      When the operator sends the form for a model once for each of these mistakes:
        | mistake                            |
        | a step that the form does not have |
      Then it is refused because it contains a mistake
      And nothing stored has changed
      But it is accepted without the mistake

    @BS-267
    Scenario: Nobody can go on with the form of somebody else
      When a stranger sends the next step of the customer's form
      Then it is refused because it belongs to somebody else
      And nothing stored has changed
      But it is accepted from the owner

    @BS-344 @needs.own.clusters
    Scenario: Everybody knows the same models after a removal, a success and a failure
      Given the operator has deployed a model
      When the operator removes the model
      And the operator deploys a model
      And the operator deploys a model that only answers with errors
      Then application, database, gateway and cluster agree within 10 seconds which models run
