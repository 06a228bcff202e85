scenario:
  class: Visitors
  arguments:
    leading: looks
    min_successes: 200
    max_rate: 300.0
    dense_during_fault: true
    continues_after_verdict: false
  fault_s: 0.0
  injected_at: 7.4404
  healthy_at: 15.7821
  ended_at: 24.0493
downtime:
  0.368:
    verdict: inconclusive
    bounds: [0.2102, 0.525]
    successes: [943, 1086]
    measured: [0.0008, 10.6378]
    warm_up_ended: 2.4
    judged_at: 11.0404
    gave_up: false
    stopped: true
    rate_requests: [300 at 0.00, 0 at 2.40, 300 dense at 2.40, 0 at 10.64]
  1.0:
    verdict: kept
    bounds: [0.2102, 0.525]
    successes: [943, 1086]
    measured: [0.0008, 10.6378]
    warm_up_ended: 2.4
    judged_at: 11.0404
    gave_up: false
    stopped: true
    rate_requests: [300 at 0.00, 0 at 2.40, 300 dense at 2.40, 0 at 10.64]
  30.0:
    verdict: kept
    bounds: [0.2102, 0.525]
    successes: [943, 1086]
    measured: [0.0008, 10.6378]
    warm_up_ended: 2.4
    judged_at: 11.0404
    gave_up: false
    stopped: true
    rate_requests: [300 at 0.00, 0 at 2.40, 300 dense at 2.40, 0 at 10.64]
requests:
  requests: [2887, 5003]
  failed: [6, 31]
  gap: 0.4264
  p95: 0.0275
  errors: {0: broken, 1: kept, 50: kept}
  gaps: {0.1: inconclusive, 1: kept, 10: kept}
  latency: {0.02: broken, 1: kept}
