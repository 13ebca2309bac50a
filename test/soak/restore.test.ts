/** Restores that are killed, and a backup during an election. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { SAMPLE_BACKUP } from '../support/worlds/backup-world.js';
import { openCountingEngine } from '../support/machines/counting-engine.js';
import { docker, IMAGE, fetchStatus, up, useEnsembles } from '../support/scenario.js';
import { resultOf, startZkd, zkd } from '../support/zkd.js';

const ensembles = useEnsembles();
const RESTORE_FLAGS = '--pull never --client-port auto --heap 64m --tick-time 500ms --timeout 120s'.split(' ');

/**
 * Kills zkd when the engine has made this change, before zkd gets the response. Returns false if zkd exited earlier.
 * Killing it after a read-only call would leave the same state behind.
 */
async function killAfter(args: readonly string[], change: number): Promise<boolean> {
  const engine = await openCountingEngine();
  try {
    const child = startZkd(args, { env: { DOCKER_HOST: engine.url } });
    const state = { isKilled: false };
    let changes = 0;
    engine.onResponse = async ({ what }) => {
      if (!/^(GET|HEAD) /.test(what)) changes += 1;
      if (changes === change && !state.isKilled) state.isKilled = child.kill('SIGKILL');
      // Concurrent requests get no response either.
      if (state.isKilled) await child;
    };
    const { exitCode, stderr } = resultOf(await child);
    expect(exitCode, stderr).toBe(state.isKilled ? 137 : 0);
    return state.isKilled;
  } finally {
    await engine.close();
  }
}

it('a repeated restore yields a healthy ensemble, whichever change the first one was killed after', async () => {
  let change = 1;
  let conflicts = 0;
  for (; ; change += 1) {
    const name = ensembles.name();
    const args = ['cluster', 'restore', SAMPLE_BACKUP, name, ...RESTORE_FLAGS];
    if (!(await killAfter(args, change))) break;
    const { exitCode, stderr } = await zkd(args);
    // The ensemble was complete.
    if (exitCode === 4) conflicts += 1;
    else expect(exitCode, `killed after change ${change}: ${stderr}`).toBe(0);
    const { healthy, cluster } = await fetchStatus(name);
    expect(healthy, `killed after change ${change}`).toBe(true);
    const { stdout } = await zkd(['znode', 'get', '/app/config', '--connect', cluster.connect]);
    expect(stdout, `killed after change ${change}`).toBe('{"color":"green"}');
    await ensembles.removeAll();
  }
  expect(change).toBeGreaterThan(20);
  // The last change of the restore, and three requests for each member that record its progress.
  expect(conflicts).toBeLessThanOrEqual(1 + 3 * 3);
});

it('a backup continues if the leader is killed meanwhile', async () => {
  const name = ensembles.name();
  const { cluster } = await up(
    name,
    '--client-port',
    'auto',
    '--image',
    IMAGE,
    '--heap',
    '64m',
    '--tick-time',
    '500ms',
  );
  const folder = await mkdtemp(join(tmpdir(), 'zkd-backup-'));
  try {
    const child = startZkd(['cluster', 'backup', join(folder, 'zk.tar.gz'), '--cluster', name, '--json']);
    let killed: Promise<string> | undefined;
    child.stderr.on('data', (text: Buffer) => {
      if (text.includes('Copying the data')) killed ??= docker('kill', `zkd-${name}-${cluster.leader}`);
    });
    const { exitCode, stdout, stderr } = resultOf(await child);
    expect(exitCode, stderr).toBe(0);
    expect(killed).toBeDefined();
    await killed;
    expect(JSON.parse(stdout)).toMatchObject({ backup: { cluster: name, znodes: 5 } });
  } finally {
    await rm(folder, { recursive: true });
  }
});
