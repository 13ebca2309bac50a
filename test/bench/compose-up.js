// Compares `zkd compose up` with `docker compose up --wait`: the first run, an idle one, and an update under load.
import { setTimeout as sleep } from 'node:timers/promises';
import { openProjects } from './compose-projects.js';
import { buildHttpImage } from './http-image.js';
import { compareSeveral } from './measure.js';

const BASELINE = 'docker compose up --wait';
const REQUEST_INTERVAL_MS = 20;
const REQUEST_TIMEOUT_MS = 10_000;
const SERVING_TIMEOUT_MS = 60_000;

/** Returns the benchmarks of `compose up`. benches.js describes the parameter. */
export function composeUpBenches({ image, rounds, zkdScript }) {
  return {
    async 'compose-up'() {
      buildHttpImage();
      const [plain, withZkd] = openProjects(image, zkdScript);
      const [first, idle, failures] = await compareSeveral({
        comparisons: [
          { name: 'compose up, the first time, with three members', baseline: BASELINE, goal: 0.9 },
          { name: 'compose up, nothing to do', baseline: BASELINE, goal: 1.5 },
          { name: 'compose up, failed requests in all updates', baseline: BASELINE, goal: 0, unit: 'requests' },
        ],
        rounds: rounds(5),
        async measure() {
          const theirs = await measureProject(plain);
          const ours = await measureProject(withZkd);
          return theirs.flatMap((value, index) => [value, ours[index]]);
        },
      });
      return [first, idle, withTotals(failures)];
    },
  };
}

async function measureProject(project) {
  try {
    const firstMs = await project.up('v1');
    await waitForVersion(project, 'v1');
    const idleMs = await project.up('v1');
    return [firstMs, idleMs, await countFailures(project, 'v2')];
  } finally {
    await project.remove();
  }
}

/** Counts the requests that fail from the start of an update until the new version answers. */
async function countFailures(project, version) {
  const requests = [];
  // A proxy does not repeat a POST that it has sent.
  const timer = setInterval(() => requests.push(send(project.url, 'POST')), REQUEST_INTERVAL_MS);
  try {
    await project.up(version);
    await waitForVersion(project, version);
  } finally {
    clearInterval(timer);
  }
  const answers = await Promise.all(requests);
  return answers.filter((answer) => answer === undefined).length;
}

/** Returns the body of the answer, or undefined if the request fails. */
async function send(url, method) {
  try {
    const response = await fetch(url, { method, signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) });
    const body = await response.text();
    return response.ok ? body.trim() : undefined;
  } catch {
    return undefined;
  }
}

async function waitForVersion({ url }, version) {
  const deadline = performance.now() + SERVING_TIMEOUT_MS;
  while ((await send(url, 'GET')) !== version) {
    if (performance.now() > deadline) throw new Error(`${url} does not answer with ${version}`);
    await sleep(REQUEST_INTERVAL_MS);
  }
}

const sum = (values) => values.reduce((total, value) => total + value, 0);

/** Replaces the medians with totals, because a median would hide the failures of a single round. */
function withTotals(row) {
  const baselineMedian = sum(row.samples.baseline);
  const subjectMedian = sum(row.samples.subject);
  return { ...row, baselineMedian, subjectMedian, ratio: subjectMedian / Math.max(baselineMedian, 1) };
}
