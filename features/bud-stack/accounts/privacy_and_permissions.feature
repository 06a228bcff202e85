Feature: Privacy and permissions

  Competitors have their models on the same platform, and operators trust it with the kubeconfigs, the files that give
  access to their clusters. That trust ends when customers see each other's data, or a log contains a secret.

  Rule: Customers have access only to what is theirs

    @BS-161 @critical @id.380
    Scenario: A stranger can neither see nor change what belongs to a customer
      A customer has projects, workflows, deployed models, API keys and usage.

      Given the operator has deployed a model
      When a stranger tries to see, change, join and delete everything of the customer
      Then each of these requests is refused because only the owner may do it
      And nothing stored has changed
      But the same request is accepted from the owner

    @BS-163 @critical @id.381
    Scenario Outline: A visitor who <asks to be an administrator> stays an ordinary customer
      Only administrators may see the list of users, add a cluster, and remove a model from the catalogue.

      When a visitor <asks to be an administrator>, and tries what only administrators may do
      Then each of these requests is refused because only administrators may do it
      And the database has the account exactly as confirmed
      And the customer can log in within 1 second
      But the same request is accepted from an administrator

      Examples: Ways to ask for it
        | asks to be an administrator                       |
        | asks for the administrator role when signing up   |
        | signs up and then asks for the administrator role |

  Rule: Internal functions answer only to the platform's own services

    @BS-343 @smoke @id.382
    Scenario: No internal function answers a stranger
      Each function is called with no credential, with a wrong one, and with the session of a customer.

      When a stranger calls every internal function without the credential of the services
      Then each of these requests is refused because only the platform's own services may do it
      But the same request is accepted from one of these services

    @BS-343 @id.383
    Scenario: A forged progress message changes nothing
      Given the operator has deployed a model
      When a stranger sends forged messages about the model
      Then each of these requests is refused because only the platform's own services may do it
      And nothing stored has changed
      But the same request is accepted from one of these services

  Rule: No secret can be read afterwards

    @BS-147 @id.384
    Scenario: Passwords, API keys and kubeconfigs cannot be read anywhere
      Given a customer has an account
      When the customer logs in, renews the session, and uses a new key while a cluster is added
      Then no password and no other secret can be read in the logs
      And no secret can be read in messages, stored data or later answers
