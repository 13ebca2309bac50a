import { describe, expect, it, vi } from 'vitest';
import { checkStatus, watchStatus, type StatusCheck, type StatusUpdate } from '../../../../src/cluster/index.js';
import type { WatchOptions } from '../../../../src/cluster/health/status/watch-status.js';
import type { Engine } from '../../../../src/engine/index.js';
import { ZkdError } from '../../../../src/errors.js';
import type { Clock } from '../../../../src/runtime/async/retry-until.js';
import type { ServerProbe } from '../../../../src/zookeeper/index.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { interceptEngine } from '../../../fakes/intercepted-engine.js';
import { createWorld, type World } from '../../../support/worlds/ensemble-world.js';
import { failureOf } from '../../../support/failure-of.js';

useFakeHostPorts();

const never = new AbortController().signal;
const unreachable = (): ZkdError =>
  new ZkdError('engine-unavailable', 'nothing is listening', { details: { reason: 'unreachable' } });

async function upWorld(): Promise<World> {
  const world = createWorld();
  await world.up();
  return world;
}

/** Returns a clock whose pauses each run the next step. The pause after the last step calls `end`. */
function scripted(steps: readonly (() => unknown)[], end: () => void): Clock & { readonly pausesMs: number[] } {
  const pausesMs: number[] = [];
  return {
    pausesMs,
    now: () => 0,
    async sleep(ms, signal) {
      const step = steps[pausesMs.length];
      pausesMs.push(ms);
      if (step) await step();
      else end();
      signal?.throwIfAborted();
    },
  };
}

interface Watched {
  readonly engine: Engine;
  readonly zooKeeper: World['zooKeeper'];
}

/** Runs a watch through these steps. Returns a summary of each update, and the error that ended the watch. */
async function watched(
  world: Watched,
  steps: readonly (() => unknown)[],
  options: Partial<WatchOptions & { probe: ServerProbe }> = {},
) {
  const until = new AbortController();
  const clock = scripted(steps, () => until.abort());
  const seen: string[] = [];
  const summarize = (update: StatusUpdate): string => {
    if (update.kind !== 'status') return update.kind;
    return `${update.isNew ? 'new' : 'same'} ${update.status.healthy ? 'healthy' : update.status.causes.map(({ member }) => member).join()}`;
  };
  let failure: unknown;
  try {
    const all = {
      probe: world.zooKeeper.probe,
      intervalMs: 2000,
      signal: never,
      until: until.signal,
      clock,
      ...options,
    };
    const check = (after?: StatusCheck['view'], isRepeated?: boolean) =>
      checkStatus(world.engine, 'zk', all.probe, { after, isRepeated });
    for await (const update of watchStatus(check, all)) seen.push(summarize(update));
  } catch (error) {
    failure = error;
  }
  return { seen, failure, pausesMs: clock.pausesMs };
}

