/**
 * Provokes the faults of the table of log patterns on real servers. With ZKD_RECORD_LOGS=1, it also rewrites the
 * samples that the fast tests read.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { analyzeLog } from '../../src/servers/server-log/analyze.js';
import { expectedKind, listAlarms, SAMPLES_FOLDER, trimLog, withTimes } from '../support/logs/samples.js';
import { docker, IMAGE, useEnsembles } from '../support/scenario.js';

const ensembles = useEnsembles();
const SCRIPT = join(import.meta.dirname, '../support/logs/provoke.sh');
const SCENARIOS = [
  'configuration',
  'classes',
  'noise',
  'files',
  'histories',
  'clients',
  'ensemble',
  'peers',
  'tls',
  'quorum_sasl',
  'unreachable',
  'leftovers',
];

it.each(SCENARIOS)('the log patterns match what servers log today: %s', { timeout: 900_000 }, async (scenario) => {
  const name = ensembles.name();
  ensembles.defer(() => docker('rm', '--force', '--volumes', name));
  const options = ['--name', name, '--network', 'none', '--user', 'zookeeper', '--tmpfs', '/read-only:ro'];
  const output = await docker(
    'run',
    ...options,
    IMAGE,
    'bash',
    '-c',
    await readFile(SCRIPT, 'utf8'),
    'provoke',
    scenario,
  );
  const recordings = output.split(/^=== /m).slice(1);
  expect(recordings).not.toEqual([]);
  for (const recording of recordings) {
    const [sample = '', ...lines] = recording.split('\n');
    const log = lines.join('\n');
    expect.soft(analyzeLog(withTimes(log)).findings[0]?.kind, sample).toBe(expectedKind(sample));
    if (expectedKind(sample) === undefined) expect.soft(listAlarms(withTimes(log)), sample).toEqual([]);
    if (process.env['ZKD_RECORD_LOGS'] === '1') await writeFile(join(SAMPLES_FOLDER, `${sample}.txt`), trimLog(log));
  }
});
