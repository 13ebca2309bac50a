/** `config sync --service` for replicas behind a balancer, when it meets restores, crashes and a missing agent. */
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, describe, expect, it } from 'vitest';
import { createBackupEntry, readWithBackup } from '../../../src/services/configuration/delivery/backup.js';
import { versionOf } from '../../../src/services/configuration/delivery/delivery-source.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import type { CommandResult } from '../../support/scenarios/drill-recovery.js';
import { suggestionsOf, warningsOf } from '../../support/scenarios/drill-rounds.js';
import type { RunningAgent, ServiceEnvironment } from '../../support/scenarios/service-drill.js';
import type { Traffic } from '../../support/scenarios/service-drill-checks.js';
import { createServiceWorld } from '../../support/worlds/service-world.js';

useFakeHostPorts();
useQuickTime();

const SYNC = 'config sync shop --service shop --path /tmp/shop/shop.env';

let world: ServiceEnvironment;
let agent: RunningAgent;
let traffic: Traffic;

const zkd = (line: string, killAfter?: number): Promise<CommandResult> =>
  world.zkd([...line.split(' '), '--cluster', 'zk'], killAfter);

async function succeed(...lines: string[]): Promise<void> {
  for (const line of lines) expect(await zkd(line), line).toMatchObject({ exitCode: 0 });
}

const servedColors = async (): Promise<unknown[]> => (await traffic.sample()).map((body) => body.split(' ').at(-1));

beforeEach(async () => {
  world = createServiceWorld('');
  await succeed('cluster up --size 1', 'cluster backup empty');
  agent = await world.startAgent(['containers', 'agent', '--explicit', '--cluster', 'zk']);
  await succeed('containers run --service shop --port 8000 --replicas 2 --wait shop:1', 'lb up shop');
  await succeed('containers undrain shop-1', 'containers undrain shop-2', 'config set shop/color blue');
  traffic = world.startTraffic();
});

describe('a delivery that restarts replicas behind a balancer', () => {
  it('fails no request, also after a restore', async () => {
    await succeed('cluster restore empty', 'config set shop/color red', `${SYNC} --restart`);
    expect(await servedColors()).toEqual(['red', 'red']);
    expect(await traffic.takeFailures()).toEqual([]);
  });

  it('announces the outage before it restarts the last server', async () => {
    await succeed('containers drain shop-2');
    expect(warningsOf(await zkd(`${SYNC} --restart`, 1))).toEqual([expect.stringContaining('shop-1 is unavailable')]);
  });

  it('takes no replica out of the balancer if no agent would put it back', async () => {
    await agent.stop('SIGTERM');
    const result = await zkd(`${SYNC} --restart --health-timeout 3s`);
    expect(result.exitCode).toBe(12);
    expect(suggestionsOf(result)).toContain('zkd cluster start zk');
    expect(await servedColors()).toEqual(['', '']);
  });
});

it('a delivery finds the replicas in a restored registry that no agent has used yet', async () => {
  await agent.stop('SIGTERM');
  await succeed('cluster restore empty', 'config set shop/color red');
  expect(await zkd(SYNC)).toMatchObject({
    document: { containers: [{ container: 'shop-1' }, { container: 'shop-2' }] },
  });
});

it('a replica that has missed a delivery gets its file from a stopped one, also after a restore', async () => {
  await succeed(`${SYNC} --restart`);
  await world.engine.pauseContainer('shop-1');
  await succeed('config set shop/color red');
  expect(await zkd(`${SYNC} --restart`)).toMatchObject({ exitCode: 9 });
  await world.engine.stopContainer('shop-2');
  await succeed('cluster restore empty', 'containers rollout shop --env VERSION=v1');
  expect(await servedColors()).toEqual(['red', 'red']);
});

