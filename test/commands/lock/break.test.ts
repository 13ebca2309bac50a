import { beforeEach, describe, expect, it } from 'vitest';
import type { ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { PATH, useFreeLock, world } from '../../support/fixtures/free-lock.js';
import { enqueue } from '../../support/worlds/lock-world.js';

useFreeLock();

describe('lock break', () => {
  let holder: ZooKeeperSession;
  beforeEach(async () => {
    holder = await world.client('worker-1');
  });
  /** Returns the data with which a zkd in this container describes itself. */
  const declare = (name: string): string =>
    JSON.stringify({ zkd: { host: 'ci', pid: 1, container: world.engine.container(name).id, job: null } });

  it('refuses if the holder may be alive, and suggests --force', async () => {
    const node = await enqueue(holder, PATH, 'lock-', declare('worker-1'));
    const { exitCode, document } = await world.json('lock:break', [PATH]);
    const why = expect.stringMatching(/^its session is connected, from /) as string;
    expect([exitCode, document]).toEqual([
      12,
      {
        error: {
          code: 'refused',
          message: expect.stringContaining(
            `"${PATH}" was not released, because its holder may still be alive: its session is connected`,
          ) as string,
          exitCode: 12,
          suggestions: [
            `zkd lock inspect ${PATH} --connect ${world.connect}`,
            expect.stringContaining(`zkd lock break ${PATH} --force --connect `),
          ],
          details: { flag: '--force', path: PATH, holders: [{ node, session: holder.id, why }] },
        },
      },
    ]);
    expect(world.znodes.tree.stat(node)).not.toBeNull();
  });

  it('breaks the lock of a container that has exited', async () => {
    const node = await enqueue(holder, PATH, 'lock-', declare('worker-1'));
    await world.engine.stopContainer('worker-1', { timeoutMs: 0 });
    world.znodes.disconnect(holder);
    const { exitCode, stdout, stderr } = await world.run('lock:break', [PATH]);
    expect({ exitCode, stderr }).toEqual({
      exitCode: 0,
      stderr: `next: zkd lock inspect ${PATH} --connect ${world.connect}\n`,
    });
    expect(stdout.startsWith(`Released ${node}, held by ci pid 1, disconnected, expires within `)).toBe(true);
    expect((await world.json('lock:break', [PATH])).document).toEqual({
      path: PATH,
      broken: false,
      holders: [],
      dryRun: false,
    });
    expect((await world.run('lock:break', [PATH])).stderr).toBe(
      `Nobody holds "${PATH}" (on 127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183)\nnext: zkd lock inspect ${PATH} --connect ${world.connect}\n`,
    );
  });

  it('breaks any lock with --force, and prints a warning', async () => {
    const node = await enqueue(holder, PATH);
    const { exitCode, stderr, document } = await world.json('lock:break', [PATH, '--force']);
    expect([exitCode, document]).toMatchObject([
      0,
      { path: PATH, broken: true, holders: [{ node, owner: { certainty: 'exact' } }] },
    ]);
    expect(stderr).toContain('Warning: The old holder may still be alive');
  });

  it('makes the same checks in a dry run, and removes nothing', async () => {
    const node = await enqueue(holder, PATH);
    expect((await world.run('lock:break', [PATH, '--dry-run'])).exitCode).toBe(12);
    const { exitCode, stdout } = await world.run('lock:break', [PATH, '--force', '--dry-run']);
    expect(exitCode).toBe(0);
    expect(stdout).toContain(`Would release ${node}, held by worker-1`);
    expect(world.znodes.tree.stat(node)).not.toBeNull();
  });

  it('exits with 12 without --force, and with 3 for a missing lock', async () => {
    await enqueue(holder, PATH);
    expect((await world.run('lock:break', [PATH])).exitCode).toBe(12);
    expect((await world.run('lock:break', ['/none'])).exitCode).toBe(3);
  });
});
