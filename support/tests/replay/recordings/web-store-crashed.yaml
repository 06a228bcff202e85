scenario:
  class: Traffic
  arguments:
    leading: writes
    min_successes: 200
    max_rate: 100.0
    dense_during_fault: false
    continues_after_verdict: false
  fault_s: 0.0
  injected_at: 29.1387
  healthy_at: 47.9702
  ended_at: 48.7001
  counted_from: [30.9541, 31.4828]
downtime:
  0.203:
    verdict: inconclusive
    bounds: [0.0, 0.4059]
    successes: [492, 203]
    measured: [0.0003, null]
    warm_up_ended: 5.45
    judged_at: 49.0828
    gave_up: false
    stopped: true
    rate_requests: [100 at 0.00, 0 at 5.45, 100 at 37.48, 0 at 48.68]
  1.0:
    verdict: kept
    bounds: [0.0, 0.4059]
    successes: [492, 203]
    measured: [0.0003, null]
    warm_up_ended: 5.45
    judged_at: 49.0828
    gave_up: false
    stopped: true
    rate_requests: [100 at 0.00, 0 at 5.45, 100 at 37.48, 0 at 48.68]
  30.0:
    verdict: kept
    bounds: [0.0, 0.4059]
    successes: [492, 203]
    measured: [0.0003, null]
    warm_up_ended: 5.45
    judged_at: 49.0828
    gave_up: false
    stopped: true
    rate_requests: [100 at 0.00, 0 at 5.45, 100 at 37.48, 0 at 48.68]
requests:
  requests: [222, 222]
  failed: [15, 15]
  gap: 2.349
  p95: 0.0441
  errors: {0: broken, 1: broken, 50: kept}
  gaps: {0.1: broken, 1: broken, 10: kept}
  latency: {0.02: broken, 1: kept}
