/** Every command rejects the resources of another zkd version (an unknown `zkd.schema`), and changes nothing. */
import { describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { loadCommands } from '../../../support/commands.js';
import { SAMPLE_BACKUP } from '../../../support/worlds/backup-world.js';
import { createWorld, TEST_IMAGE, type World } from '../../../support/worlds/ensemble-world.js';
import { runJson } from '../../../support/run-command.js';

useFakeHostPorts();

const WITHOUT_ENSEMBLE = ['cluster:ls', 'cluster:backup:inspect', 'cluster:unpack', 'cluster:helper-pod'];
/** All commands of the topic, so that new ones are covered automatically. */
const ids = [...(await loadCommands()).keys()].filter(
  (id) => id.startsWith('cluster:') && !WITHOUT_ENSEMBLE.includes(id),
);

/** The arguments that a command needs in addition to the name. */
const REST: Readonly<Record<string, readonly string[]>> = {
  'cluster:down': ['--volumes', '--force'],
  'cluster:rm': ['--volumes', '--force'],
  'cluster:wait': ['--for', 'ready'],
  'cluster:exec': ['--member', '1', '--', 'true'],
  'cluster:backup': ['--cluster', 'zk'],
};
/** The arguments that replace or precede the name. */
const FIRST: Readonly<Record<string, readonly string[]>> = {
  'cluster:user:add': ['alice', '--out', '/dev/null', '--cluster', 'zk'],
  'cluster:fault': ['kill', '1', '--cluster', 'zk'],
  'cluster:query': ['srvr', 'zk'],
  'cluster:user:ls': ['--cluster', 'zk'],
  'cluster:user:rm': ['alice', '--cluster', 'zk'],
  'cluster:backup': ['/dev/null'],
  'cluster:restore': [SAMPLE_BACKUP, 'zk'],
};

const LATER = {
  'zkd.schema': '3',
  'zkd.cluster': 'zk',
  'zkd.ensemble': '0123456789abcdef',
  'zkd.member': '1',
  'zkd.role': 'participant',
};

describe.each<[string, (world: World) => Promise<unknown>]>([
  [
    'a running container and its volume',
    async ({ engine }) => {
      await engine.createVolume('zkd-zk-1-data', LATER);
      const mounts = [{ volume: 'zkd-zk-1-data', target: '/data' }];
      await engine.startContainer(
        await engine.createContainer({ name: 'zkd-zk-1', image: TEST_IMAGE, labels: LATER, mounts }),
      );
    },
  ],
  ['a volume that was kept', ({ engine }) => engine.createVolume('zkd-zk-1-data', LATER)],
  ['a network', ({ engine }) => engine.createNetwork({ name: 'zkd-zk', labels: LATER })],
  [
    'a container that has never started',
    ({ engine }) => engine.createContainer({ name: 'zkd-zk-1', image: TEST_IMAGE, labels: LATER }),
  ],
])('%s of another version', (_, make) => {
  it.each(ids)('%s exits with 12 and changes nothing', async (id) => {
    const world = createWorld();
    await make(world);
    const before = await world.inventory();
    const { exitCode, document } = await runJson(id, [...(FIRST[id] ?? ['zk']), ...(REST[id] ?? [])], world);
    expect(exitCode).toBe(12);
    expect(document).toMatchObject({ error: { code: 'refused', details: { schema: '3', known: '9' } } });
    expect(await world.inventory()).toEqual(before);
  });
});
