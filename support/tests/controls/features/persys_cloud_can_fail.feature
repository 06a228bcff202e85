Feature: Sentences about the cloud can fail

  A fake cloud loses orders, runs them twice, believes strangers, and tells figures
  that have nothing to do with what has happened.

  Scenario Outline: The workloads that run
    Given a shop whose "workloads that run" is "<state>"
    Then every workload runs exactly once within 10 seconds
    And the web server runs exactly once within 10 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The workloads after a failure
    Given a shop whose "workloads after a failure" is "<state>"
    Then every workload runs exactly once within 15 seconds after the failure has ended

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The status of a workload
    Given a shop whose "status of a workload" is "<state>"
    Then the workload is shown as failed within 15 seconds
    And the web server is shown as failed within 15 seconds
    And the first order is shown as failed within 15 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The status of several workloads
    Given a shop whose "status of several workloads" is "<state>"
    Then the web servers are shown as running within 10 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The status of jobs
    Given a shop whose "status of jobs" is "<state>"
    Then the jobs are shown as failed within 90 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The course of a status
    Given a shop whose "course of a status" is "<state>"
    Then the status showed every change on the server within 4 seconds, and never too early

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The remains of a workload
    Given a shop whose "remains of a workload" is "<state>"
    Then nothing of the removed workload is left within 15 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The settings of a workload
    Given a shop whose "settings of a workload" is "<state>"
    Then the workload has exactly the settings that were ordered

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The volume of a workload
    Given a shop whose "volume of a workload" is "<state>"
    Then the volume of the web server still holds the file

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The order that is repeated
    Given a shop whose "order that is repeated" is "<state>"
    Then the workload was started exactly once

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The output of jobs
    Given a shop whose "output of jobs" is "<state>"
    Then customers can read what their jobs have printed within 5 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The port of a workload
    Given a shop whose "port of a workload" is "<state>"
    Then the port of the web server has answered again within 13 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The repair of a workload
    Given a shop whose "repair of a workload" is "<state>"
    Then the platform has repaired the web server exactly once

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The former leading scheduler
    Given a shop whose "former leading scheduler" is "<state>"
    Then the web server is not repaired a second time after the failure has ended

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The repair statistics
    Given a shop whose "repair statistics" is "<state>"
    Then the repair statistics have risen by exactly these repairs

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The other workloads
    Given a shop whose "other workloads" is "<state>"
    Then for 50 milliseconds the other workloads are not disturbed

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The attempts of a hopeless workload
    Given a shop whose "attempts of a hopeless workload" is "<state>"
    Then the failed workload was tried 6 times, with growing pauses

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The workload that was given up
    Given a shop whose "workload that was given up" is "<state>"
    Then for 50 milliseconds the failed workload is not tried again

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The workload that is started again
    Given a shop whose "workload that is started again" is "<state>"
    Then the failed workload is tried again within 15 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The field with the mistake
    Given a shop whose "field with the mistake" is "<state>"
    Then each refusal names the field with the mistake

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The good orders beside faulty ones
    Given a shop whose "good orders beside faulty ones" is "<state>"
    Then the good orders are all accepted, as quickly as before

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The hidden commands
    Given a shop whose "hidden commands" is "<state>"
    Then none of these commands was run on the platform's own servers

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The correct request beside
    Given a shop whose "correct request beside" is "<state>"
    Then a correct request of the same kind is accepted

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The trace of a refusal
    Given a shop whose "trace of a refusal" is "<state>"
    Then each refusal is counted and logged with its reason within 2 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The name of a customer of the cloud
    Given a shop whose "name of a customer of the cloud" is "<state>"
    Then the scheduler logs the order under the customer's real name

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The false scheduler
    Given a shop whose "false scheduler" is "<state>"
    Then the false scheduler has received nothing

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The commands of a scheduler
    Given a shop whose "commands of a scheduler" is "<state>"
    Then every command that this server gets has a valid signature

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The repositories of a person
    Given a shop whose "repositories of a person" is "<state>"
    Then the person sees exactly the repositories that GitHub has

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The calls at GitHub
    Given a shop whose "calls at GitHub" is "<state>"
    Then GitHub was called once for each step of the sign-in

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The secrets in answers
    Given a shop whose "secrets in answers" is "<state>"
    Then no answer contains a secret of the platform or of GitHub

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The part that cannot work
    Given a shop whose "part that cannot work" is "<state>"
    Then only the new scheduler is not ready, and it names what is missing

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The parts after a failure
    Given a shop whose "parts after a failure" is "<state>"
    Then every part is ready again within 15 seconds after the failure has ended

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The list of schedulers
    Given a shop whose "list of schedulers" is "<state>"
    Then service discovery names exactly the schedulers that work within 3 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The source of a gateway
    Given a shop whose "source of a gateway" is "<state>"
    Then every gateway uses the schedulers from service discovery within 7 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The source that is gone
    Given a shop whose "source that is gone" is "<state>"
    Then every gateway uses the schedulers from service discovery within 7 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The leading scheduler
    Given a shop whose "leading scheduler" is "<state>"
    Then exactly one scheduler leads in each of 2 checks

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The next leading scheduler
    Given a shop whose "next leading scheduler" is "<state>"
    Then another scheduler leads within 6 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The registration of a new server
    Given a shop whose "registration of a new server" is "<state>"
    Then the new server is registered with its size and labels within 10 seconds after its start

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The work of a new server
    Given a shop whose "work of a new server" is "<state>"
    Then the new server runs a workload within 15 seconds after its start

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The silent server
    Given a shop whose "silent server" is "<state>"
    Then this server is shown as inactive within 10 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The workloads of a lost server
    Given a shop whose "workloads of a lost server" is "<state>"
    Then the workloads of this server run on other servers within 26 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The server that fits
    Given a shop whose "server that fits" is "<state>"
    Then the workload is placed on the only server that fits

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The reasons of each server
    Given a shop whose "reasons of each server" is "<state>"
    Then the refusal says for each server what is missing

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The large orders
    Given a shop whose "large orders" is "<state>"
    Then each server has got exactly as many workloads as it has room for

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The room of a server
    Given a shop whose "room of a server" is "<state>"
    Then no server was overbooked at any moment

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The spread of workloads
    Given a shop whose "spread of workloads" is "<state>"
    Then the fullest server has at most 4 workloads more than the emptiest

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The orders accepted so far
    Given a shop whose "orders accepted so far" is "<state>"
    Then every order that was accepted so far runs within 20 seconds after the failure has ended

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The orders as they were told
    Given a shop whose "orders as they were told" is "<state>"
    Then no order is lost, duplicated, or carried out although it was refused

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The answers to orders
    Given a shop whose "answers to orders" is "<state>"
    Then every order had an answer within 5 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The refusals of orders
    Given a shop whose "refusals of orders" is "<state>"
    Then orders during the failure were refused with the reason

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The success of each kind
    Given a shop whose "success of each kind" is "<state>"
    Then more than 95 % of the workloads of each kind run within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The workloads a minute
    Given a shop whose "workloads a minute" is "<state>"
    Then more than 10 workloads a minute were started

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The pages of the gateway
    Given a shop whose "pages of the gateway" is "<state>"
    Then 95 % of the requests to each page were answered within 1 second

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The level of use
    Given a shop whose "level of use" is "<state>"
    Then memory, files, threads, disks and records are back at their earlier level within 60 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The last orders
    Given a shop whose "last orders" is "<state>"
    Then the last orders took at most 20 % longer than the first

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The figures of the cloud
    Given a shop whose "figures of the cloud" is "<state>"
    Then the metrics show exactly these requests, workloads and repairs

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The series of the cloud
    Given a shop whose "series of the cloud" is "<state>"
    Then the number of metrics does not grow with the number of workloads

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The course of an order
    Given a shop whose "course of an order" is "<state>"
    Then the logs show the repaired order step by step within 5 seconds, and no error

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The answers of the parts of the cloud
    Given a shop whose "answers of the parts of the cloud" is "<state>"
    Then every part of the cloud answers without an error

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The real size of a server
    Given a shop whose "real size of a server" is "<state>"
    Then each server is listed once as active, with its real address, processors, memory and labels

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The names in the certificates
    Given a shop whose "names in the certificates" is "<state>"
    Then each certificate is valid for its owner's name, and for no other name

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The count of orders
    Given a shop whose "count of orders" is "<state>"
    Then every part has metrics, and those of gateway and scheduler count these orders

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The mention of an order
    Given a shop whose "mention of an order" is "<state>"
    Then gateway, scheduler and agent have logged the order within 5 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The line about a refusal
    Given a shop whose "line about a refusal" is "<state>"
    Then each refusal is logged within 2 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The id in an answer
    Given a shop whose "id in an answer" is "<state>"
    Then the answer contains the id of the workload

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The listed job
    Given a shop whose "listed job" is "<state>"
    Then the list of workloads shows the end and the output of the job within 90 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The listed failure
    Given a shop whose "listed failure" is "<state>"
    Then the list of workloads shows that the first order cannot run within 90 seconds

    Examples:
      | state  |
      | well   |
      | broken |

  Scenario Outline: The listed repair
    Given a shop whose "listed repair" is "<state>"
    Then the list of workloads shows a successful repair of the web server within 90 seconds

    Examples:
      | state  |
      | well   |
      | broken |