it('a rollout does not copy a file that an interrupted delivery has not verified', async () => {
  const path = '/tmp/shop/shop.env';
  await succeed(`${SYNC} --restart`);
  const found = await readWithBackup(world.engine, 'shop-1', path);
  const content = Buffer.from('COLOR=broken\n');
  const unverified = { path, content, mode: 0o644, uid: 0, gid: 0 };
  await world.engine.writeFiles('shop-1', [createBackupEntry(found, versionOf(content)), unverified]);
  await succeed('containers rollout shop --env VERSION=v1');
  expect(await servedColors()).toEqual(['blue', 'blue']);
});

describe('replicas that crash because of a delivered file', () => {
  async function breakReplicas(policy: 'no' | 'unless-stopped'): Promise<void> {
    await succeed('config set shop/color broken', SYNC, 'config set shop/color red');
    for (const name of ['shop-1', 'shop-2']) {
      await world.engine.setRestartPolicy(name, policy);
      await world.engine.restartContainer(name, { timeoutMs: 0 });
    }
  }

  it.each([
    SYNC,
    `${SYNC} --restart`,
    `${SYNC} --signal HUP`,
    'config sync shop --target shop-1:/tmp/shop/shop.env --target shop-2:/tmp/shop/shop.env',
  ])('recover from a crash loop after %s', async (line) => {
    await breakReplicas('unless-stopped');
    const containers = [{ outcome: 'delivered' }, { outcome: 'delivered' }];
    expect(await zkd(line)).toMatchObject({ exitCode: 0, document: { containers } });
    await expect.poll(servedColors, { timeout: 30_000 }).toEqual(['red', 'red']);
    await succeed('config status');
  });

  it('get the file while they are stopped, as a failed rollout suggests', async () => {
    await breakReplicas('no');
    expect(suggestionsOf(await zkd('containers rollout shop'))).toContainEqual(
      expect.stringContaining('--service shop --path /tmp/shop/shop.env'),
    );
    await succeed(`${SYNC} --restart`);
    expect(await world.engine.findContainer('shop-1')).toMatchObject({ state: 'exited' });
    await succeed('containers rollout shop');
    expect(await servedColors()).toEqual(['red', 'red']);
  });
});

describe('a replica that enters a crash loop just before it is notified', () => {
  let result: CommandResult;

  beforeEach(async () => {
    const { engine } = world;
    await succeed(SYNC, 'config set shop/color red');
    await engine.setRestartPolicy('shop-1', 'unless-stopped');
    const attachExec = engine.attachExec.bind(engine);
    engine.attachExec = async (id, options) => {
      engine.attachExec = attachExec;
      await engine.writeFiles('shop-1', [{ path: '/tmp/crash', content: 'always', mode: 0o644, uid: 99, gid: 99 }]);
      await expect
        .poll(() => engine.findContainer('shop-1'), { timeout: 30_000 })
        .toMatchObject({ state: 'restarting' });
      return attachExec(id, options);
    };
    result = await world.zkd([...SYNC.split(' '), '--exec', 'kill -s HUP 1', '--cluster', 'zk'], undefined);
  });

  it('is listed in the result, with a warning', () => {
    const containers = ['shop-1', 'shop-2'].map((container) => ({ container, outcome: 'delivered', error: null }));
    expect(result).toMatchObject({ exitCode: 0, document: { containers } });
    expect(warningsOf(result)).toEqual([expect.stringContaining('shop-1: it was not running')]);
  });

  it('passes the new file on to its replacement', async () => {
    await succeed('containers rollout shop --env VERSION=v1');
    expect(await servedColors()).toEqual(['red', 'red']);
  });
});

