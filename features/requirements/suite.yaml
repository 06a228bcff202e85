# Promises of the suite itself, for every system and every platform. They are covered by the project's own tests (support/tests) and by
# runs on a cluster, not by features that a product owner reads: an owner wants to read what the shop promises, not what the tests do.
#   tests     the main test file that covers it; a promise without one is shown as never checked
#   untested  what no test covers
version: 1
system: suite
prefix: HF

requirements:
- {id: HF-01, title: "A run is green only if something was checked and nothing is broken; the report, the machine-readable results and the exit code say the same.",
   source: "all five documents (totals, success rate, exit code)", tests: support/tests/runner/test_own_run.py}
- {id: HF-02, title: "Each check, script and group that the owner's document names appears in the report with its verdict.",
   source: "jewelry-shop: 18 groups and 8 smoke steps; persys-cloud: 7 scenarios; hello-dd: 5 patterns, 4 tracing and 9 key points; bud-stack: P0, P1, P2 and four kinds; svetu: 5 categories with 9, 9, 10, 9, 11 checks",
   tests: support/tests/report/test_scripts.py}
- {id: HF-03, title: "Every figure that the owner asked for is in the report, with its unit, its source and the number of samples, or is said to be not measured; beside them stand the issues found and recommendations.",
   source: "persys-cloud: response time, throughput, success rate, error rate, use of resources, time to reconcile; hello-dd: average, P95, P99, error rate, throughput; svetu: troubleshooting and recommendations",
   tests: support/tests/report/test_first_page.py}
- {id: HF-04, title: "A broken promise names its cause first, then what was seen and where to look, and never a secret.", source: "all documents (troubleshooting)",
   tests: support/tests/checks/test_diagnosis.py}
- {id: HF-05, title: "What is broken on purpose harms nothing else and ends by itself, and the report says how long it took until everything was complete again.", source: "persys-cloud, jewelry-shop"}
- {id: HF-06, title: "A run leaves nothing behind, even when it is interrupted, and touches nothing that is not its own.", source: "persys-cloud, bud-stack (clean-up)",
   tests: support/tests/acceptance/test_e_killed_runs.py}
- {id: HF-07, title: "The same platform gets the same verdict, in whatever order the scenarios run, alone or beside each other. To run one again never turns red into green.", source: "persys-cloud (no flaky results), bud-stack (flaky tests)",
   tests: support/tests/runner/test_rerun.py, untested: "whether a whole system gets the same verdicts in repeated runs"}
- {id: HF-08, title: "A run can be limited to a priority, kind, area, file, line or name, or to what has failed: it runs exactly these scenarios, in the time that was promised. Each script of a document can be run alone.",
   source: "bud-stack: pull request 15, merge 30, nightly 60 min; svetu: smoke 10 s, one category 30 s, all 7.5 min in the document; persys-cloud: seven scripts; hello-dd: failed tests again",
   tests: support/holdfast_examples/svetu/tests/test_market_selections.py, untested: "how long a selection takes"}
- {id: HF-09, title: "Cluster, context and namespace are the ones that the user means, the same for every command; a wrong place is refused before anything is changed.", source: "bud-stack (k3d, kind, existing chosen by itself)",
   tests: support/tests/clusters/test_choice.py, untested: "k3d, kind and managed clusters"}
- {id: HF-10, title: "No scenario hangs: each has a time limit, and waiting tells done, failed, cancelled, late and unreachable apart.", source: "bud-stack (300 s, 600 at most)",
   tests: support/tests/base/test_waiting.py}
- {id: HF-11, title: "Test data come from one place, are valid, unique and marked with their run.", source: "bud-stack",
   tests: support/holdfast_examples/bud_stack/tests/test_platform_promises.py}
- {id: HF-12, title: "The suite runs inside the cluster as a Job, load also split over several pods, and gives one report.", source: "persys-cloud (test runner as a Deployment)",
   tests: support/tests/runner/test_in_cluster.py}
- {id: HF-13, title: "Whoever wants to know a result learns it without opening the report: a summary for a pull request, a web address that is called, a history of runs.", source: "persys-cloud (notifications, dashboards)",
   tests: support/tests/report/test_summary.py, untested: "a real pull request or chat service"}
- {id: HF-14, title: "When a page or a metric says that real customers suffer, or cannot be read, every fault ends within five seconds, nothing more is broken, and the report says so.",
   source: "teams that test beside real customers", tests: support/tests/scenario/stop_conditions/test_stopped_runs.py}
