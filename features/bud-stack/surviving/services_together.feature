Feature: Services working together

  The application holds the accounts and the forms. It starts workflows in other services, and learns of their progress
  by messages. A cluster is a group of computers that runs models, and the simulator works out which one has room.
  Answers get lost, and services are down at times. Even then, nothing may be done twice or forgotten.

  Rule: A workflow is started exactly once

    @BS-341 @id.442
    Scenario Outline: Submitting the form for <a cluster or model> twice starts only one workflow
      Given the operator has filled in the form for <a cluster or model>
      When the operator submits the form twice
      Then the workflow was started exactly once
      And the workflow is completed within 60 seconds
      And the new cluster or model exists exactly once, with the settings that were entered

      Examples: Forms
        | a cluster or model |
        | a cluster          |
        | a model            |

    @BS-341 @disruptive @needs.fault_proxy @id.443
    Scenario Outline: The workflow for <a cluster or model> runs once although an answer of the cluster service is lost
      Given the operator has filled in the form for <a cluster or model>
      When the next answer of the cluster service is lost
      And the operator submits the form
      Then the workflow was started exactly once
      And the workflow is completed within 60 seconds
      And the new cluster or model exists exactly once, with the settings that were entered

      Examples: Forms
        | a cluster or model |
        | a cluster          |
        | a model            |

  Rule: People are told when a service is down, and lose nothing

    @self-healing @BS-342 @disruptive @needs.destructive @id.444
    Scenario Outline: The operator can continue when the <service> is back
      Given the operator has filled in the form for <a cluster or model>
      When every pod of the <service> is stopped for up to 30 seconds
      And the operator <takes the next step>
      Then the request is refused because the <service> is down
      And every answer comes within 10 seconds
      And the form is still at the same step, or shows why it has failed
      And the operator can continue within 30 seconds after the failure has ended

      Examples: Services
        | service         | a cluster or model | takes the next step       |
        | cluster service | a model            | submits the form          |
        | simulator       | a model            | chooses the cluster again |
        | model service   | a cloud model      | submits the form          |

    @self-healing @BS-342 @disruptive @needs.destructive @id.445
    Scenario Outline: Questions are answered, and recorded later, when <something fails>
      Customers can wait for their usage figures, but their programs cannot wait for answers.

      Given the operator has deployed a model
      And customers are asking questions
      When <something fails> for 15 seconds
      And the customer looks at the usage
      Then the usage page is refused because the usage service is down
      But no question to the model fails
      And the usage shows every question exactly once within 30 seconds

      Examples: Failures
        | something fails                           |
        | every pod of the usage service is stopped |
        | the usage table is locked                 |

  Rule: Every progress message arrives

    @self-healing @BS-345 @disruptive @needs.destructive @id.446
    Scenario Outline: No progress message is lost when <something fails>
      Given no service is starting or stopping
      When the operator deploys a model that starts slowly
      And <something fails> for up to 15 seconds
      Then every step of the workflow is reported within 30 seconds after the failure has ended
      And the model runs exactly once, with the settings that were entered

      Examples: The application is down, or cannot write
        | something fails                         |
        | every pod of the application is stopped |
        | the record of the workflow is locked    |

    @BS-345 @smoke @id.447
    Scenario: Unreadable messages are set aside, and change nothing
      Given the operator has added a cloud model
      When the application gets two unreadable messages
      Then both messages are moved to the dead-letter queue within 30 seconds
      And nothing stored has changed

    @BS-345 @id.448
    Scenario: Unreadable messages do not delay other messages
      Given the operator has added a cloud model
      When the application gets two unreadable messages
      And the operator adds a cluster
      Then the workflow is completed within 30 seconds

  Rule: A form that needs a stopped service is refused, and accepted later

    @self-healing @BS-342 @disruptive @needs.destructive @id.586
    Scenario Outline: The form for <something> is accepted once the <service> is back
      Given the operator has filled in the form for <something>
      When every pod of the <service> is stopped for up to 30 seconds
      And the operator submits the form
      Then the request is refused because the <service> is down
      And every answer comes within 10 seconds
      And the operator can continue within 30 seconds after the failure has ended

      Examples: A form that needs no real cluster
        | service         | something                        |
        | cluster service | a cluster that cannot be reached |

      Examples: A form that deploys nothing
        | service   | something    |
        | simulator | a simulation |
