/** The filter of an agent decides which containers it registers, and the other commands follow it. */
import { beforeEach, describe, expect, it } from 'vitest';
import { agentLeasePath, runAgent, type Registration } from '../../../src/services/registry/index.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { openFakeSession } from '../../fakes/fake-session.js';
import { createBystanderWorld, type BystanderWorld } from '../../support/worlds/bystander-world.js';
import { RULES, startAgent } from '../../support/worlds/registry-agent.js';

useFakeHostPorts();

const LABELS = { 'zkd.service': 'web', 'zkd.port': '80' };
const FILTER = '--filter network=zkd-blue';
const SYNC = 'config:sync shop --service web --path /app.env';

let world: BystanderWorld;
let leasePath: string;
beforeEach(async () => {
  world = await createBystanderWorld();
  leasePath = agentLeasePath((await world.engine.identify()).id, '/docker');
  await world.start({ name: 'shop-labelled', image: 'web:1', network: 'shop_default', labels: LABELS });
});

const run = (line: string) => world.run(`${line} --cluster blue`);
const succeed = (line: string) => world.succeed(`${line} --cluster blue`);
const json = async (line: string) => JSON.parse((await run(`${line} --json`)).stdout) as Record<string, unknown>;
const once = (flags = '') => succeed(`containers:agent --explicit --once ${flags}`);
const hasFile = (name: string): boolean => world.engine.container(name).files.get('/app.env') !== undefined;

async function listRegistered() {
  const { containers } = await json('containers:ls');
  return (containers as Registration[]).map(({ container }) => container?.name).sort();
}

async function lead(filter: string[], expected: string[]): Promise<void> {
  startAgent({ engine: world.engine, znodes: world.znodes.blue }, { cluster: 'blue', filter });
  await expect.poll(listRegistered).toEqual(expected);
}

describe('an agent with a filter', () => {
  it('removes the records that do not match, and says nothing about those containers', async () => {
    await once();
    expect(await listRegistered()).toContain('shop-labelled');
    expect((await once(FILTER)).stderr).not.toContain('Warning');
    expect(await listRegistered()).toEqual(['blue-labelled', 'blue-web']);
    await succeed('containers:diff --explicit');
  });

  it('does not take a container of another owner', async () => {
    await once('--filter name=-web$');
    expect(await listRegistered()).toEqual(['blue-web']);
  });

  it('says that it changes or clears the stored filter, but not in a repetition', async () => {
    await once(FILTER);
    expect(JSON.parse(world.znodes.blue.text(leasePath) ?? '')).toEqual({
      version: 2,
      cluster: 'blue',
      filter: ['network=zkd-blue'],
      isExplicit: true,
      customFlags: [],
    });
    expect((await once(FILTER)).stderr).not.toContain('last agent');
    expect((await once('--dry-run')).stderr).toContain('clears it');
    expect((await once('--filter name=blue')).stderr).toMatch(/network=zkd-blue.*replaces it with --filter name=blue/);
    expect((await once()).stderr).toContain('clears it');
  });

  it('is a conflict for --detach if the detached agent has another one', async () => {
    expect(await run(`containers:agent --explicit --detach ${FILTER}`)).toMatchObject({ exitCode: 4 });
    await succeed('containers:agent --stop');
    await succeed(`containers:agent --detach ${FILTER} --filter name=blue`);
    expect(await json(`containers:agent --detach --filter name=blue ${FILTER}`)).toMatchObject({ changed: false });
  });

  it('warns as a standby, and fails if somebody awaits its start', async () => {
    await lead(['name=blue-web'], ['blue-web']);
    const stop = new AbortController();
    const messages: string[] = [];
    const context = {
      engine: world.engine,
      open: () => openFakeSession(world.znodes.blue),
      signal: stop.signal,
      log: ({ message }: { message: string }) => void messages.push(message),
    };
    const standby = runAgent(RULES, context);
    await expect.poll(() => messages.join()).toMatch(/has --filter name=blue-web.*no filter.*not in effect/);
    await expect(runAgent(RULES, { ...context, onReady: () => undefined })).rejects.toMatchObject({ code: 'conflict' });
    stop.abort();
    await standby;
  });
});

