scenario:
  class: Visitors
  arguments:
    leading: looks
    min_successes: 200
    max_rate: 300.0
    dense_during_fault: true
    continues_after_verdict: false
  fault_s: 0.0
  injected_at: 2.8347
  healthy_at: 55.0691
  ended_at: 55.1191
downtime:
  0.034:
    verdict: inconclusive
    bounds: [0.0, 0.0682]
    successes: [543, 1563]
    measured: [0.0005, 8.4263]
    warm_up_ended: 1.6
    judged_at: 8.8347
    gave_up: false
    stopped: true
    rate_requests: [300 at 0.00, 0 at 1.60, 300 dense at 1.60, 0 at 8.43]
  1.0:
    verdict: kept
    bounds: [0.0, 0.0682]
    successes: [543, 1563]
    measured: [0.0005, 8.4263]
    warm_up_ended: 1.6
    judged_at: 8.8347
    gave_up: false
    stopped: true
    rate_requests: [300 at 0.00, 0 at 1.60, 300 dense at 1.60, 0 at 8.43]
  30.0:
    verdict: kept
    bounds: [0.0, 0.0682]
    successes: [543, 1563]
    measured: [0.0005, 8.4263]
    warm_up_ended: 1.6
    judged_at: 8.8347
    gave_up: false
    stopped: true
    rate_requests: [300 at 0.00, 0 at 1.60, 300 dense at 1.60, 0 at 8.43]
requests:
  requests: [2624, 12975]
  failed: [0, 0]
  gap: 0.204
  p95: 0.0808
  errors: {0: kept, 1: kept, 50: kept}
  gaps: {0.1: inconclusive, 1: kept, 10: kept}
  latency: {0.02: broken, 1: kept}
