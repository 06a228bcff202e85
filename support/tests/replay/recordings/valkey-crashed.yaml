scenario:
  class: CacheWriters
  arguments:
    leading: copied
    min_successes: 200
    max_rate: 200.0
    dense_during_fault: true
    continues_after_verdict: true
  fault_s: 0.0
  injected_at: 3.3944
  healthy_at: 9.921
  ended_at: 10.972
downtime:
  1.0:
    verdict: broken
    bounds: [1.6483, 2.1047]
    successes: [354, 948]
    measured: [0.0004, 10.3955]
    warm_up_ended: 3.6
    judged_at: 11.2
    gave_up: false
    stopped: false
    rate_requests: [200 at 0.00, 0 at 2.40, 200 dense at 3.60, 0 at 10.40]
  1.9:
    verdict: inconclusive
    bounds: [1.6483, 2.1047]
    successes: [354, 948]
    measured: [0.0004, 10.3955]
    warm_up_ended: 3.6
    judged_at: 11.2
    gave_up: false
    stopped: false
    rate_requests: [200 at 0.00, 0 at 2.40, 200 dense at 3.60, 0 at 10.40]
  30.0:
    verdict: kept
    bounds: [1.6483, 2.1047]
    successes: [354, 948]
    measured: [0.0004, 10.3955]
    warm_up_ended: 3.6
    judged_at: 11.2
    gave_up: false
    stopped: false
    rate_requests: [200 at 0.00, 0 at 2.40, 200 dense at 3.60, 0 at 10.40]
requests:
  requests: [159, 1161]
  failed: [12, 126]
  gap: 1.7331
  p95: 1.0851
  errors: {0: broken, 1: broken, 50: kept}
  gaps: {0.1: broken, 1: broken, 10: kept}
  latency: {0.02: broken, 1: broken}
