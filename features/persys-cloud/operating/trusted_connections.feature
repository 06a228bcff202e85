Feature: Trusted connections

  A caller who can give the platform an order can run any program on its servers. So
  both sides of every call must prove who they are. The gateway and the schedulers
  use certificates for that. Schedulers and agents sign the messages between them.

  Rule: Only a certificate of the platform opens the gateway

    @PC-201 @PC-111 @PC-213 @critical @id.316
    Scenario Outline: The gateway does not answer somebody with <credentials>
      When a stranger orders at the gateway with <credentials>
      Then the request is refused because the certificate is not valid
      And each refusal is counted and logged with its reason within 2 seconds
      And every answer comes within 2 seconds
      And nothing stored has changed
      And a correct request of the same kind is accepted

      Examples: Missing or invalid certificates
        | credentials                        |
        | no certificate                     |
        | a self-signed certificate          |
        | a certificate of another authority |
        | an expired certificate             |
        | a certificate for servers only     |
        | no encryption                      |

  Rule: A false gateway or scheduler is recognised

    @PC-202 @smoke @id.317
    Scenario: Gateways and schedulers can prove their own names, and no other
      When a client checks the certificate of every gateway and scheduler
      Then each certificate is valid for its owner's name, and for no other name

    @PC-202 @critical @disruptive @id.318
    Scenario Outline: No order reaches a false scheduler with <certificate>
      When a false scheduler with <certificate> is announced
      And a customer sends one order ten times, one after the other
      Then the false scheduler has received nothing
      And every answer comes within 5 seconds
      And every workload runs exactly once within 10 seconds

      Examples: Certificates
        | certificate                        |
        | a certificate of another authority |
        | a certificate for another name     |

  Rule: Customers cannot bypass the gateway

    @PC-203 @PC-213 @id.319
    Scenario Outline: A scheduler takes no order from somebody with <credentials>
      When a stranger orders directly at a scheduler with <credentials>
      Then the request is refused because <reason>
      And each refusal is counted and logged with its reason within 2 seconds
      And every answer comes within 2 seconds
      And nothing stored has changed
      And a correct request of the same kind is accepted

      Examples: Callers
        | credentials                        | reason                       |
        | no certificate                     | the certificate is not valid |
        | a certificate of another authority | the certificate is not valid |
        | an expired certificate             | the certificate is not valid |
        | the certificate of a customer      | only the gateway may call    |

    @PC-203 @id.320
    Scenario: The port for agents takes no orders
      When a stranger orders at the open port of a scheduler with no encryption
      Then the request is refused because this port takes no orders
      And nothing stored has changed
      And a correct request of the same kind is accepted

    @PC-203 @id.321
    Scenario: A customer cannot order as somebody else
      When a customer orders under a false name
      Then the scheduler logs the order under the customer's real name

  Rule: Schedulers and agents accept only signed messages

    @PC-205 @PC-213 @critical @id.322
    Scenario Outline: Nobody can forge a <message> to <addressee>
      When a caller sends one <message> to <addressee> for each of these mistakes:
        | mistake                                       |
        | no signature                                  |
        | a wrong key                                   |
        | a signature made for other content            |
        | a signature made for another address          |
        | a signature made for reading, not for sending |
        | a signature made for another receiver         |
      Then each of these requests is refused because the signature is not valid
      And each refusal is counted and logged with its reason within 2 seconds
      And every answer comes within 1 second
      And nothing stored has changed
      And a correct request of the same kind is accepted

      Examples: Messages
        | message      | addressee   |
        | command      | an agent    |
        | registration | a scheduler |
        | heartbeat    | a scheduler |

    @PC-205 @id.323
    Scenario Outline: A server cannot send the <message> of another one
      When a caller sends one <message> to a scheduler for each of these mistakes:
        | mistake                    |
        | the name of another server |
      Then the request is refused because a server may use only its own name
      And nothing stored has changed
      And a correct request of the same kind is accepted

      Examples: Messages
        | message      |
        | registration |
        | heartbeat    |

    @PC-205 @id.324
    Scenario: The scheduler signs every command that it sends
      When a customer orders a workload for a test server that records its commands
      Then every command that this server gets has a valid signature

  Rule: A signed command works once, and only for a moment

    @PC-206 @id.325
    Scenario Outline: An agent does not obey <command>
      When a caller sends <command>
      Then the request is refused because the command was used before, or was not signed just now
      And nothing stored has changed
      And a correct request of the same kind is accepted

      Examples: Commands
        | command                                              |
        | a command that was obeyed before                     |
        | a command that was signed more than 10 seconds ago   |
        | a command that was signed more than 10 seconds ahead |

    @PC-206 @disruptive @id.326
    Scenario: An agent that has restarted does not obey a command from before the restart
      Given a web server is running
      When the agent of this server crashes
      And a caller sends a command that was signed before the restart
      Then the request is refused because the command was used before, or was not signed just now
      And nothing stored has changed
      And a correct request of the same kind is accepted

  Rule: Strangers are refused, and the log shows it

    @PC-201 @PC-213 @serial @id.523
    Scenario Outline: The gateway refuses and logs an order with <credentials>
      When a stranger orders at the gateway with <credentials>
      Then the request is refused because the certificate is not valid
      And each refusal is logged within 2 seconds
      And nothing stored has changed
      And a correct request of the same kind is accepted

      Examples: Missing or invalid certificates
        | credentials                        |
        | no certificate                     |
        | a certificate of another authority |
        | an expired certificate             |

    @PC-203 @PC-213 @serial @id.524
    Scenario: A scheduler refuses and logs an order without a certificate
      When a stranger orders directly at a scheduler with no certificate
      Then the request is refused because the certificate is not valid
      And each refusal is logged within 2 seconds
      And nothing stored has changed
      And a correct request of the same kind is accepted

    @PC-205 @PC-213 @serial @id.525
    Scenario: An agent refuses and logs commands that no scheduler has signed
      When a caller sends an agent one unsigned command, and one with a stranger's key
      Then each of these requests is refused because the signature is not valid
      And each refusal is logged within 2 seconds
      And nothing stored has changed
      And a correct request of the same kind is accepted
