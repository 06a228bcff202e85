# The keys of the profile's `own` section that each scenario of bud-stack needs. Each acts like the tag
# @needs.own.<key> on the scenario: it is skipped if the profile lacks the key, and --tags can select it by that tag.

accounts/privacy_and_permissions.feature:
  A stranger can neither see nor change what belongs to a customer: [clusters, platform_tables, example_models]
  No internal function answers a stranger: [internal_routes]
  A forged progress message changes nothing: [clusters, platform_tables, example_models, internal_routes]
  Passwords, API keys and kubeconfigs cannot be read anywhere: [clusters, platform_tables, redis_streams]

accounts/signing_up.feature:
  Nobody learns who has an account by asking for a reset code: [redis_streams]
  The new password works, and the old password and the old sessions do not: [redis_streams]
  A reset code works once, for a short time, and only for a strong password: [redis_streams, refusal_codes]
  A sixth request for a reset code is refused: [redis_streams]

models/deploying.feature:
  A deployed model answers its first question within a minute: [clusters, platform_tables, example_models, internal_routes]
  The operator is told when <cause>, and another model keeps answering: [clusters, platform_tables, example_models]
  A wrong name or setting is refused before a workflow starts: [clusters, platform_tables, example_models, refusal_codes]
  The workflow for <a cluster or model> can be cancelled at <a stage>: [clusters, platform_tables, example_models, redis_streams]
  Only the person who started a workflow can cancel it, and only once: [clusters, platform_tables, example_models]
  A finished workflow cannot be cancelled: [clusters, platform_tables]
  A removed model stops answering, and its past usage is still shown: [clusters, platform_tables, example_models]
  The operator cannot remove anything that a running model needs: [clusters, platform_tables, example_models]
  Messages that come again or late change nothing: [clusters, platform_tables, example_models, redis_streams]
  A step that does not belong to the form is refused: [platform_tables, example_models, refusal_codes]
  Nobody can continue the form of somebody else: [platform_tables, example_models]
  All parts list the same models after a removal, a success and a failure: [clusters, platform_tables, example_models]

models/models_and_clusters.feature:
  A cloud model of unknown origin is not added: [platform_tables, example_models]
  A new cluster is available within a minute, with its real size: [clusters, platform_tables, internal_routes]
  The operator is told when <cause>: [clusters, platform_tables]
  A wrong kubeconfig is refused before a workflow starts: [refusal_codes]
  The right clusters are suggested for <a need>: [clusters, platform_tables, example_models, internal_routes]
  A cluster cannot be chosen for more users than it can still serve: [clusters, platform_tables, example_models, internal_routes]

models/questions_and_usage.feature:
  A new customer asks a model a question, and sees the usage: [clusters, platform_tables, example_models]
  Two models on two new clusters answer and count their own questions: [clusters, platform_tables, example_models, internal_routes]
  A question without the right key does not reach the model, and is not recorded: [clusters, platform_tables, example_models]
  A revoked key stops working within five seconds: [clusters, platform_tables, example_models]
  An expired key stops working within five seconds: [clusters, fault_account, platform_tables, example_models]
  A question that cannot be answered gets a clear error in time: [clusters, platform_tables, example_models, refusal_codes]
  The usage has exactly the customer's own questions, and its totals are right: [clusters, platform_tables, example_models]

surviving/crashes_and_releases.feature:
  The workflow for <a cluster or model> finishes although the cluster service is killed at <a stage>: [clusters, platform_tables, example_models, internal_routes]
  A failed model is cleaned up although the cluster service is killed meanwhile: [clusters, platform_tables, example_models]
  A model is removed although the cluster service is killed meanwhile: [clusters, platform_tables, example_models]
  Every answer is complete when pods are shut down: [clusters, platform_tables, example_models]
  Questions are answered again soon after a pod of the gateway is killed: [clusters, platform_tables, example_models]
  New versions of application and gateway are deployed while customers ask questions: [clusters, platform_tables, example_models]
  An application that cannot start never replaces one that works: [clusters, platform_tables, example_models]
  A crashed model comes back, and one that was deleted is shown as failed: [clusters, platform_tables, example_models, refusal_codes]
  No model can be deployed to a cluster while it locks the platform out: [clusters, platform_tables, example_models]

surviving/load.feature:
  Five models are deployed at the same moment: [clusters, platform_tables, example_models, internal_routes]
  Only one of two models with the same name is deployed: [clusters, platform_tables, example_models, internal_routes]
  At twenty questions a second, almost every answer comes within half a second: [clusters, platform_tables, example_models]
  A model for twice as many users answers clearly more questions: [clusters, platform_tables, example_models]

surviving/outages.feature:
  Every confirmed project is there after a crash of the database: [refusal_codes]
  A model is deployed although the database crashes meanwhile: [clusters, platform_tables, example_models, internal_routes]
  No request fails while the cache is down: [clusters, platform_tables, example_models]
  Keys and models work again by themselves when the cache is empty: [clusters, empty_cache, platform_tables, example_models]

surviving/readiness.feature:
  Every part of the platform answers a real request: [example_models, internal_routes]
  When two parts fail, the health check names both: [example_models, internal_routes]
  Every sidecar is healthy, has its components, and shares stored values: [dapr]

surviving/services_together.feature:
  Submitting the form for <a cluster or model> twice starts only one workflow: [clusters, platform_tables, example_models, internal_routes]
  The workflow for <a cluster or model> runs once although an answer of the cluster service is lost: [clusters, platform_tables, example_models, internal_routes]
  The operator can continue when the <service> is back: [clusters, platform_tables, example_models]
  Questions are answered, and recorded later, when <something fails>: [clusters, platform_tables, example_models, fault_account]
  No progress message is lost when <something fails>: [clusters, platform_tables, example_models, fault_account, internal_routes]
  Unreadable messages are set aside, and change nothing: [platform_tables, example_models, redis_streams]
  Unreadable messages do not delay other messages: [clusters, platform_tables, example_models, redis_streams]
  The form for <something> is accepted once the <service> is back / A form that deploys nothing: [local_model]
