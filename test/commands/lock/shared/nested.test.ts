/** Commands that run under `lock run`, and wait for a lock themselves. */
import { beforeEach, describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { createLockWorld, enqueue, type LockWorld } from '../../../support/worlds/lock-world.js';

useFakeHostPorts();
useQuickTime({ maxJumpMs: 100 });

const PATH = '/locks/job';
const NOTE = `"${PATH}" is held by the zkd command that started this one`;

let world: LockWorld;
beforeEach(async () => {
  world = await createLockWorld();
});

describe.each([
  ['lock:run --wait 3s -- true', PATH, 'lock-'],
  ['lock:run --wait 3s --permits 1 -- true', `${PATH}/leases`, 'lease-'],
  ['lock:run --wait 3s --mode write -- true', PATH, '__READ__'],
  ['lock:wait --timeout 3s', PATH, 'lock-'],
])('%s', (line, queue, marker) => {
  const [id = '', ...argv] = line.split(' ');

  it.each([
    ['says that its parent holds the lock', true],
    ['does not take another holder of the same path for its parent', false],
  ])('%s', async (_, isParent) => {
    world.znodes.put(queue);
    const node = await enqueue(await world.client('worker-1'), queue, marker);
    const env = { ZKD_LOCK_PATH: PATH, ZKD_LOCK_NODE: isParent ? node : `${queue}/_c_other-${marker}0000000000` };
    const { exitCode, stderr } = await world.run(id, [PATH, ...argv], { env });
    expect(exitCode).toBe(7);
    expect(stderr.includes(NOTE)).toBe(isParent);
  });
});

describe('nested commands', () => {
  /** Queues as a zkd process that runs under the lock of `outerSession`, and returns its session. */
  async function join(name: string, path: string, outerSession?: string): Promise<string> {
    const client = await world.client(name);
    const zkd = { host: name, pid: 7, container: null, job: null, outerSession, version: 2 };
    world.znodes.put(path);
    await enqueue(client, path, 'lock-', JSON.stringify({ zkd }));
    return client.id;
  }

  it('declare the session of the outer command', async () => {
    let stored: string | undefined;
    world.znodes.onRequest = ({ method, path }) => {
      if (method === 'watchNode') stored ??= world.znodes.text(path);
    };
    await world.run('lock:run', [PATH, '--', 'true'], { env: { ZKD_SESSION: '0x1f' } });
    expect(JSON.parse(stored ?? '')).toMatchObject({ zkd: { outerSession: '0x1f', version: 2 } });
  });

  it('are a deadlock if they take two locks in opposite order, also through a third lock', async () => {
    const first = await join('first', '/a');
    const second = await join('second', '/b');
    const middle = await join('middle', '/c', first);
    const innerOfFirst = await join('inner-1', '/b', middle);
    expect((await world.json('lock:graph', [])).document).toMatchObject({ deadlocks: [] });
    const innerOfSecond = await join('inner-2', '/a', second);
    const { document } = await world.json('lock:graph', []);
    expect(document['deadlocks']).toEqual([[first, second, middle, innerOfFirst, innerOfSecond].sort()]);
    expect(document['nestedWaits']).toContainEqual({ outer: first, inner: middle });
    expect((await world.run('lock:graph', [])).stdout).toMatch(
      new RegExp(`${first} waits for its command .*${middle}`),
    );
    expect((await world.run('lock:graph', ['--dot'])).stdout).toContain(
      `"${first}" -> "${middle}" [label="runs", color=red]`,
    );
  });
});
