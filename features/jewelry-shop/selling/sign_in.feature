Feature: Sign-in

  A jeweller signs in once in the morning and works all day.
  The application runs in several pods, and each of them must accept that sign-in.
  Nobody gets in without the right password. One stranger at the till would cost
  more than a day without sales.

  Rule: One sign-in is valid in the whole shop

    @JS-251 @smoke @critical @needs.instance_access @id.138
    Scenario: A platform administrator who signs in at one pod is signed in at all of them
      When the platform administrator signs in at each pod, one after the other
      Then each of these sign-ins is valid at every pod

    @JS-251 @needs.instance_access @id.139
    Scenario Outline: A shop's <person> who signs in at one pod is signed in at all of them
      Given the shop "Goldregen" is open
      When the <person> signs in at each pod, one after the other
      Then each of these sign-ins is valid at every pod

      Examples: People who sign in
        | person      |
        | owner       |
        | salesperson |

  Rule: Nobody gets in without the right name, the right password and a genuine sign-in

    @JS-252 @id.140
    Scenario Outline: Nobody can sign in with <credentials>
      Given the shop "Goldregen" is open
      When somebody tries to use the shop as its owner with <credentials>
      Then the request is refused because <reason>
      And nothing stored has changed
      When the owner signs in
      Then the owner is recognised within 2 seconds
      And the database has the person exactly as confirmed

      Examples: Wrong or missing names and passwords
        | credentials                                   | reason                          |
        | a wrong password                              | the name or password is wrong   |
        | the right password without its last character | the name or password is wrong   |
        | the right password and one more character     | the name or password is wrong   |
        | the password of a colleague                   | the name or password is wrong   |
        | an unknown name                               | the name or password is wrong   |
        | no password                                   | the name or password is missing |
        | no name                                       | the name or password is missing |

    @JS-252 @critical @id.141
    Scenario Outline: Nobody can view, sell or change the stock with <credentials>
      Given "Goldregen" has 10 rings at 750.00 in stock
      When somebody tries to use the shop as its owner with <credentials>
      Then the request is refused because nobody is signed in
      And nothing stored has changed
      When the owner signs in
      Then the owner is recognised within 2 seconds

      Examples: No genuine sign-in
        | credentials                   |
        | no sign-in                    |
        | an altered sign-in            |
        | an expired sign-in            |
        | a forged sign-in              |
        | a sign-in without a signature |
