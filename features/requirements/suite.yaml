# The promises of holdfast itself, on every system and platform. The project's tests (support/tests) and runs on a
# cluster cover them. They have no features, because a product owner wants to read about the product, not the test tool.
#
# Keys:
#   tests     the main test file that covers the promise; without one, it is shown as never checked
#   untested  what no test covers
version: 1
system: suite
prefix: HF

requirements:
- {id: HF-01, title: "A run passes only if something was checked and no promise is broken, and the report, the exported results and the exit code agree.",
   source: "all five documents (totals, success rate, exit code)", tests: support/tests/runner/test_own_run.py}
- {id: HF-02, title: "Every check, script and group in the product owner's document appears in the report with its verdict.",
   source: "jewelry-shop: 18 groups and 8 smoke steps; persys-cloud: 7 scenarios; hello-dd: 5 patterns, 4 tracing and 9 key points; bud-stack: P0, P1, P2 and four kinds; svetu: 5 categories with 9, 9, 10, 9, 11 checks",
   tests: support/tests/report/test_scripts.py}
- {id: HF-03, title: "The report gives every requested metric with its unit, source and sample count, or marks it as not measured, and lists issues and recommendations.",
   source: "persys-cloud: response time, throughput, success rate, error rate, use of resources, time to reconcile; hello-dd: average, P95, P99, error rate, throughput; svetu: troubleshooting and recommendations",
   tests: support/tests/report/test_first_page.py}
- {id: HF-04, title: "A failure message gives the cause first, then the observations and where to look, and never contains a secret.", source: "all documents (troubleshooting)",
   tests: support/tests/checks/test_diagnosis.py}
- {id: HF-05, title: "An injected fault harms only its target and ends by itself, and the report says how long full recovery took.", source: "persys-cloud, jewelry-shop"}
- {id: HF-06, title: "A run leaves nothing behind, even when it is interrupted, and does not touch resources that belong to others.", source: "persys-cloud, bud-stack (clean-up)",
   tests: support/tests/acceptance/test_e_killed_runs.py}
- {id: HF-07, title: "The same platform gets the same verdicts in any scenario order, serial or parallel, and a rerun never turns a failure into a pass.", source: "persys-cloud (no flaky results), bud-stack (flaky tests)",
   tests: support/tests/runner/test_rerun.py, untested: "whether a whole system gets the same verdicts in repeated runs"}
- {id: HF-08, title: "Scenarios can be selected by priority, kind, area, file, line, name, script or earlier failure, and exactly those run, within the promised time.",
   source: "bud-stack: pull request 15, merge 30, nightly 60 min; svetu: smoke 10 s, one category 30 s, all 7.5 min in the document; persys-cloud: seven scripts; hello-dd: failed tests again",
   tests: support/holdfast_examples/svetu/tests/test_market_selections.py, untested: "how long a selection takes"}
- {id: HF-09, title: "Every command uses the cluster, context and namespace that the user intends, and rejects a wrong target before changing anything.", source: "bud-stack (k3d, kind, existing chosen by itself)",
   tests: support/tests/clusters/test_choice.py, untested: "k3d, kind and managed clusters"}
- {id: HF-10, title: "Every scenario has a time limit, and every wait reports whether its target finished, failed, was cancelled, timed out or was unreachable.", source: "bud-stack (300 s, 600 at most)",
   tests: support/tests/base/test_waiting.py}
- {id: HF-11, title: "Test data comes from one place, is valid and unique, and is labelled with the run that created it.", source: "bud-stack",
   tests: support/holdfast_examples/bud_stack/tests/test_platform_promises.py}
- {id: HF-12, title: "holdfast can run inside the cluster as a Job, split its load over several pods, and still produce one report.", source: "persys-cloud (test runner as a Deployment)",
   tests: support/tests/runner/test_in_cluster.py}
- {id: HF-13, title: "Results are available without opening the report: as a pull request summary, through a webhook, and in the run history.", source: "persys-cloud (notifications, dashboards)",
   tests: support/tests/report/test_summary.py, untested: "a real pull request or chat service"}
- {id: HF-14, title: "When a monitored page or metric shows harm to real customers, or cannot be read, all faults end within five seconds, no more are injected, and the report says so.",
   source: "teams that test beside real customers", tests: support/tests/scenario/stop_conditions/test_stopped_runs.py}