describe('the stored filter', () => {
  beforeEach(async () => {
    await once(FILTER);
  });

  it('is named as the cause of a missing record while no agent runs', async () => {
    await succeed('containers:agent --stop');
    const { stderr } = await run('containers:inspect shop-labelled');
    expect(stderr).toContain('The last agent has stored that filter');
  });

  it('keeps a file from an excluded container until that has a record', async () => {
    const { skipped } = await json(SYNC);
    expect(skipped).toContainEqual({ container: 'shop-labelled', cause: expect.stringContaining(FILTER) as string });
    expect([hasFile('blue-web'), hasFile('shop-labelled')]).toEqual([true, false]);
    await succeed('config:status');
    await succeed('containers:register shop-labelled --service web --port 80 --persistent');
    await succeed(SYNC);
    expect(hasFile('shop-labelled')).toBe(true);
    await succeed('containers:deregister shop-labelled');
    expect((await succeed('config:status')).stdout).not.toContain('shop-labelled');
  });

  it('gives way to the lease of a running agent without a filter', async () => {
    const session = await openFakeSession(world.znodes.blue);
    const lease = JSON.stringify({ host: 'a', pid: 1, advertise: 'network', isExplicit: true });
    await session.create(`${leasePath}/turn-`, Buffer.from(lease), { mode: 'ephemeral-sequential' });
    await succeed(SYNC);
    expect(hasFile('shop-labelled')).toBe(true);
  });

  it('explains a missing record, and hides the state of an excluded container', async () => {
    expect((await run('containers:inspect shop-labelled')).stderr).toContain(`the agent's filter (${FILTER})`);
    world.engine.setHealth('shop-labelled', 'unhealthy');
    expect(await json('containers:ls')).not.toHaveProperty('unregistered');
  });

  it.each([
    'containers:ls api',
    'containers:resolve api',
    'containers:resolve api --wait --timeout 100ms',
    'containers:run --service api --port 80 --wait --timeout 100ms web:1',
    'containers:rollout api --image web:2 --order stop-first --timeout 100ms',
  ])('is repeated in each agent command that "%s" suggests', async (line) => {
    await once(FILTER);
    // The rules of 0.12.0 have no flags, so zkd cannot repeat them by itself.
    const { cluster, filter } = JSON.parse(world.znodes.blue.text(leasePath) ?? '') as Record<string, unknown>;
    world.znodes.blue.put(leasePath, { data: JSON.stringify({ cluster, filter }) });
    await succeed('containers:run --service api --port 80 web:1');
    const commands = (await run(line)).stderr.match(/zkd containers agent .*/g);
    expect(new Set(commands)).toEqual(new Set([`zkd containers agent --explicit --detach ${FILTER} --cluster blue`]));
  });
});

describe('a container that the running agent excludes', () => {
  const RUN = 'containers:run --service api --port 80 web:1';
  beforeEach(() => lead(['name=^blue-web$'], ['blue-web']));

  it('is reported by containers run, and ends its wait at once', async () => {
    expect((await succeed(RUN)).stderr).toContain('The agent does not register api-1');
    const { exitCode, stderr } = await run(`${RUN} --wait --timeout 1h`);
    expect([exitCode, stderr]).toEqual([7, expect.stringContaining("api-1: it does not match the agent's filter")]);
  });

  it.each(['start-first', 'stop-first'])('does not replace a working one in the order %s', async (order) => {
    const before = await world.engine.findContainer('blue-web');
    expect(await run(`containers:rollout web --image web:2 --order ${order} --timeout 1h`)).toMatchObject({
      exitCode: 7,
    });
    expect(await world.engine.findContainer('blue-web')).toEqual(before);
  });
});
