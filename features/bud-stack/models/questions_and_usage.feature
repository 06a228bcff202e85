Feature: Questions and usage

  A customer's journey ends with questions to a model, asked through the gateway with an API key. Each question
  is recorded, and the bill follows from these records: none may be missing, and none may be there twice.

  Rule: A new customer gets answers from the right model

    @journey @BS-301 @critical @id.412
    Scenario: A new customer asks a model a question, and sees the usage
      When a visitor signs up
      And the operator deploys a model
      And the customer asks a question
      Then every valid question is answered by the right model
      And the usage shows every question exactly once within 15 seconds
      And the whole scenario took at most 120 seconds

    @journey @BS-302 @critical @id.413
    Scenario: Two models on two new clusters answer and count their own questions
      Two customers ask at the same time, and each asks their own model.

      Given the operator has deployed a model
      And another customer has another model on another cluster
      When the customer asks a question
      Then every valid question is answered by the right model
      And the model runs exactly once, with the settings that were entered
      And the usage shows every question exactly once within 15 seconds
      And the whole scenario took at most 120 seconds

  Rule: Only a valid API key opens the models of a project

    @BS-301 @BS-303 @smoke @id.414
    Scenario: Nobody gets an answer before a model is deployed
      When a caller tries every address of the gateway once for each of these mistakes:
        | mistake                            |
        | no key                             |
        | a key of a project without a model |
      Then each of these requests is refused because the caller has no valid key for the model

    @BS-301 @BS-303 @BS-321 @critical @id.415
    Scenario: A question without the right key does not reach the model, and is not recorded
      Given the operator has deployed a model
      When a caller tries every address of the gateway once for each of these mistakes:
        | mistake                     |
        | no key                      |
        | an invented key             |
        | the session of the customer |
        | the key of another project  |
      Then each of these requests is refused because the caller has no valid key for the model
      But the same request is accepted without the mistake
      And the usage shows every question exactly once within 15 seconds

    @BS-303 @id.416
    Scenario: A revoked key stops working within five seconds
      Given the operator has deployed a model
      When the customer revokes an API key
      Then the old key is refused everywhere within 5 seconds because the key is not valid
      But the same request is accepted with another key
      And the usage shows every question exactly once within 15 seconds

    @BS-303 @id.417
    Scenario: An expired key stops working within five seconds
      Given the operator has deployed a model
      When the customer lets an API key expire
      Then the old key is refused everywhere within 5 seconds because the key is not valid
      But the same request is accepted with another key
      And the usage shows every question exactly once within 15 seconds

  Rule: Every question is answered or refused, and its result is recorded

    @BS-307 @id.418
    Scenario: A question that cannot be answered gets a clear error in time
      A valid question is asked right after each question with a mistake.

      Given the operator has deployed a model
      When the customer asks one question for each of these mistakes:
        | mistake                                 |
        | an unknown model                        |
        | no model                                |
        | text that cannot be read                |
        | too much text                           |
        | a question that makes the model fail    |
        | a question that the model never answers |
      Then each of these requests is refused because the question cannot be answered
      And the message is clear and has no technical details
      And every answer comes within 7 seconds
      But every valid question is answered by the right model

    @BS-321 @critical @id.419
    Scenario: The usage has exactly the customer's own questions, and its totals are right
      Two customers ask at the same time, and each asks their own model.

      Given the operator has deployed a model
      And another customer has another model on another cluster
      When the customer asks twenty questions, and the model fails on some
      Then the usage shows every question exactly once within 15 seconds
      And the usage totals are the sums of the single records
