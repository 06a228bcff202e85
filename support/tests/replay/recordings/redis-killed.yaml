scenario:
  class: CacheWriters
  arguments:
    leading: copied
    min_successes: 200
    max_rate: 200.0
    dense_during_fault: true
    continues_after_verdict: true
  fault_s: 0.0
  injected_at: 6.5005
  healthy_at: 41.4592
  ended_at: 49.3012
downtime:
  30.0:
    verdict: broken
    bounds: [30.4965, 30.5268]
    successes: [644, 1010]
    measured: [0.0004, 42.0892]
    warm_up_ended: 3.6
    judged_at: 42.9005
    gave_up: false
    stopped: false
    rate_requests: [200 at 0.00, 0 at 2.40, 200 dense at 3.60, 0 at 42.10]
  30.512:
    verdict: inconclusive
    bounds: [30.4965, 30.5268]
    successes: [644, 1010]
    measured: [0.0004, 42.0892]
    warm_up_ended: 3.6
    judged_at: 42.9005
    gave_up: false
    stopped: false
    rate_requests: [200 at 0.00, 0 at 2.40, 200 dense at 3.60, 0 at 42.10]
  60.0:
    verdict: kept
    bounds: [30.4965, 30.5268]
    successes: [644, 1010]
    measured: [0.0004, 42.0892]
    warm_up_ended: 3.6
    judged_at: 42.9005
    gave_up: false
    stopped: false
    rate_requests: [200 at 0.00, 0 at 2.40, 200 dense at 3.60, 0 at 42.10]
requests:
  requests: [898, 3899]
  failed: [610, 2665]
  gap: 30.5158
  p95: 0.0187
  errors: {0: broken, 1: broken, 50: broken}
  gaps: {0.1: broken, 1: broken, 10: broken}
  latency: {0.02: broken, 1: kept}
downtime_if_giving_up_early:
  5.0:
    verdict: broken
    bounds: [16.9288, null]
    successes: [644, 0]
    measured: [0.0004, 22.8997]
    warm_up_ended: 3.6
    judged_at: 23.7005
    gave_up: true
    stopped: false
    rate_requests: [200 at 0.00, 0 at 2.40, 200 dense at 3.60, 0 at 22.90]
