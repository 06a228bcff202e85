scenario:
  class: WayWriters
  arguments:
    leading: direct
    min_successes: 200
    max_rate: 200.0
    dense_during_fault: true
    continues_after_verdict: true
  fault_s: 60.0
  injected_at: 22.1813
  healthy_at: 60.0009
  ended_at: 77.0519
downtime:
  30.0:
    verdict: broken
    bounds: [32.0007, 33.1729]
    successes: [2749, 855]
    measured: [0.0017, 75.3015]
    warm_up_ended: 5.05
    judged_at: 75.7813
    gave_up: false
    stopped: false
    rate_requests: [200 at 0.00, 0 at 4.65, 200 dense at 5.05, 0 at 75.38]
  32.587:
    verdict: inconclusive
    bounds: [32.0007, 33.1729]
    successes: [2749, 855]
    measured: [0.0017, 75.3015]
    warm_up_ended: 5.05
    judged_at: 75.7813
    gave_up: false
    stopped: false
    rate_requests: [200 at 0.00, 0 at 4.65, 200 dense at 5.05, 0 at 75.38]
  60.0:
    verdict: kept
    bounds: [32.0007, 33.1729]
    successes: [2749, 855]
    measured: [0.0017, 75.3015]
    warm_up_ended: 5.05
    judged_at: 75.7813
    gave_up: false
    stopped: false
    rate_requests: [200 at 0.00, 0 at 4.65, 200 dense at 5.05, 0 at 75.38]
requests:
  requests: [556, 2993]
  failed: [329, 2018]
  gap: 33.1729
  p95: 0.2172
  errors: {0: broken, 1: broken, 50: broken}
  gaps: {0.1: broken, 1: broken, 10: broken}
  latency: {0.02: broken, 1: kept}
