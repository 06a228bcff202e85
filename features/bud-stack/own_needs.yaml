# The keys of the profile's `own` section that each scenario of bud-stack needs. Each acts like the tag
# @needs.own.<key> on the scenario: it is skipped if the profile lacks the key, and --tags can select it by that tag.

accounts/privacy_and_rights.feature:
  A stranger can neither see nor change what belongs to a customer: [clusters, platform_tables, example_models]
  A visitor who <claims> stays an ordinary customer: [platform_tables, example_models]
  No internal function answers a stranger: [internal_routes]
  A forged message of progress changes nothing: [clusters, platform_tables, example_models, internal_routes]
  Passwords, access keys and access files are found nowhere: [clusters, platform_tables, redis_streams]

accounts/signing_up.feature:
  A new customer can log in at once: [platform_tables]
  Ten sign-ups with one address make one account: [platform_tables]
  Nobody learns who has an account by asking for a code: [redis_streams]
  The new password works, and the old password and the old sessions do not: [redis_streams]
  A code works once, for a short time, and only for a good password: [redis_streams, refusal_codes]
  No account gets a sixth mail: [redis_streams]

models/deploying.feature:
  every scenario: [platform_tables]
  A deployed model answers its first question within a minute: [clusters, example_models, internal_routes]
  The operator is told when <cause>, and the model beside it goes on: [clusters, example_models]
  A wrong name or setting is refused before any work starts: [clusters, example_models, refusal_codes]
  The operator <orders>, and cancels it at <milestone>: [clusters, example_models, redis_streams]
  Only whoever has ordered the work can cancel it, and only once: [clusters, example_models]
  Finished work cannot be cancelled: [clusters]
  A removed model stops answering, and its past usage is still shown: [clusters, example_models]
  Nothing can be removed that a running model needs: [clusters, example_models]
  Messages that come again or late change nothing: [clusters, example_models, redis_streams]
  A step that does not belong to the form is refused: [example_models, refusal_codes]
  Nobody can go on with the form of somebody else: [example_models]
  Everybody knows the same models after a removal, a success and a failure: [clusters, example_models]

models/models_and_clusters.feature:
  every scenario: [platform_tables]
  A cloud model is added exactly once: [example_models]
  A cloud model of unknown origin is not added: [example_models]
  A new cluster is available within a minute, with its real size: [clusters, internal_routes]
  The operator is told when <cause>: [clusters]
  The right clusters are suggested for <wish>: [clusters, example_models, internal_routes]
  A cluster cannot be chosen for more users than it can still serve: [clusters, example_models, internal_routes]

models/questions_and_usage.feature:
  A new customer asks a model a question, and sees the usage: [clusters, platform_tables, example_models]
  Two models on two new clusters answer and count their own questions: [clusters, platform_tables, example_models, internal_routes]
  A question without the right key neither reaches the model nor is recorded: [clusters, platform_tables, example_models]
  A revoked key stops working within five seconds: [clusters, platform_tables, example_models]
  An expired key stops working within five seconds: [clusters, fault_account, platform_tables, example_models]
  A question that cannot be answered gets a clear error in time: [clusters, platform_tables, example_models, refusal_codes]
  The usage has exactly the customer's own questions, and its totals are right: [clusters, platform_tables, example_models]

surviving/crashes_and_releases.feature:
  The operator <orders>, and the cluster service is lost at <milestone>: [clusters, platform_tables, example_models, internal_routes]
  A failed model is cleaned up although the cluster service is lost meanwhile: [clusters, platform_tables, example_models]
  A model is removed although the cluster service is lost meanwhile: [clusters, platform_tables, example_models]
  No answer is cut off when instances are shut down: [clusters, platform_tables, example_models]
  Questions are answered again soon after an instance of the gateway is killed: [clusters, platform_tables, example_models]
  New versions of application and gateway are released while customers ask questions: [clusters, platform_tables, example_models]
  An application that cannot start never replaces one that works: [clusters, platform_tables, example_models]
  A crashed model comes back, and one that was deleted is shown as failed: [clusters, platform_tables, example_models, refusal_codes]
  A cluster that locks the platform out takes no model until it lets it in again: [clusters, platform_tables, example_models]

surviving/load.feature:
  every scenario: [platform_tables, example_models]
  Five models are deployed at the same moment: [clusters, internal_routes]
  Of two models with one name exactly one is deployed: [clusters, internal_routes]
  Almost all of twenty questions a second are answered within half a second: [clusters]
  A model for twice as many users answers clearly more questions: [clusters]

surviving/outages.feature:
  Every confirmed project is there after a crash of the database: [refusal_codes]
  A model is deployed although the database crashes meanwhile: [clusters, platform_tables, example_models, internal_routes]
  Nobody is turned away while the cache is away: [clusters, platform_tables, example_models]
  Keys and models work again by themselves when the cache is empty: [clusters, empty_cache, platform_tables, example_models]

surviving/readiness.feature:
  Every part of the platform does a piece of its real work: [example_models, internal_routes]
  Two parts that do no work are both named: [example_models, internal_routes]
  Every sidecar is healthy, has its components, and shares stored values: [dapr]

surviving/services_together.feature:
  every scenario: [platform_tables, example_models]
  The button for <order> is pressed twice, and the work is done once: [clusters, internal_routes]
  The answer to the order for <order> is lost, and the work is done once: [clusters, internal_routes]
  The operator can go on when the <service> is back: [clusters]
  Questions are answered, and recorded later, when <failure>: [clusters, fault_account]
  No step is lost when <failure>: [clusters, fault_account, internal_routes]
  Unreadable messages are set aside, and change nothing: [redis_streams]
  Unreadable messages hold up no others: [clusters, redis_streams]
