// Configuration of the report, read by support/holdfast/report/report.py, which sets the variables used here.
const { env } = process;

export default {
  name: env.HOLDFAST_REPORT_NAME,
  output: env.HOLDFAST_REPORT_OUTPUT,
  historyPath: env.HOLDFAST_REPORT_HISTORY,
  appendHistory: true,
  historyLimit: 30, // about a month of nightly runs; more would only make the report larger
  // Each scenario's path, description and tags already show these.
  hideLabels: ["framework", "language", "epic", "feature", "story", "subject", "requirement"],
  categories: { rules: JSON.parse(env.HOLDFAST_REPORT_CATEGORIES) },
  plugins: {
    awesome: {
      options: {
        singleFile: true,
        reportLanguage: "en",
        groupBy: [], // by path: system, feature, rule
        // The first page lists the earlier runs. Allure's charts label them only by day, and count skips as not passed.
        sections: ["report"],
        defaultSection: "report",
        stepTreeExpansion: "expand_failed_only",
        charts: [],
      },
    },
  },
};
