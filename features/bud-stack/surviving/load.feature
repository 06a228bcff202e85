Feature: Many models and many questions

  Before a release the platform must show that it can handle
  a busy day: several operators deploy at the same moment,
  and the customers' programs ask without a pause. A
  customer who pays for more users must get more answers.

  Rule: Workflows that run at the same moment do not disturb each other

    @BS-501 @serial @id.430
    Scenario: Five models are deployed at the same moment
      When the operator deploys five models at the same moment
      Then every workflow is completed within 180 seconds
      And each model runs exactly once, with the settings that were entered
      And application, database, gateway and cluster agree within 10 seconds which models run

    @BS-501 @id.431
    Scenario: Only one of two models with the same name is deployed
      When the operator deploys two models under one name at the same moment
      Then exactly one of these requests succeeds
      And the workflow is completed within 60 seconds
      And the model runs exactly once, with the settings that were entered
      And application, database, gateway and cluster agree within 10 seconds which models run

    @BS-501 @smoke @id.432
    Scenario: Only one of two cloud models with the same name is added
      When the operator adds two cloud models under one name at the same moment
      Then exactly one of these requests succeeds
      And the cloud model is listed exactly once, with the settings that were entered

  Rule: Answers stay quick, and a model for more users answers more questions

    @BS-502 @disruptive @id.433
    Scenario: At twenty questions a second, almost every answer comes within half a second
      Given the operator has deployed a model for eight users
      When customers are asking questions for 60 seconds
      Then at most 0.1 % of requests fail
      And 95 % of the served customers waited at most 500 milliseconds
      And 99 % of the served customers waited at most 1 second
      And the usage shows every question exactly once within 15 seconds

    @BS-505 @disruptive @id.434
    Scenario: A model for twice as many users answers clearly more questions
      When the operator deploys a slow model twice, for one user and for two users
      Then every workflow is completed within 60 seconds
      And the model for more users has more pods, and answers at least 50 % more questions

  Rule: Deployments of a provider's model do not disturb each other

    @BS-501 @needs.redis @id.584
    Scenario: A provider's model is deployed five times at the same moment
      When the operator deploys a provider's model five times at the same moment
      Then every workflow is completed within 180 seconds
      And application, database and gateway agree within 10 seconds which deployments run
