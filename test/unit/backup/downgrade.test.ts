import { describe, expect, it } from 'vitest';
import { backUpBeforeDowngrade, checkEnsembleLogs, readBackup } from '../../../src/backup/index.js';
import { OP, PacketWriter } from '../../../src/zookeeper/jute/index.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { logOf, stepsOf, type Step } from '../../support/data-files.js';
import { failureOf } from '../../support/failure-of.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import { createBackupWorld, useFolder, type BackupWorld } from '../../support/worlds/backup-world.js';

useFakeHostPorts();
useQuickTime();
const inFolder = useFolder();

const REQUEST = { name: 'zk', acceptDataLoss: false };

/** Returns a multi that creates two znodes, the second one with the given type of operation. */
function multiWith(type: number): Step {
  const operation = new PacketWriter();
  stepsOf(1n).create('/app').writeBody?.(operation);
  const bytes = operation.packet().subarray(4);
  return {
    session: 1n,
    type: OP.multi,
    writeBody: (body) => body.int(2).int(OP.create).buffer(bytes).int(type).buffer(bytes),
  };
}

async function worldWithMulti(type: number): Promise<BackupWorld> {
  const world = await createBackupWorld();
  const steps = [multiWith(type), ...Array.from({ length: 6 }, () => stepsOf(1n).set('/app', 'x'))];
  for (const id of [1, 2, 3]) world.put(`zkd-zk-${id}`, '/datalog/version-2/log.1', logOf(0x1_0000_0001n, steps));
  return world;
}

describe('a multi with a create2 operation', () => {
  it.each(['3.6.4', '3.7.1', '3.8.0', '3.8.1'])('prevents a downgrade to %s, which would skip it', async (release) => {
    const { context } = await worldWithMulti(OP.create2);
    expect(await failureOf(checkEnsembleLogs(REQUEST, release, context))).toMatchObject({
      code: 'refused',
      details: { zxid: '0x100000001' },
    });
  });

  it.each(['3.7.2', '3.8.2', '3.9.0'])('does not prevent a downgrade to %s', async (release) => {
    const { context } = await worldWithMulti(OP.create2);
    await expect(checkEnsembleLogs(REQUEST, release, context)).resolves.toBeUndefined();
  });

  it('is the only kind of multi that prevents a downgrade', async () => {
    const { context } = await worldWithMulti(OP.create);
    await expect(checkEnsembleLogs(REQUEST, '3.8.0', context)).resolves.toBeUndefined();
  });

  it('prevents a restore into a release that would skip it', async () => {
    const world = await worldWithMulti(OP.create2);
    const file = inFolder('multi.tar.gz');
    await world.backUp(file);
    world.engine.addImage('zoo:3.8.0', { env: { ZOO_CONF_DIR: '/' } });
    const request = { file, name: 'old', allowDowngrade: true, settings: () => ({ image: 'zoo:3.8.0' }) };
    expect((await failureOf(world.restore(request))).message).toContain('would silently skip transaction 0x100000001');
  });
});

it('a downgrade requires a backup, unless a loss is accepted', async () => {
  const { context, engine } = await createBackupWorld();
  const request = { ...REQUEST, folder: inFolder('') };
  const saved = await backUpBeforeDowngrade(request, context);
  expect(await readBackup(saved ?? '')).toMatchObject({ cluster: 'zk', znodes: 12 });
  for (const id of [1, 2]) await engine.stopContainer(`zkd-zk-${id}`, { timeoutMs: 1 });
  expect(await failureOf(backUpBeforeDowngrade(request, context))).toMatchObject({
    code: 'refused',
    details: { override: '--accept-data-loss' },
  });
  expect(await backUpBeforeDowngrade({ ...request, acceptDataLoss: true }, context)).toBeUndefined();
});