describe('a replica that is stopped during a delivery', () => {
  const readFile = async (name: string) => String(await world.engine.readFile(name, '/tmp/shop/shop.env'));

  /** Runs `action` once, while the delivery checks this replica after its restart. */
  async function duringCheckOf(name: string, action: () => Promise<unknown>): Promise<void> {
    const { engine } = world;
    const container = await engine.findContainer(name);
    const restart = engine.restartContainer.bind(engine);
    engine.restartContainer = async (id, options) => {
      await restart(id, options);
      if (id !== container?.id) return;
      engine.restartContainer = restart;
      void sleep(50).then(action);
    };
  }

  beforeEach(() => succeed(`${SYNC} --restart`, 'config set shop/color red'));

  it.each([
    ['before its turn', 'shop-1', 'shop-2'],
    ['in the first turn', 'shop-1', 'shop-1'],
    ['in the last turn', 'shop-2', 'shop-2'],
  ])('%s gets the file with a warning, and stays stopped', async (_, restarted, stopped) => {
    await duringCheckOf(restarted, () => world.engine.stopContainer(stopped));
    const result = await zkd(`${SYNC} --restart`);
    const containers = [{ outcome: 'delivered' }, { outcome: 'delivered' }];
    expect(result).toMatchObject({ exitCode: 0, document: { containers } });
    expect(warningsOf(result)).toContainEqual(expect.stringContaining(`${stopped}: it was not running`));
    expect(await readFile(stopped)).toContain('red');
    expect(await world.engine.findContainer(stopped)).toMatchObject({ state: 'exited' });
  });

  it('gets the file if it is started again after its turn', async () => {
    const { engine } = world;
    await duringCheckOf('shop-1', async () => {
      await engine.stopContainer('shop-1');
      await duringCheckOf('shop-2', () => engine.startContainer('shop-1'));
    });
    await succeed(`${SYNC} --restart`, 'config status');
    expect(await servedColors()).toEqual(['red', 'red']);
  });

  it('is named as skipped if it is also removed', async () => {
    await duringCheckOf('shop-1', () => world.engine.removeContainer('shop-2', { force: true }));
    expect(await zkd(`${SYNC} --restart`)).toMatchObject({
      exitCode: 0,
      document: { containers: [{ container: 'shop-1' }], skipped: [{ container: 'shop-2' }] },
    });
  });

  it('fails the delivery if no replica has verified the file, which a second run delivers', async () => {
    const names = ['shop-1', 'shop-2'];
    await duringCheckOf('shop-1', () => Promise.all(names.map((name) => world.engine.stopContainer(name))));
    expect(await zkd(`${SYNC} --restart`)).toMatchObject({ exitCode: 9 });
    for (const name of names) expect(await readFile(name)).toContain('blue');
    await succeed(`${SYNC} --restart`, 'containers rollout shop');
    expect(await servedColors()).toEqual(['red', 'red']);
  });
});

it('a stopped replica does not get a file that a running one has rejected', async () => {
  await succeed(SYNC, 'config set shop/color broken');
  await world.engine.stopContainer('shop-1');
  expect(await zkd(`${SYNC} --restart`)).toMatchObject({ exitCode: 9 });
  expect(String(await world.engine.readFile('shop-1', '/tmp/shop/shop.env'))).toContain('blue');
});

it('a file is not rejected if the agent exits during the restart', async () => {
  const restart = world.engine.restartContainer.bind(world.engine);
  world.engine.restartContainer = async (id) => {
    await agent.stop('SIGTERM');
    await restart(id);
  };
  expect(await zkd(`${SYNC} --restart --health-timeout 5s`)).toMatchObject({ exitCode: 9 });
  expect((await zkd('config status')).document).toMatchObject({ targets: [{ problem: null }, { problem: null }] });
});

it('a rollout waits for a new container that config sync restarts', async () => {
  const { engine } = world;
  let syncing: Promise<CommandResult> | undefined;
  engine.restartContainer = async (id) => {
    await engine.stopContainer(id);
    await sleep(10_000);
    await engine.startContainer(id);
  };
  const rename = engine.renameContainer.bind(engine);
  engine.renameContainer = async (id, name) => {
    await rename(id, name);
    syncing ??= zkd(`config sync shop --target ${name}:/tmp/shop/shop.env --restart`);
  };
  await succeed('containers rollout shop --env VERSION=v1');
  expect(await syncing).toMatchObject({ exitCode: 0 });
});
