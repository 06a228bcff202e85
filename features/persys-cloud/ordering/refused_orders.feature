Feature: Refused orders

  Orders can contain mistakes, and some orders come
  from attackers. A faulty order must get one clear
  answer, and must not disturb other customers: all
  of them share the same schedulers and servers.

  Rule: A faulty order changes nothing and disturbs nobody

    @PC-601 @PC-702 @smoke @critical @id.345
    Scenario: An order with a mistake is refused, and the answer names the wrong field
      When a customer sends one order for each of these mistakes:
        | mistake                                |
        | no name                                |
        | no image                               |
        | an unknown kind                        |
        | an unknown field                       |
        | a port that the agent needs            |
        | an order that is cut off in the middle |
        | a memory size below zero               |
        | a folder of the server as volume       |
        | a privileged container                 |
        | an order that is too long              |
      Then each of these requests is refused because it contains a mistake
      And nothing stored has changed
      And the message is clear and has no technical details
      And each refusal names the field with the mistake
      And every answer comes within 1 second
      But a correct request of the same kind is accepted

    @PC-601 @serial @id.346
    Scenario: A stream of faulty orders does not slow down good ones
      When one customer sends faulty orders for 15 seconds while another one sends good ones
      Then the good orders are all accepted, as quickly as before

  Rule: Text in an order is never a command to the platform

    @PC-602 @critical @id.347
    Scenario: Commands that are hidden in an order are not executed on a server
      When a customer hides commands in every text field of an order
      Then none of these commands was run on the platform's own servers

  Rule: The simplest mistakes are named

    @PC-601 @id.532
    Scenario Outline: An order with <mistake> is refused, and leaves nothing behind
      When a customer sends one order for each of these mistakes:
        | mistake   |
        | <mistake> |
      Then the request is refused because it contains a mistake
      And each refusal names the field with the mistake
      And nothing stored has changed
      But a correct request of the same kind is accepted

      Examples: Mistakes
        | mistake         |
        | no name         |
        | no image        |
        | an unknown kind |
