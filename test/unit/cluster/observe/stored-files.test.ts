import { describe, expect, it, vi } from 'vitest';
import { StoredFiles } from '../../../../src/cluster/observe/files/stored-files.js';
import { ZkdError } from '../../../../src/errors.js';
import { MIB } from '../../../../src/runtime/bytes.js';
import { FakeEngine } from '../../../fakes/fake-engine.js';
import { logOf, snapshotOf } from '../../../support/data-files.js';

const PADDING = Buffer.alloc(MIB);
const FILES = {
  '/data/version-2': undefined,
  '/datalog/version-2': undefined,
  '/data/version-2/snapshot.0': snapshotOf(''),
  '/datalog/version-2/log.1': Buffer.concat([logOf(1n, 2), PADDING]),
  '/datalog/version-2/log.3': Buffer.concat([logOf(3n, 2), PADDING, Buffer.of(1)]),
};
const INVENTORY = {
  snapshots: [{ isIntact: true }],
  logs: [
    { ranges: [{ last: 2n }], end: 'reserve' },
    { ranges: [{ last: 4n }], end: 'damaged' },
  ],
};

async function createMember() {
  const engine = new FakeEngine();
  engine.addImage('zookeeper');
  const mounts = ['data', 'datalog'].map((volume) => ({ volume, target: `/${volume}` }));
  const container = await engine.createContainer({ name: 'member', image: 'zookeeper', mounts });
  for (const [path, content] of Object.entries(FILES))
    engine.container(container).files.put({ path, content, mode: 0o644, uid: 0, gid: 0 });
  return { engine, files: new StoredFiles(engine, container, '', 'zk') };
}

describe('the padded logs of a stopped member', () => {
  it('are read in a temporary container, which finds data behind a hole', async () => {
    const { engine, files } = await createMember();
    const streamFiles = vi.spyOn(engine, 'streamFiles');
    expect(await files.inventory()).toMatchObject(INVENTORY);
    // This call only shows that the logs are large.
    expect(streamFiles).toHaveBeenCalledOnce();
    expect(await engine.listContainers({})).toMatchObject([{ name: 'member' }]);
  });

  it('are read through the engine if no container can start', async () => {
    const { engine, files } = await createMember();
    engine.failNext('startContainer', new ZkdError('failure', 'no space left on device'));
    expect(await files.inventory()).toMatchObject(INVENTORY);
  });
});
