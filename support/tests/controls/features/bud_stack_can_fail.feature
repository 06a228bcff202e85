Feature: Sentences about the platform for models can fail

  A fake platform lets in whom it should not, shows work that nobody has done, or
  records questions twice.

  Scenario Outline: The accepted twin
    Given a shop whose "accepted twin" is "<state>"
    Then the same request is accepted without the mistake
    And the customer's other session and a new log-in still work

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The withdrawn session
    Given a shop whose "withdrawn session" is "<state>"
    Then the old session is refused everywhere within 1 second because nobody is logged in
    And the old key is refused everywhere within 1 second because nobody is logged in
    And a question to the model is refused everywhere within 1 second because nobody is logged in
    And the new log-in does not bring the old session back

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The likeness of refusals
    Given a shop whose "likeness of refusals" is "<state>"
    Then every attempt gets the same answer

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The race for a name
    Given a shop whose "race for a name" is "<state>"
    Then exactly one of these requests succeeds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The first log-in
    Given a shop whose "first log-in" is "<state>"
    Then the customer can log in within 1 second

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The mail with a code
    Given a shop whose "mail with a code" is "<state>"
    Then only the customer gets a mail

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The length of a session
    Given a shop whose "length of a session" is "<state>"
    Then access token and session expire at the times that the profile lists, plus or minus 2 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The limit on attempts
    Given a shop whose "limit on attempts" is "<state>"
    Then the last attempt is refused, and the answer gives the waiting time

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The secret in stored data
    Given a shop whose "secret in stored data" is "<state>"
    Then no secret can be read in messages, stored data or later answers

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The answer of a model
    Given a shop whose "answer of a model" is "<state>"
    Then every valid question is answered by the right model

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The record of a question
    Given a shop whose "record of a question" is "<state>"
    Then the usage shows every question exactly once within 15 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The total of the usage
    Given a shop whose "total of the usage" is "<state>"
    Then the usage totals are the sums of the single records

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The capacity for more users
    Given a shop whose "capacity for more users" is "<state>"
    Then the model for more users has more pods, and answers at least 50 % more questions

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The ended session in an outage
    Given a shop whose "ended session in an outage" is "<state>"
    Then ended sessions, revoked keys and unknown keys were never accepted

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The refusal without the database
    Given a shop whose "refusal without the database" is "<state>"
    Then every customer who was not served was told within 5 seconds that the database is down

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The working parts of the platform
    Given a shop whose "working parts of the platform" is "<state>"
    Then the health check shows within 60 seconds that every part works

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The health check of the platform
    Given a shop whose "health check of the platform" is "<state>"
    Then the health check names the simulator and the usage service, and nothing else

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The completion of the work
    Given a shop whose "completion of the work" is "<state>"
    Then the workflow is completed within 60 seconds
    And every workflow is completed within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The failure of the work
    Given a shop whose "failure of the work" is "<state>"
    Then the operator is told within 20 seconds that the model is damaged

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The order of the steps
    Given a shop whose "order of the steps" is "<state>"
    Then the steps of the workflow were reported in order, and the progress never went back

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The offer before the end
    Given a shop whose "offer before the end" is "<state>"
    Then the model was not offered to customers before the last step
    And the cluster was not listed before the last step

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The witness of the work
    Given a shop whose "witness of the work" is "<state>"
    Then the model runs exactly once, with the settings that were entered
    And each model runs exactly once, with the settings that were entered
    And the cloud model is listed exactly once, with the settings that were entered
    And the cluster is listed exactly once, with its real size
    And the new cluster or model exists exactly once, with the settings that were entered

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The rest of failed work
    Given a shop whose "rest of failed work" is "<state>"
    Then nothing of the model is left after 10 seconds
    And nothing of the failed model is left after 10 seconds
    And nothing of the new cluster is left after 10 seconds
    And nothing of the cancelled workflow is left after 10 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The single start
    Given a shop whose "single start" is "<state>"
    Then the workflow was started exactly once

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The agreement on models
    Given a shop whose "agreement on models" is "<state>"
    Then application, database, gateway and cluster agree within 10 seconds which models run

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The suggestion of clusters
    Given a shop whose "suggestion of clusters" is "<state>"
    Then exactly the clusters with enough room are suggested within 10 seconds, the cheapest first

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The work after a crash
    Given a shop whose "work after a crash" is "<state>"
    Then the workflow continues within 30 seconds, and no finished step is repeated

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The form without its service
    Given a shop whose "form without its service" is "<state>"
    Then the form is still at the same step, or shows why it has failed

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The form after the failure
    Given a shop whose "form after the failure" is "<state>"
    Then the operator can continue within 30 seconds after the failure has ended

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The message of each step
    Given a shop whose "message of each step" is "<state>"
    Then every step of the workflow is reported within 30 seconds after the failure has ended

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The unreadable message
    Given a shop whose "unreadable message" is "<state>"
    Then both messages are moved to the dead-letter queue within 30 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The state of a lost model
    Given a shop whose "state of a lost model" is "<state>"
    Then the model is shown as failed within 15 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The cluster that is away
    Given a shop whose "cluster that is away" is "<state>"
    Then no model can be deployed to the cluster

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The return of a model
    Given a shop whose "return of a model" is "<state>"
    Then the model answers again within 30 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The time to the first answer
    Given a shop whose "time to the first answer" is "<state>"
    Then the whole scenario took at most 120 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The refusal of several requests
    Given a shop whose "refusal of several requests" is "<state>"
    Then each of these requests is refused because nobody is logged in
    And the last request is refused because nobody is logged in
    And a log-in with the old password is refused because nobody is logged in
    And the usage page is refused because nobody is logged in
    And each order that does not fit is refused because nobody is logged in

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The sidecars of the services
    Given a shop whose "sidecars of the services" is "<state>"
    Then the sidecars are healthy, share the value, and have the components and topics that the profile lists

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The failed step
    Given a shop whose "failed step" is "<state>"
    Then a step of the workflow is shown as failed within 60 seconds, with a message

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The workflow after a failed step
    Given a shop whose "workflow after a failed step" is "<state>"
    Then the workflow goes no further, and the cluster is not listed

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The agreement on deployments
    Given a shop whose "agreement on deployments" is "<state>"
    Then application, database and gateway agree within 10 seconds which deployments run

    Examples:
      | state  |
      | well   |
      | broken |
