/** Records whose members differ from the servers' own list. */
import { beforeEach, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { createWorld, type World } from '../../../support/worlds/ensemble-world.js';
import { useQuickTime } from '../../../support/run/quick-time.js';

useFakeHostPorts();
useQuickTime();

const TIMEOUT = { timeoutMs: 20_000, yes: true };
let world: World;

beforeEach(async () => {
  world = createWorld();
  await world.up({ ...TIMEOUT, explicitSettings: { size: 5 } });
  await world.up({ ...TIMEOUT, explicitSettings: { size: 3 } });
});

async function expectThreeMembers(): Promise<void> {
  const conf = await world.zooKeeper.probe({ host: '127.0.0.1', port: 2181 }, 'conf', { timeoutMs: 100 });
  expect([...conf.matchAll(/^server\.(\d+)=/gm)].map(([, id]) => id)).toEqual(['1', '2', '3']);
  const containers = (await world.inventory()).filter((line) => line.startsWith('container'));
  expect(containers).toEqual([1, 2, 3].map((id) => `container zkd-zk-${id} running`));
  expect(await world.up(TIMEOUT)).toMatchObject({ changed: false, cluster: { size: 3 } });
}

it('members that have left do not come back when all unused volumes are removed', async () => {
  for (const line of await world.inventory()) {
    const name = /^volume (.*(?:-[45]-.*|settings-\d+))$/.exec(line)?.[1];
    if (name) await world.engine.removeVolume(name);
  }
  const { cluster } = await world.up({ ...TIMEOUT, yes: false });
  expect(cluster).toMatchObject({ size: 3, members: { length: 3 } });
  await expectThreeMembers();
});

it.each([undefined, 3])('up with size %s removes servers that are listed but do not exist', async (size) => {
  const line = 'server.9=zkd-zk-9:2888:3888:participant;zkd-zk-9:2189';
  await world.engine.exec('zkd-zk-1', { command: ['zkCli.sh'], stdin: `reconfig -add ${line}\n` });
  await world.up({ ...TIMEOUT, yes: false, explicitSettings: size === undefined ? {} : { size } });
  await expectThreeMembers();
});
