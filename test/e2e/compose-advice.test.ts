/** Follows the doctor's fixes in a compose file, with real compose. */
// @module-tag compose
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import type { Report } from '../../src/operations/doctor/index.js';
import { defineServers, type Layout } from '../support/machines/compose-project.js';
import { COMPOSE } from '../support/machines/machine.js';
import { isSoak } from '../support/run/long-forms.js';
import { docker, useEnsembles } from '../support/scenario.js';
import { removeVolumes } from '../support/volumes.js';
import { zkd } from '../support/zkd.js';

const ensembles = useEnsembles();

/** Runs the command at the end of a fix. Compose need not be installed as a plugin. */
async function runCommandOf(fix: string): Promise<void> {
  const plugin = 'docker() { if [ "$1" = compose ]; then "$COMPOSE" "${@:2}"; else command docker "$@"; fi; }';
  await execa('bash', ['-c', `${plugin}; ${/: (docker .*)$/.exec(fix)?.[1]}`], { cwd: '/', env: { COMPOSE } });
}

const parseAll = (fix: string, pattern: RegExp): unknown[] =>
  Array.from(fix.matchAll(pattern), ([text]) => parse(text) as unknown);

const LAYOUTS: Layout[] = isSoak ? ['official', 'bitnami'] : ['confluent'];

it.each(LAYOUTS)('the fixes for the %s layout keep the data', async (layout) => {
  const name = ensembles.name();
  const folder = await mkdtemp(join(tmpdir(), 'zkd advice-'));
  const file = join(folder, 'compose.yaml');
  const { zk1 = {} } = await defineServers(ensembles, layout, 1);
  const volumes = {};
  const anonymous: string[] = [];
  const save = () => writeFile(file, JSON.stringify({ services: { zk1 }, volumes }));
  const compose = (...args: string[]) => execa(COMPOSE, ['-p', name, '-f', file, ...args]);
  const run = async (command: string) => (await zkd([...command.split(' '), '--docker', name])).stdout;
  const diagnose = async () => {
    await run('cluster wait --timeout 150s');
    const { checks } = JSON.parse(await run('doctor --json --timeout 30s')) as Report<string>;
    return Object.fromEntries(checks.map((check) => [check.id, check]));
  };
  onTestFinished(async () => {
    await compose('down', '--volumes', '--timeout', '0');
    await removeVolumes(...anonymous, ...Object.keys(volumes));
    await rm(folder, { recursive: true });
  });
  await save();
  await compose('up', '--detach');
  const mounted = await docker('inspect', '--format', '{{range .Mounts}}{{.Name}} {{end}}', `${name}-zk1-1`);
  anonymous.push(...mounted.trim().split(' '));
  const before = await diagnose();
  await run('znode create /app kept');

  const purge = before['disk']?.cures.at(-1) ?? '';
  expect(purge).toContain(`the service zk1 of ${file}`);
  Object.assign(zk1.environment ?? {}, ...parseAll(purge, /(?<=set )\w+: "\w+"/g));
  await save();
  await runCommandOf(purge);

  const move = before['persistence']?.cures[0] ?? '';
  zk1['volumes'] = parseAll(move, /"[\w-]+:\/[^"]+"/g);
  Object.assign(volumes, ...parseAll(move, /[\w-]+: \{external: true\}/g));
  await save();
  await run('cluster wait --timeout 150s');
  await runCommandOf(move);

  const after = await diagnose();
  expect(after['disk']?.status).not.toBe('unknown');
  expect(after['disk']?.message).not.toContain('never purged');
  expect(after['persistence']?.status).toBe('pass');
  expect(await run('znode get /app')).toContain('kept');
});
