scenario:
  class: WayWriters
  arguments:
    leading: direct
    min_successes: 200
    max_rate: 200.0
    dense_during_fault: true
    continues_after_verdict: true
  fault_s: 0.0
  injected_at: 8.8228
  healthy_at: 17.6859
  ended_at: 21.2559
downtime:
  1.0:
    verdict: broken
    bounds: [5.209, 5.2774]
    successes: [732, 1112]
    measured: [0.0032, 18.403]
    warm_up_ended: 3.45
    judged_at: 18.8228
    gave_up: false
    stopped: false
    rate_requests: [200 at 0.00, 0 at 3.05, 200 dense at 3.45, 0 at 18.42]
  5.243:
    verdict: inconclusive
    bounds: [5.209, 5.2774]
    successes: [732, 1112]
    measured: [0.0032, 18.403]
    warm_up_ended: 3.45
    judged_at: 18.8228
    gave_up: false
    stopped: false
    rate_requests: [200 at 0.00, 0 at 3.05, 200 dense at 3.45, 0 at 18.42]
  30.0:
    verdict: kept
    bounds: [5.209, 5.2774]
    successes: [732, 1112]
    measured: [0.0032, 18.403]
    warm_up_ended: 3.45
    judged_at: 18.8228
    gave_up: false
    stopped: false
    rate_requests: [200 at 0.00, 0 at 3.05, 200 dense at 3.45, 0 at 18.42]
requests:
  requests: [146, 1777]
  failed: [52, 450]
  gap: 5.2673
  p95: 0.0737
  errors: {0: broken, 1: inconclusive, 50: inconclusive}
  gaps: {0.1: inconclusive, 1: inconclusive, 10: inconclusive}
  latency: {0.02: inconclusive, 1: inconclusive}
