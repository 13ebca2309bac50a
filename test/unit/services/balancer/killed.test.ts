/** Kills `lb up` at each of its calls to the engine, and checks that the next run finishes the work. */
import { expect, it } from 'vitest';
import { parsePublication, readInstances } from '../../../../src/services/balancer/index.js';
import { bringUpBalancer } from '../../../../src/services/balancer/up.js';
import type { UpContext, UpRequest } from '../../../../src/services/balancer/up-request.js';
import { openFakeSession } from '../../../fakes/fake-session.js';
import { interceptEngine, type Interceptor } from '../../../fakes/intercepted-engine.js';
import { createBalancerWorld, HAPROXY_IMAGE, type BalancerWorld } from '../../../support/worlds/balancer-world.js';

/** Runs `lb up` for the service `web`, published at `publish`. `interceptor` sees each call to the engine. */
async function bringUp(
  world: BalancerWorld,
  publish: string,
  interceptor: Interceptor = () => undefined,
): Promise<void> {
  const session = await openFakeSession(world.znodes);
  const request: UpRequest = {
    service: 'web',
    name: 'zkd-lb-web',
    registry: { id: 'registry', cluster: null, connect: 'fake:2181', root: '/docker' },
    explicit: { publish: parsePublication(publish), network: 'app', image: HAPROXY_IMAGE },
    network: undefined,
    pull: 'missing',
    timeoutMs: 5000,
    windowMs: 10_000,
  };
  const context: UpContext = {
    engine: interceptEngine(world.engine, interceptor),
    instances: () => readInstances(session, '/docker', 'web'),
    signal: new AbortController().signal,
    observer: { start() {}, end() {}, update() {}, warn() {} },
  };
  await bringUpBalancer(request, context);
}

/**
 * Runs an `lb up` that hangs at the call with this index, as if it were killed there. Returns whether it got that far.
 */
async function killAt(point: number, world: BalancerWorld, publish: string): Promise<boolean> {
  let arrive = (): void => undefined;
  const arrived = new Promise<true>((resolve) => (arrive = () => resolve(true)));
  const done = bringUp(world, publish, ({ index }) => {
    if (index < point) return undefined;
    arrive();
    return new Promise<never>(() => undefined);
  });
  return Promise.race([arrived, done.then(() => false)]);
}

it.each([
  ['is created', undefined],
  ['is replaced for another port', '127.0.0.1:8081'],
  // The old container has to stop before the new one can start.
  ['is replaced for another address with the same port', '0.0.0.0:8080'],
])('a balancer that %s is completed by the next run, wherever the first was killed', async (_, before) => {
  const publish = '127.0.0.1:8080';
  let point = 1;
  for (; ; point += 1) {
    const world = await createBalancerWorld();
    await world.serve('web', 'web-1');
    if (before !== undefined) await bringUp(world, before);
    if (!(await killAt(point, world, publish))) break;
    await bringUp(world, publish);
    const where = `killed before call ${point}`;
    const balancers = await world.engine.listContainers({ 'zkd.role': 'balancer' });
    expect(
      balancers.map(({ name, state }) => `${name} ${state}`),
      where,
    ).toEqual(['zkd-lb-web running']);
    expect(world.container().spec.ports, where).toEqual([
      { containerPort: 8080, hostAddress: '127.0.0.1', hostPort: 8080 },
    ]);
    expect(world.servers(), where).toHaveLength(1);
  }
  // A lower number would mean that the test did not exercise the steps.
  expect(point).toBeGreaterThan(8);
});