describe('a watched status', () => {
  it('creates no container once only the volumes are left, because "down" may be removing them', async () => {
    const world = await upWorld();
    const createContainer = vi.spyOn(world.engine, 'createContainer');
    const removeMembers = () =>
      Promise.all([1, 2, 3].map((id) => world.engine.removeContainer(`zkd-zk-${id}`, { force: true })));
    const { seen } = await watched(world, [removeMembers]);
    expect(seen).toEqual(['new healthy', 'new 1,2,3']);
    expect(createContainer).not.toHaveBeenCalled();
  });

  it('is new at the start and after a change, and pauses for the interval', async () => {
    const world = await upWorld();
    const { seen, failure, pausesMs } = await watched(world, [
      () => undefined,
      () => world.engine.killContainer('zkd-zk-1', 'KILL'),
      () => undefined,
      () => world.engine.startContainer('zkd-zk-1'),
    ]);
    expect(seen).toEqual(['new healthy', 'same healthy', 'new 1', 'same 1', 'new healthy']);
    expect(failure).toBeUndefined();
    expect(pausesMs).toEqual([2000, 2000, 2000, 2000, 2000]);
  });

  it('is not new if only counters change', async () => {
    const world = await upWorld();
    world.zooKeeper.commit('zk', 5);
    const { seen } = await watched(world, [
      () => world.zooKeeper.commit('zk', 5),
      () => world.zooKeeper.setMisbehaviour('zkd-zk-1', { lag: 1 }),
    ]);
    expect(seen).toEqual(['new healthy', 'same healthy', 'same healthy']);
  });

  it('is new if a cause changes', async () => {
    const world = await upWorld();
    await world.engine.pauseContainer('zkd-zk-1');
    const { seen } = await watched(world, [() => world.stop({ members: [1] })]);
    expect(seen).toEqual(['new 1', 'new 1']);
  });

  it('continues while the ensemble is down with its data kept, and rejects with not-found once it is removed', async () => {
    const world = await upWorld();
    const { seen, failure } = await watched(world, [
      () => world.down(),
      () => world.up(),
      () => world.down({ volumes: true }),
    ]);
    expect(seen).toEqual(['new healthy', 'new 1,2,3', 'new healthy']);
    expect(failure).toMatchObject({ code: 'not-found', details: { cluster: 'zk' } });
  });

  it('reports an engine outage and its end once, and does not report an unchanged status as new', async () => {
    const world = await upWorld();
    const fail = () => world.engine.failNext('listContainers', unreachable());
    const { seen, failure } = await watched(world, [fail, fail, () => undefined]);
    expect(seen).toEqual(['new healthy', 'lost', 'back', 'same healthy']);
    expect(failure).toBeUndefined();
  });

  it('continues after errors of an engine that is shutting down', async () => {
    const world = await upWorld();
    const refuse = () =>
      world.engine.failNext(
        'listContainers',
        new ZkdError('failure', 'shutting down', { details: { reason: 'other' } }),
      );
    expect((await watched(world, [refuse, () => undefined])).seen).toEqual([
      'new healthy',
      'lost',
      'back',
      'same healthy',
    ]);
  });

  it('treats a hanging engine as unavailable, and continues when it responds', async () => {
    const world = await upWorld();
    let isHanging = false;
    const engine = interceptEngine(world.engine, () => (isHanging ? new Promise(() => undefined) : undefined));
    const steps = [() => (isHanging = true), () => undefined, () => (isHanging = false)];
    const { seen, failure } = await watched({ ...world, engine }, steps, { checkTimeoutMs: 30 });
    expect(seen).toEqual(['new healthy', 'lost', 'back', 'same healthy']);
    expect(failure).toBeUndefined();
  });

  it('rejects if the engine is unavailable at the first check, or if labels are unreadable', async () => {
    const world = await upWorld();
    world.engine.failNext('listContainers', unreachable());
    expect((await watched(world, [])).failure).toMatchObject({ code: 'engine-unavailable' });
    const refuse = () => world.engine.failNext('listContainers', new ZkdError('refused', 'another layout'));
    expect((await watched(world, [refuse])).failure).toMatchObject({ code: 'refused' });
  });

  it('rejects with the reason of its signal, both during and between checks', async () => {
    const world = await upWorld();
    const stop = new AbortController();
    const interrupt = () => stop.abort(new ZkdError('interrupted', 'Interrupted by SIGINT'));
    expect(await watched(world, [interrupt], { signal: stop.signal })).toMatchObject({
      seen: ['new healthy'],
      failure: { code: 'interrupted' },
    });
    const slow = new AbortController();
    const looking = failureOf(
      (async () => {
        const serverProbe = world.zooKeeper.probeWith(
          () => new Promise(() => slow.abort(new ZkdError('terminated', 'Ended by SIGTERM'))),
        );
        const updates = watchStatus((after) => checkStatus(world.engine, 'zk', serverProbe, { after }), {
          intervalMs: 1,
          signal: slow.signal,
          until: never,
        });
        for (;;) if ((await updates.next()).done) return;
      })(),
    );
    expect(await looking).toMatchObject({ code: 'terminated' });
  });
});
