// Configuration of the report, read by support/holdfast/report/report.py, which sets the variables used here.
import { existsSync, statSync } from "node:fs";

const { env } = process;

const hasEarlierRuns = existsSync(env.HOLDFAST_REPORT_HISTORY) && statSync(env.HOLDFAST_REPORT_HISTORY).size > 0;

const firstRun = [{ type: "currentStatus", title: "Results of this run. Trends appear from the second run on." }];
const trends = [
  { type: "statusDynamics", title: "Scenarios of each run (yellow is inconclusive)" },
  { type: "statusTransitions", title: "Scenarios that pass again (up) or no longer pass (down)" },
];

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
        sections: ["charts"], // without Allure's timeline of hosts and threads, which these results do not name
        defaultSection: "report",
        stepTreeExpansion: "expand_failed_only",
        charts: hasEarlierRuns ? trends : firstRun,
      },
    },
  },
};
