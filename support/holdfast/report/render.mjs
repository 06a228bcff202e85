// Does the work of `allure generate` in two phases: it loads the renderer, then waits for a JSON request on stdin.
// Loading takes longer than rendering, so report.py starts this while the scenarios run.
// It exits without rendering if stdin is closed first.
import { createRequire } from "node:module";
import { createInterface } from "node:readline";
import { pathToFileURL } from "node:url";

const installDir = process.argv[2];
const load = (name) => import(pathToFileURL(createRequire(`${installDir}/`).resolve(`@allurereport/${name}`)));

try {
  const [{ AllureReport, readConfig }] = await Promise.all([load("core"), load("plugin-awesome")]);
  const { value: line } = await createInterface({ input: process.stdin })[Symbol.asyncIterator]().next();
  process.stdin.destroy();
  if (line) {
    const { config, results, variables } = JSON.parse(line);
    Object.assign(process.env, variables);
    const report = new AllureReport(await readConfig(installDir, config));
    await report.start();
    await report.readDirectory(results);
    await report.done();
  }
} catch (error) {
  console.error(String(error));
  process.exit(1);
}
