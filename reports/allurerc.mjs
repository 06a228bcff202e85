// Configuration of the report, read by support/holdfast/report/report.py, which sets the variables used here.
// Allure 3 ignores categories.json in the results folder, so the categories are defined here.
const { HOLDFAST_REPORT_NAME, HOLDFAST_REPORT_OUTPUT, HOLDFAST_REPORT_HISTORY, HOLDFAST_REPORT_APPEND } = process.env;

export default {
  name: HOLDFAST_REPORT_NAME,
  output: HOLDFAST_REPORT_OUTPUT,
  historyPath: HOLDFAST_REPORT_HISTORY,
  appendHistory: Boolean(HOLDFAST_REPORT_APPEND), // false when the same results are rendered again
  historyLimit: 30, // about a month of nightly runs; more would only make the report larger
  // Each scenario's path, description and tags already show these. "circumstances" only serves to match reruns.
  hideLabels: ["framework", "language", "epic", "feature", "story", "subject", "requirement", "circumstances"],
  plugins: {
    awesome: {
      options: {
        singleFile: true,
        reportLanguage: "en",
        groupBy: [], // by path: system, capability, business rule
        defaultSection: "report",
        stepTreeExpansion: "expand_failed_only",
        charts: [
          { type: "statusDynamics", title: "How the checks of each run have ended" },
          { type: "statusTransitions", title: "What broke and what was mended since the run before" },
        ],
      },
    },
  },
  // The label "concerns" is set by support/holdfast/report/outcome.py.
  categories: {
    rules: [
      { name: "Product: a promise is broken", matchers: { labels: { concerns: "product" } }, groupByMessage: true },
      { name: "Inconclusive: too little evidence", matchers: { labels: { concerns: "verdict" } }, groupByMessage: true },
      { name: "Platform: the cluster below failed", matchers: { labels: { concerns: "platform" } }, groupByMessage: true },
      { name: "Suite: a test or its clean-up failed", matchers: { statuses: ["broken"] }, groupByMessage: true },
    ],
  },
};
