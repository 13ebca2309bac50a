import { beforeEach, describe, expect, it } from 'vitest';
import { clients, ownerIn, useLockClients, world } from '../../support/fixtures/lock-clients.js';
import { enqueue } from '../../support/worlds/lock-world.js';

useLockClients();

describe('lock graph', () => {
  beforeEach(async () => {
    const [one, other] = clients();
    world.znodes.put('/locks/b');
    await enqueue(one, '/locks/job');
    await enqueue(other, '/locks/b');
    await enqueue(other, '/locks/job');
  });

  it('prints which session waits for which', async () => {
    const [one, other] = clients();
    expect(await world.run('lock:graph', [])).toMatchObject({
      exitCode: 0,
      stdout: `worker-2 ${other.id} waits for worker-1 [web] ${one.id} at /locks/job\n`,
    });
    expect((await world.json('lock:graph', ['/locks'])).document).toEqual({
      edges: [{ waiter: other.id, holder: one.id, lock: '/locks/job' }],
      deadlocks: [],
      owners: { [one.id]: ownerIn('worker-1', 'web'), [other.id]: ownerIn('worker-2') },
    });
    expect(await world.run('lock:graph', ['/plain'])).toMatchObject({
      exitCode: 0,
      stdout: '',
      stderr: 'No session is waiting for a lock\n',
    });
  });

  it('shows a wait within one session with the names of both threads, and no deadlock', async () => {
    const [one] = clients();
    await enqueue(one, '/locks/free', 'lock-', 'thread1');
    await enqueue(one, '/locks/free', 'lock-', 'thread2');
    expect((await world.run('lock:graph', ['/locks/free'])).stdout).toBe(
      `worker-1 [web] "thread2" ${one.id} waits for worker-1 [web] "thread1" ${one.id} at /locks/free (same session)\n`,
    );
    expect((await world.json('lock:graph', ['/locks/free'])).document).toMatchObject({
      edges: [{ waiter: one.id, holder: one.id, waiterNames: ['thread2'], holderNames: ['thread1'] }],
      deadlocks: [],
    });
    expect((await world.run('lock:graph', ['/locks/free', '--dot'])).stdout).toContain(
      String.raw`[label="worker-1 [web] \"thread1\" \"thread2\" ${one.id}"]`,
    );
  });

  it('shows a wait for a znode that belongs to no session', async () => {
    const [, other] = clients();
    world.znodes.put('/locks/free/lock-0000000000');
    await enqueue(other, '/locks/free');
    expect((await world.run('lock:graph', ['/locks/free'])).stdout).toBe(
      `worker-2 ${other.id} waits for /locks/free/lock-0000000000, which belongs to no session\n`,
    );
  });

  it('prints one line for each session if many wait for many, and keeps each pair in JSON', async () => {
    const sessions = await Promise.all([1, 2, 3, 4, 5, 6].map((number) => world.client(`c${number}`)));
    for (const [index, session] of sessions.entries())
      await enqueue(session, '/locks/free', index < 3 ? '__READ__' : '__WRIT__');
    const names = sessions.map(({ id }, index) => `c${index + 1} ${id}`);
    expect((await world.run('lock:graph', ['/locks/free'])).stdout.trimEnd().split('\n')).toEqual([
      ...names.slice(0, 3).map((name) => `${name} holds /locks/free`),
      ...names.slice(3).map((name) => `${name} waits for the 3 holders of /locks/free`),
    ]);
    expect((await world.run('lock:graph', ['/locks/free', '--dot'])).stdout.match(/->/g)).toHaveLength(6);
    expect((await world.json('lock:graph', ['/locks/free'])).document['edges']).toHaveLength(9);
  });

  it('prints one line for each contender if many wait for znodes that belong to no session', async () => {
    for (const number of [1, 2, 3]) world.znodes.put(`/locks/free/__READ__-00000000${number}`);
    for (const session of clients()) await enqueue(session, '/locks/free', '__WRIT__');
    const { stdout } = await world.run('lock:graph', ['/locks/free']);
    expect(stdout.trimEnd().split('\n')).toHaveLength(5);
    expect(stdout).toContain('/locks/free/__READ__-000000001, which belongs to no session, holds /locks/free');
  });

  it('finds a deadlock, and draws it in red', async () => {
    const [one, other] = clients();
    await enqueue(one, '/locks/b');
    const { document } = await world.json('lock:graph', []);
    expect([document['edges'], document['deadlocks']]).toEqual([
      expect.objectContaining({ length: 2 }),
      [[one.id, other.id]],
    ]);
    expect((await world.run('lock:graph', [])).stdout).toContain(
      `\ndeadlock: worker-1 [web] ${one.id}, worker-2 ${other.id}\n`,
    );
    expect((await world.run('lock:graph', ['--dot'])).stdout).toBe(`digraph locks {
  "${one.id}" [label="worker-1 [web] ${one.id}", color=red];
  "${other.id}" [label="worker-2 ${other.id}", color=red];
  "${one.id}" -> "${other.id}" [label="/locks/b", color=red];
  "${other.id}" -> "${one.id}" [label="/locks/job", color=red];
}
`);
    expect((await world.run('lock:graph', [], { env: { ZKD_DOT: '1' } })).stdout).toMatch(/^digraph/);
  });
});
