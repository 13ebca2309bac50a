/** Tests the agent on a real engine and ensemble: what it registers, and which outages it survives. */
// @module-tag gcc
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, describe, expect, it } from 'vitest';
import type { Drift } from '../../../src/services/registry/agent/drift.js';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { openSession, parseConnectString, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { itInSoak } from '../../support/run/long-forms.js';
import { openTcpListener, forwardToEngine } from '../../support/machines/engine-proxy.js';
import { registryScenario, type RegistryScenario } from '../../support/scenarios/registry.js';
import { docker, run, succeed, useEnsembles, type Cluster } from '../../support/scenario.js';
import { zkd, type ZkdOptions } from '../../support/zkd.js';

const ensembles = useEnsembles();
let cluster: Cluster;
let session: ZooKeeperSession;
let only: ZkdOptions;
beforeAll(async () => {
  ({ cluster } = await ensembles.share());
  session = await openSession({ servers: parseConnectString(cluster.connect).servers });
  ensembles.defer(() => session.close());
  only = { env: { ZKD_CONNECT: cluster.connect } };
});
const scenario = (topic: string): RegistryScenario =>
  registryScenario({ ensembles, cluster, session: () => session, topic });
const label = (service: string): string[] => ['--label', `zkd.service=${service}`];

describe('an agent', () => {
  it('registers a container for as long as it is running and healthy', async () => {
    const { root, serve, agent, list, waitForRegistered } = scenario('health');
    const name = await serve('a', ...label('web'), '--health-start-period', '1s', '--env', 'GRACE_MS=60000');
    const runningAgent = await agent();
    await waitForRegistered(name);
    await docker('exec', name, 'server', 'unwell');
    await waitForRegistered();
    for (const command of [['ls', 'web'], ['inspect', name], ['resolve', 'web'], ['diff']]) {
      const { document } = await run(['containers', ...command, '--root', root], only);
      expect(JSON.stringify(document)).toContain(`{"container":"${name}","service":"web","cause":"it is unhealthy"}`);
    }
    await docker('exec', name, 'server', 'well');
    await waitForRegistered(name);
    await docker('pause', name);
    await waitForRegistered();
    await docker('unpause', name);
    await waitForRegistered(name);
    await docker('network', 'disconnect', `zkd-${cluster.name}`, name);
    await waitForRegistered();
    await docker('network', 'connect', `zkd-${cluster.name}`, name);
    await waitForRegistered(name);
    // The record is removed as soon as the container gets its stop signal, before it exits. Other signals have no
    // effect.
    await docker('kill', '--signal', 'WINCH', name);
    const stopping = docker('stop', '--time', '60', name);
    await waitForRegistered();
    expect(await docker('inspect', '--format', '{{.State.Status}}', name)).toBe('running');
    await docker('kill', '--signal', 'USR1', name);
    await stopping;
    await docker('start', name);
    await waitForRegistered(name);
    await docker('rename', name, `${name}-new`);
    await waitForRegistered(`${name}-new`);
    expect(await list()).toMatchObject([
      { service: 'web', port: 80, stale: false, container: { health: 'healthy', image: expect.any(String) as string } },
    ]);
    runningAgent.signal('SIGTERM');
    expect((await runningAgent.end()).exitCode).toBe(143);
    expect(await list()).toEqual([]);
  });

  it('registers each container according to its labels and networks', async () => {
    const { root, serve, agent, list, waitForRegistered } = scenario('shapes');
    const two = await serve(
      'two',
      '--env',
      'SERVICE_NAME=both',
      '--env',
      'PORTS=80,81',
      '--expose',
      '81',
      '--label',
      'SERVICE_81_NAME=admin',
    );
    const one = await serve('one', '--env', 'SERVICE_NAME=same');
    const other = await serve('other', '--env', 'SERVICE_NAME=same');
    await docker('network', 'connect', 'bridge', other);
    const host = await serve(
      'host',
      ...label('host'),
      '--network',
      'host',
      '--env',
      'PORT=28471',
      '--label',
      'zkd.port=28471',
    );
    await serve('none', ...label('none'), '--network', 'none');
    await serve('ignored', '--env', 'SERVICE_NAME=ignored', '--label', 'SERVICE_IGNORE=1');
    const odd = await serve(
      'odd',
      '--label',
      'zkd.service=we/b é%',
      '--label',
      'zkd.tags=a,b\\,c',
      '--label',
      'zkd.weight=3',
      '--label',
      'zkd.metadata.zone=x',
    );
    const runningAgent = await agent('--host-address', '127.0.0.1');
    await waitForRegistered(two, two, one, other, host, odd);
    const registrations = await list();
    const of = (service: string) => registrations.filter((registration) => registration.service === service);
    expect(of('both-80')).toMatchObject([{ port: 80, container: { name: two } }]);
    expect(of('admin')).toMatchObject([{ port: 81, container: { name: two } }]);
    expect(
      of('same')
        .map(({ container }) => container?.name)
        .sort(),
    ).toEqual([one, other].sort());
    expect(of('host')).toMatchObject([{ address: '127.0.0.1', port: 28471 }]);
    expect(of('we/b é%')).toMatchObject([{ tags: ['a', 'b,c'], weight: 3, metadata: { zone: 'x' } }]);
    expect((await zkd(['containers', 'resolve', 'we/b é%', '--root', root], only)).stdout).toMatch(/^[\d.]+:80$/);
    // The engine may have containers of other tests, which can have problems too.
    const isOurs = ({ container }: { readonly container?: string | null }): boolean =>
      container?.startsWith(cluster.name) === true;
    const problems = (): string[] =>
      runningAgent.lines.filter((line) => line.event === 'problem' && isOurs(line)).map(({ message }) => message);
    await expect
      .poll(problems)
      .toEqual([expect.stringMatching(/-none: .*has no network address of its own/) as string]);
    const { document } = await run(
      ['containers', 'diff', '--explicit', '--root', root, '--host-address', '127.0.0.1'],
      only,
    );
    expect((document as { readonly drift: readonly Drift[] }).drift.filter(isOurs)).toMatchObject([
      { kind: 'unregistered', service: 'none' },
    ]);
    runningAgent.signal('SIGTERM');
    await runningAgent.end();
  });

  it('leaves invalid nodes and the records of other programs alone', async () => {
    const { root, serve, agent, list } = scenario('junk');
    const name = await serve('a', ...label('junk'));
    for (const path of [root, `${root}/junk`, `${root}/junk/binary`, `${root}/empty`])
      await session.create(path, Buffer.from([0, 255, 1]));
    await session.create(
      `${root}/junk/fields`,
      Buffer.from('{"address":7,"port":"x","serviceType":"DYNAMIC","zkd":[1]}'),
    );
    const runningAgent = await agent('--resync', '1s');
    await runningAgent.waitForEvent('registered');
    // The recreated record shows that a resync has run.
    const own = (await list()).find(({ container }) => container);
    await session.delete(`${root}/junk/${own?.id ?? ''}`);
    const isBack = async () => (await list()).some(({ container }) => container) || undefined;
    expect(await retryUntil(isBack, { timeoutMs: 60_000, intervalMs: 100 })).toBe(true);
    const seen = await list();
    expect(seen.filter(({ container }) => container)).toMatchObject([{ container: { name }, usable: true }]);
    expect(seen.filter(({ container }) => !container).map(({ id, usable, problem }) => [id, usable, problem])).toEqual([
      ['binary', false, 'is not JSON'],
      ['fields', false, 'has the invalid address 7 and the invalid port "x"'],
    ]);
    expect((await zkd(['containers', 'resolve', 'junk', '--root', root, '--all'], only)).stdout).toMatch(/^[\d.]+:80$/);
    runningAgent.signal('SIGTERM');
    await runningAgent.end();
  });
});

itInSoak('an agent survives the expiry of its session', async () => {
  const { serve, agent, list, waitForRegistered } = scenario('expiry');
  const name = await serve('a', ...label('web'));
  const runningAgent = await agent('--session-timeout', '4s');
  await waitForRegistered(name);
  const [before] = await list();
  runningAgent.signal('SIGSTOP');
  await waitForRegistered();
  const next = await serve('b', ...label('web'));
  await docker('kill', name);
  runningAgent.signal('SIGCONT');
  await waitForRegistered(next);
  expect((await list())[0]?.session).not.toBe(before?.session);
  expect(runningAgent.lines.map(({ event }) => event)).toContain('session');
  runningAgent.signal('SIGTERM');
  await runningAgent.end();
});

itInSoak('an agent survives an ensemble that is stopped while containers come and go', async () => {
  const { serve, agent, waitForRegistered } = scenario('outage');
  const kept = await serve('a', ...label('web'));
  const removed = await serve('b', ...label('web'));
  const runningAgent = await agent('--session-timeout', '4s');
  await waitForRegistered(kept, removed);
  const member = cluster.members[0]?.container ?? '';
  // The record has to be removed just when ZooKeeper becomes unavailable.
  await Promise.all([docker('stop', member), docker('rm', '--force', '--volumes', removed)]);
  const added = await serve('c', ...label('web'));
  // Wait for longer than the session timeout.
  await sleep(5000);
  expect(runningAgent.lines.filter(({ event }) => event === 'connection')).toHaveLength(1);
  await docker('start', member);
  await succeed(['cluster', 'wait', cluster.name]);
  await waitForRegistered(kept, added);
  runningAgent.signal('SIGTERM');
  await runningAgent.end();
});

// The short form is in test/unit/services/registry/agent.test.ts.
itInSoak('an agent survives a temporary outage of the engine', async () => {
  const { serve, agent, list, waitForRegistered } = scenario('engine');
  let isUnavailable = false;
  const door = await openTcpListener((socket) => (isUnavailable ? socket.destroy() : forwardToEngine(socket)));
  ensembles.defer(async () => door.close());
  const kept = await serve('a', ...label('web'));
  const removed = await serve('b', ...label('web'));
  const runningAgent = await agent('--docker-host', `tcp://127.0.0.1:${door.port}`);
  await waitForRegistered(kept, removed);
  isUnavailable = true;
  for (const socket of door.sockets) socket.destroy();
  await runningAgent.waitForEvent('engine');
  await docker('rm', '--force', '--volumes', removed);
  const added = await serve('c', ...label('web'));
  await sleep(1500);
  expect((await list()).map(({ container }) => container?.name)).toContain(kept);
  isUnavailable = false;
  await waitForRegistered(kept, added);
  // The recovery is logged after the full listing, but the records may be correct before that.
  const engineLogLevels = (): string[] =>
    runningAgent.lines.filter(({ event }) => event === 'engine').map(({ level }) => level);
  await expect.poll(engineLogLevels).toEqual(['warning', 'info']);
  runningAgent.signal('SIGTERM');
  await runningAgent.end();
});

itInSoak(
  'an agent survives its own replacement: the next agent takes over kept records without a gap or a duplicate',
  async () => {
    const { serve, agent, waitForRegistered } = scenario('lead');
    const name = await serve('a', ...label('web'));
    const first = await agent('--on-exit', 'keep', '--session-timeout', '8s');
    await waitForRegistered(name);
    first.signal('SIGTERM');
    expect((await first.end()).exitCode).toBe(143);
    const sessionExpiry = sleep(9000);
    await waitForRegistered(name);
    const second = await agent('--session-timeout', '4s');
    await second.waitForEvent('registered');
    expect(second.lines.map(({ event }) => event)).not.toContain('standing-by');
    const third = await agent('--session-timeout', '4s');
    await third.waitForEvent('standing-by');
    second.signal('SIGKILL');
    await third.waitForEvent('leading');
    await third.waitForEvent('registered');
    await waitForRegistered(name);
    // The first agent's session has expired by now, which must not remove the record.
    await sessionExpiry;
    await waitForRegistered(name);
    third.signal('SIGTERM');
    await third.end();
  },
);
