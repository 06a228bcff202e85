Feature: Platform readiness

  A jeweller who opens the shop in the morning relies on every part of the
  system. A part that is missing or keeps crashing soon makes customers wait
  to pay. These checks find that part before the customers do. Customers
  reach the proxy first, which passes their requests to the application.

  Rule: Every part of the system is running, and keeps running

    @JS-101 @smoke @critical @id.101
    Scenario: Every part is running soon after the installation
      A part is running when all of its pods are ready.
      Then every part was running within 180 seconds after the installation

    @JS-102 @serial @id.102
    Scenario: No part keeps crashing
      A part that crashes and restarts can look healthy between two crashes.
      Crashes that a test has caused on purpose do not count.

      Then no part has crashed since the installation
      And during the next 60 seconds no part restarts

  Rule: Every internal address leads to a part that works

    @JS-103 @id.103
    Scenario: Internal addresses lead to all pods that work, and to no other
      The parts of the system call each other at these addresses.
      The test sends a request to each pod behind each address.

      Then each internal address leads to all of its ready pods, and to no others
      And every answer comes within 5 seconds

    @JS-104 @smoke @id.104
    Scenario: The proxy finds the application at its internal address
      When the proxy calls the application at its internal address
      Then every answer comes within 2 seconds
      And the answers come from the installed version
      And every request reaches the application

    @JS-104 @id.477
    Scenario: The application answers the proxy
      When the proxy calls the application at its internal address
      Then every answer comes within 2 seconds
