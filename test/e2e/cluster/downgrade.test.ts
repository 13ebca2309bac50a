/** The way back after an upgrade. The soak run replaces three members, and writes meanwhile. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readBackup } from '../../../src/operations/data/index.js';
import { openSession, parseConnectString } from '../../../src/zookeeper/index.js';
import { IMAGE_3_8, IMAGE_3_9 } from '../../support/images.js';
import { isSoak } from '../../support/run/long-forms.js';
import { SMALL_LOGS, createZnode, expectFailure, readFrom, status, up, useEnsembles } from '../../support/scenario.js';
import { resultOf, startZkd } from '../../support/zkd.js';

const ensembles = useEnsembles();

/** Creates znodes until `isDone` settles. Returns the names that were acknowledged, and those that exist afterwards. */
async function writeUntil(
  connect: string,
  isDone: Promise<unknown>,
): Promise<{ written: string[]; found: readonly string[] }> {
  const { servers } = parseConnectString(connect);
  const session = await openSession({ servers, sessionTimeoutMs: 40_000, timeoutMs: 60_000 });
  const state = { isRunning: true };
  void isDone.finally(() => (state.isRunning = false));
  const written: string[] = [];
  try {
    for (let count = 0; state.isRunning; count += 1) {
      const isCreated = await session.create(`/app/${count}`, Buffer.alloc(0)).then(
        () => true,
        () => false,
      );
      if (isCreated) written.push(String(count));
    }
    await session.sync('/app');
    return { written, found: (await session.children('/app')).children };
  } finally {
    await session.close();
  }
}

it('an ensemble goes from 3.9 to 3.8 only with --allow-downgrade, after a backup, and keeps its data', async () => {
  const name = ensembles.name();
  const cwd = await mkdtemp(join(tmpdir(), 'zkd-downgrade-'));
  ensembles.defer(() => rm(cwd, { recursive: true }));
  const settings = [
    '--size',
    isSoak ? '3' : '1',
    '--client-port',
    'auto',
    '--heap',
    '64m',
    '--set',
    'snapCount=100',
    ...SMALL_LOGS,
  ];
  const { cluster } = await up(name, '--image', IMAGE_3_9, ...settings);
  await createZnode(cluster, '/app', 'of 3.9');
  const args = ['cluster', 'up', name, '--image', IMAGE_3_8, '--yes', '--timeout', '120s'];
  await expectFailure(args, { exitCode: 12, code: 'refused', messageParts: ['requires --allow-downgrade'] });

  const downgrade = startZkd([...args, '--allow-downgrade', '--json'], { cwd });
  if (isSoak) {
    const { written, found } = await writeUntil(cluster.connect, downgrade);
    expect(written.length).toBeGreaterThan(100);
    expect(found).toEqual(expect.arrayContaining(written));
  }
  const { exitCode, stdout, stderr } = resultOf(await downgrade);
  expect(exitCode, stderr).toBe(0);
  const { saved } = JSON.parse(stdout) as { saved: string };
  expect((await readBackup(saved)).zookeeper).toMatch(/^3\.9\./);
  const after = await status(name);
  expect(after.healthy).toBe(true);
  for (const member of after.cluster.members) {
    expect(member.version).toMatch(/^3\.8\./);
    expect(await readFrom(member, '/app')).toBe('of 3.9');
  }
});
