// A reporter for the Vitest that serves a table. It hands the raw coverage to the first Vitest, which alone writes reports and checks
// thresholds.
import fs from 'node:fs';
import {createRequire} from 'node:module';

const {saveCoverage} = createRequire(import.meta.url)('./testing.js');

/** From Vitest 5 on, `coverage` is the name of a file. @param {{coverage: unknown}} suite */
function onAfterSuiteRun(suite) {
  saveCoverage({...suite, content: typeof suite.coverage === 'string' ? fs.readFileSync(suite.coverage, 'utf8') : undefined});
}

export default class CoverageHandover {
  /** @type {any} */
  #vitest;

  /** @param {unknown} vitest */
  onInit(vitest) {
    this.#vitest = vitest;
  }

  onTestRunStart() {
    Object.assign(this.#vitest.coverageProvider, {onAfterSuiteRun, generateCoverage() {}, reportCoverage() {}});
  }

  /** The same event before Vitest 3. */
  onPathsCollected() {
    this.onTestRunStart();
  }
}
