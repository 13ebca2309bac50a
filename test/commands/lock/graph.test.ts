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
