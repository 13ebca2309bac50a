/** Restores that are killed, and a backup during an election. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { SAMPLE_BACKUP } from '../support/worlds/backup-world.js';
import { openCountingEngine } from '../support/machines/counting-engine.js';
import { docker, IMAGE, look, up, useEnsembles } from '../support/story.js';
import { endOf, startZkd, zkd } from '../support/zkd.js';

const ensembles = useEnsembles();
const HOW = '--pull never --client-port auto --heap 64m --tick-time 500ms --timeout 120s'.split(' ');

/**
 * Kills it when the engine has made this change, before zkd has the answer. Answers false where it ended before. A kill
 * after a call that only reads would leave the same behind.
 */
async function killAfter(args: readonly string[], change: number): Promise<boolean> {
  const engine = await openCountingEngine();
  try {
    const child = startZkd(args, { env: { DOCKER_HOST: engine.url } });
    const killed = { isSo: false };
    let changes = 0;
    engine.onAnswer = async ({ what }) => {
      if (!/^(GET|HEAD) /.test(what)) changes += 1;
      if (changes === change && !killed.isSo) killed.isSo = child.kill('SIGKILL');
      // What was asked at the same time gets no answer either.
      if (killed.isSo) await child;
    };
    const { exitCode, stderr } = endOf(await child);
    expect(exitCode, stderr).toBe(killed.isSo ? 137 : 0);
    return killed.isSo;
  } finally {
    await engine.close();
  }
}

it('a new ensemble is whole, after whichever change the restore was killed', async () => {
  let change = 1;
  let conflicts = 0;
  for (; ; change += 1) {
    const name = ensembles.name();
    const args = ['cluster', 'restore', SAMPLE_BACKUP, name, ...HOW];
    if (!(await killAfter(args, change))) break;
    const { exitCode, stderr } = await zkd(args);
    // The ensemble was complete.
    if (exitCode === 4) conflicts += 1;
    else expect(exitCode, `killed after change ${change}: ${stderr}`).toBe(0);
    const { healthy, cluster } = await look(name);
    expect(healthy, `killed after change ${change}`).toBe(true);
    const { stdout } = await zkd(['znode', 'get', '/app/config', '--connect', cluster.connect]);
    expect(stdout, `killed after change ${change}`).toBe('{"color":"green"}');
    await ensembles.removeAll();
  }
  expect(change).toBeGreaterThan(20);
  // The last change of the restore, and three requests for each member that record its progress.
  expect(conflicts).toBeLessThanOrEqual(1 + 3 * 3);
});

it('a backup goes on if the leader is killed meanwhile', async () => {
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
    const { exitCode, stdout, stderr } = endOf(await child);
    expect(exitCode, stderr).toBe(0);
    expect(killed).toBeDefined();
    await killed;
    expect(JSON.parse(stdout)).toMatchObject({ backup: { cluster: name, znodes: 5 } });
  } finally {
    await rm(folder, { recursive: true });
  }
});
