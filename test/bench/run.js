// npm run bench [-- --only NAME,... --rounds N --nodes N]: compares zkd with the alternatives in a single run. Prints
// each result as soon as it is available, as a row of a table, and saves all samples in test-results/bench.json.
// A missed limit is shown but does not fail the run, because timings on a shared machine are unreliable. Exits with
// code 1 if something could not be measured at all.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { constants, cpus, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { IMAGE } from '../support/images.js';
import { allBenches } from './benches.js';
import { removeLeftovers } from './leftovers.js';

const { values: options } = parseArgs({
  options: {
    only: { type: 'string' },
    rounds: { type: 'string' },
    nodes: { type: 'string' },
    image: { type: 'string', default: IMAGE },
  },
});
const reports = fileURLToPath(new URL('../../test-results', import.meta.url));
/** The engine still carries out the requests of a killed process. */
const ENGINE_FINISHES_MS = 2000;

const interruption = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interruption.abort(signal));

/** Runs a benchmark in its own process group and temporary folder. Returns its results, or undefined if it fails. */
async function measure(name) {
  const folder = mkdtempSync(join(tmpdir(), 'zkd-bench.'));
  const child = fork(new URL('one.js', import.meta.url), [name, JSON.stringify(options)], {
    detached: true,
    env: { ...process.env, TMPDIR: folder },
  });
  let figures;
  child.on('message', (sent) => (figures = sent));
  await once(child, 'close', { signal: interruption.signal }).catch(() => undefined);
  try {
    process.kill(-child.pid, 'SIGKILL');
  } catch {
    // No process is left.
  }
  if (!figures) await sleep(ENGINE_FINISHES_MS);
  removeLeftovers();
  rmSync(folder, { recursive: true });
  return figures;
}

function amount(value, unit) {
  if (unit === 'ms' && value >= 10_000) return `${(value / 1000).toFixed(1)} s`;
  return `${value.toFixed(value < 10 ? 1 : 0)} ${unit}`;
}

const printRow = (...cells) => console.log(`| ${cells.join(' | ')} |`.replace('|  |', '| |'));

function printResult({ name, baseline, rounds, baselineMedian, subjectMedian, unit, ratio, limit, met }) {
  const medians = [baselineMedian, subjectMedian].map((value) => amount(value, unit));
  const goal = limit ? `${limit.toFixed(2)}${met ? '' : ', missed'}` : '';
  printRow(name, baseline, rounds, ...medians, ratio.toFixed(2), goal);
}

const known = Object.keys(allBenches(options));
const names = options.only?.split(',') ?? known;
if (names.some((name) => !known.includes(name))) {
  console.error(`--only takes these names: ${known.join(', ')}`);
  process.exit(2);
}

removeLeftovers();
mkdirSync(reports, { recursive: true });
console.log(
  `${cpus().length} cores of ${cpus()[0].model}, Node ${process.version}, ${options.image} without class-data archives\n`,
);
printRow('what', 'against', 'rounds', 'baseline', 'zkd', 'ratio', 'limit');
printRow(...Array.from({ length: 7 }, () => '---'));
const results = [];
for (const name of names) {
  const figures = await measure(name);
  for (const result of figures ?? []) printResult(result);
  results.push(...(figures ?? []));
  writeFileSync(join(reports, 'bench.json'), `${JSON.stringify(results, null, 2)}\n`);
  if (interruption.signal.aborted) process.exit(128 + constants.signals[interruption.signal.reason]);
  if (figures) continue;
  console.error(`${name}: not measured`);
  process.exitCode = 1;
}
