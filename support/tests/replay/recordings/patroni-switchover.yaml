scenario:
  class: WayWriters
  arguments:
    leading: direct
    min_successes: 200
    max_rate: 200.0
    dense_during_fault: true
    continues_after_verdict: true
  fault_s: 0.0
  injected_at: 8.9932
  healthy_at: 14.3403
  ended_at: 19.4532
downtime:
  1.0:
    verdict: broken
    bounds: [2.3219, 2.4934]
    successes: [856, 930]
    measured: [0.0008, 15.3829]
    warm_up_ended: 3.45
    judged_at: 15.7932
    gave_up: false
    stopped: false
    rate_requests: [200 at 0.00, 0 at 3.05, 200 dense at 3.45, 0 at 15.39]
  2.408:
    verdict: inconclusive
    bounds: [2.3219, 2.4934]
    successes: [856, 930]
    measured: [0.0008, 15.3829]
    warm_up_ended: 3.45
    judged_at: 15.7932
    gave_up: false
    stopped: false
    rate_requests: [200 at 0.00, 0 at 3.05, 200 dense at 3.45, 0 at 15.39]
  30.0:
    verdict: kept
    bounds: [2.3219, 2.4934]
    successes: [856, 930]
    measured: [0.0008, 15.3829]
    warm_up_ended: 3.45
    judged_at: 15.7932
    gave_up: false
    stopped: false
    rate_requests: [200 at 0.00, 0 at 3.05, 200 dense at 3.45, 0 at 15.39]
requests:
  requests: [128, 1454]
  failed: [24, 312]
  gap: 2.489
  p95: 0.0967
  errors: {0: broken, 1: inconclusive, 50: inconclusive}
  gaps: {0.1: inconclusive, 1: inconclusive, 10: inconclusive}
  latency: {0.02: inconclusive, 1: inconclusive}
