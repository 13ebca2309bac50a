/** Replicas and balancers get back onto the network of an ensemble that was removed and created again. */
import { beforeEach, describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import type { CommandResult } from '../../../support/scenarios/drill-recovery.js';
import { warningsOf } from '../../../support/scenarios/drill-rounds.js';
import type { ServiceEnvironment } from '../../../support/scenarios/service-drill.js';
import { createServiceWorld } from '../../../support/worlds/service-world.js';

useFakeHostPorts();
useQuickTime();

const RUN = 'containers run --service shop --port 8000 --replicas 2 --wait shop:1';
const ROLLOUT = 'containers rollout shop';

let world: ServiceEnvironment;

const zkd = (line: string): Promise<CommandResult> => world.zkd([...line.split(' '), '--cluster', 'zk']);

async function succeed(...lines: string[]): Promise<void> {
  for (const line of lines) expect(await zkd(line), line).toMatchObject({ exitCode: 0 });
}

async function recreateEnsemble(state: string): Promise<void> {
  world = createServiceWorld('');
  const startAgent = () => world.startAgent(['containers', 'agent', '--explicit', '--cluster', 'zk']);
  await succeed('cluster up --size 1');
  const agent = await startAgent();
  await succeed(RUN, 'lb up shop --check-path /ready');
  await agent.stop('SIGTERM');
  if (state === 'stopped')
    for (const name of ['shop-1', 'shop-2', 'zkd-lb-shop']) await world.engine.stopContainer(name);
  await succeed('cluster down --volumes --force --yes', 'cluster up --size 1');
  await startAgent();
}

describe.each(['disconnected', 'stopped'])('after a recreation of the ensemble with %s containers', (state) => {
  beforeEach(() => recreateEnsemble(state));

  it.each([RUN, ROLLOUT])('lb up and %s repair the service', async (repair) => {
    expect(await zkd('lb up shop --dry-run')).toMatchObject({ document: { changed: true } });
    const balancer = { checkPath: '/ready' };
    expect(await zkd('lb up shop')).toMatchObject({ exitCode: 0, document: { changed: true, balancer } });
    expect(await zkd(repair)).toMatchObject({ exitCode: 0, document: { changed: true } });
    const { networks } = (await world.engine.findContainer('zkd-lb-shop')) ?? {};
    expect(networks).toMatchObject([{ name: 'zkd-zk' }]);
    const traffic = world.startTraffic();
    await expect.poll(() => traffic.sample(), { timeout: 10_000 }).toHaveLength(2);
    expect(await zkd(repair)).toMatchObject({ document: { changed: false } });
    await succeed('containers diff --explicit');
  });

  it('a rollout names the command that repairs the balancer', async () => {
    expect(warningsOf(await zkd(ROLLOUT))).toContainEqual(expect.stringContaining('zkd lb up shop --name zkd-lb-shop'));
  });
});

describe('while containers run without the removed network', () => {
  beforeEach(() => recreateEnsemble('disconnected'));

  it('lb up drops the addresses of the removed network', async () => {
    expect(await zkd('lb up shop')).toMatchObject({ document: { balancer: { total: 0 } } });
  });

  it('diff reports the replicas', async () => {
    const drift = [{ kind: 'unregistered' }, { kind: 'unregistered' }];
    expect(await zkd('containers diff --explicit')).toMatchObject({ document: { drift } });
  });
});
