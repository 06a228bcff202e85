# The keys of the profile's `own` section that each scenario of jewelry-shop needs. Each acts like the tag
# @needs.own.<key> on the scenario: it is skipped if the profile lacks the key, and --tags can select it by that tag.

operating/health_and_monitoring.feature:
  Logs show what happened to a request, and never a password: [request_logs, jobs, web_sign_in, version]

operating/platform_readiness.feature:
  The proxy finds the application at its internal address: [request_logs, version]

operating/resource_limits_and_settings.feature:
  Every pod works with the current settings and passwords: [version]

selling/background_work.feature:
  A valuation of the stock is finished with the right sum: [jobs]
  Every sale gets exactly one receipt and counts once in the total of the day: [receipts]
  A valuation is finished once, even when <worker> is killed without warning: [jobs]
  A background worker that hangs is restarted, and the others keep working: [jobs]
  The gold price is updated exactly once every 10 seconds: [gold_price]
  The gold price is up to date again soon after its scheduler was shut down: [gold_price]

selling/complete_shop_journey.feature:
  A second shop under the same short name is refused and leaves nothing behind: [platform_api]

selling/public_address.feature:
  Customers reach the shop under its public name: [request_logs]
  A hundred customers are shared among all running pods: [request_logs]
  Under an unknown name there is no shop: [request_logs]

selling/sign_in.feature:
  A platform administrator who signs in at one pod is signed in at all of them: [platform_admin]

selling/tenant_isolation.feature:
  Two busy shops never receive each other's answers: [drafts]
  A suspended shop cannot do anything, while another shop keeps selling: [platform_api]

surviving/automatic_cache_failover.feature:
  A parked basket is kept on the primary cache server: [drafts]
  A parked basket survives the loss of each cache server in turn: [drafts]
  Nobody has to sign in again when the primary cache server does not answer: [web_sign_in]
  Background jobs are finished exactly once when the primary cache server does not answer: [jobs]

surviving/automatic_database_failover.feature:
  Customers can buy again even when the new primary is lost as well: [outage_reasons]

surviving/automatic_recovery.feature:
  Nothing is missing after every part was killed at the same moment: [drafts, web_sign_in]
  Nothing is missing after a power cut: [drafts, web_sign_in]

surviving/capacity_on_demand.feature:
  In a rush, extra pods serve the customers, and stop afterwards: [unlimited_requests]

surviving/releases.feature:
  A new version is deployed while customers look and buy: [export, version]

surviving/self_healing_application.feature:
  Customers are told when the database is down, and can buy as soon as it is back: [health_details, outage_reasons]
  Customers are told when the connection to the database is lost, and can buy as soon as it is back: [health_details, outage_reasons]
