// npm run bench [-- --only NAME,... --rounds N --nodes N --accept]: compares zkd with the alternatives in a single run.
// Prints each result as soon as it is available, as a row of a table, and saves all samples in test-results/bench.json.
// A missed limit or goal is shown but does not fail the run, because timings on a shared machine are unreliable.
// --accept rewrites the limits of the measured rows. Exits with code 1 if something could not be measured at all.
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
import { installZkd } from './install.js';
import { removeLeftovers } from './leftovers.js';
import { acceptRows, withLimits } from './limits.js';

const { values: options } = parseArgs({
  options: {
    only: { type: 'string' },
    rounds: { type: 'string' },
    nodes: { type: 'string' },
    accept: { type: 'boolean' },
    image: { type: 'string', default: IMAGE },
  },
});
const reports = fileURLToPath(new URL('../../test-results', import.meta.url));
/** The engine still carries out the requests of a killed process. */
const ENGINE_FINISHES_MS = 2000;

const interruption = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interruption.abort(signal));

/** Runs a benchmark in its own process group and temporary folder. Returns its results, or undefined if it fails. */
async function measure(name, { zkdScript, env }) {
  const folder = mkdtempSync(join(tmpdir(), 'zkd-bench.'));
  const child = fork(new URL('one.js', import.meta.url), [name, JSON.stringify({ ...options, zkdScript })], {
    detached: true,
    env: { ...process.env, ...env, TMPDIR: folder },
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
  return `${value.toFixed(value < 10 && !Number.isInteger(value) ? 1 : 0)} ${unit}`;
}

const printRow = (...cells) => console.log(`| ${cells.join(' | ')} |`.replaceAll('|  ', '| '));

function formatBound(bound, ratio, wordIfAbove) {
  if (bound === undefined) return '';
  return ratio > bound ? `${bound.toFixed(2)}, ${wordIfAbove}` : bound.toFixed(2);
}

function printResult({ name, baseline, rounds, baselineMedian, subjectMedian, unit, ratio, limit, goal }) {
  const medians = [baselineMedian, subjectMedian].map((value) => amount(value, unit));
  const bounds = [formatBound(limit, ratio, 'REGRESSION'), formatBound(goal, ratio, 'missed')];
  printRow(name, baseline, rounds, ...medians, ratio.toFixed(2), ...bounds);
}

const known = Object.keys(allBenches(options));
const names = options.only?.split(',') ?? known;
if (names.some((name) => !known.includes(name))) {
  console.error(`--only takes these names: ${known.join(', ')}`);
  process.exit(2);
}

const prefix = mkdtempSync(join(tmpdir(), 'zkd-bench.'));
process.on('exit', () => rmSync(prefix, { recursive: true }));
const installation = installZkd(prefix);
removeLeftovers();
mkdirSync(reports, { recursive: true });
console.log(
  `${cpus().length} cores of ${cpus()[0].model}, Node ${process.version}, ${options.image} without class-data archives\n`,
);
printRow('what', 'against', 'rounds', 'baseline', 'zkd', 'ratio', 'limit', 'goal');
printRow(...Array.from({ length: 8 }, () => '---'));
const results = [];
for (const name of names) {
  const figures = await measure(name, installation);
  const rows = withLimits(name, figures ?? []);
  for (const row of rows) printResult(row);
  results.push(...rows);
  if (figures && options.accept) acceptRows(name, figures);
  writeFileSync(join(reports, 'bench.json'), `${JSON.stringify(results, null, 2)}\n`);
  if (interruption.signal.aborted) process.exit(128 + constants.signals[interruption.signal.reason]);
  if (figures) continue;
  console.error(`${name}: not measured`);
  process.exitCode = 1;
}
