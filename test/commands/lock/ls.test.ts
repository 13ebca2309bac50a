import { beforeEach, describe, expect, it } from 'vitest';
import { clients, ownerIn, useLockClients, world } from '../../support/fixtures/lock-clients.js';
import { enqueue, withoutAges } from '../../support/worlds/lock-world.js';

useLockClients();

describe('lock ls', () => {
  beforeEach(async () => {
    const [one, other] = clients();
    await enqueue(one, '/locks/job');
    await enqueue(other, '/locks/job');
    await enqueue(other, '/leaders/cron', 'latch-');
  });

  it('lists the held locks in every output format', async () => {
    const out = async (...argv: string[]) => withoutAges((await world.run('lock:ls', argv)).stdout);
    expect(await out()).toBe(
      'PATH        RECIPE         STATE  HOLDER          AGE  WAITING  NOTE\n/locks/job  curator-mutex  held   worker-1 [web]  AGE  1\n',
    );
    expect(await out('-o', 'wide')).toContain(`1        ${clients()[0].id}  1\n`);
    expect(await out('-o', 'name')).toBe('/locks/job\n');
    expect(await out('-o', 'yaml')).toMatch(/^locks:\n {2}- path: \/locks\/job\n {4}recipe: curator-mutex\n/);
    const { document } = await world.json('lock:ls', []);
    expect(document).toMatchObject({
      locks: [{ path: '/locks/job', holders: [{ owner: ownerIn('worker-1', 'web') }] }],
    });
    expect(Object.keys(JSON.parse(await out('-o', 'json')) as object)).toEqual(['locks']);
    expect((await world.run('lock:ls', [], { env: { ZKD_OUTPUT: 'name' } })).stdout).toBe('/locks/job\n');
  });

  it('searches only below the given path, which must exist', async () => {
    expect((await world.json('lock:ls', ['/plain'])).document).toEqual({ locks: [] });
    expect((await world.run('lock:ls', ['/none'])).exitCode).toBe(3);
  });

  it('exits with 9 if some znodes cannot be read, and shows the rest', async () => {
    world.znodes.put('/locks/closed', { acl: [{ scheme: 'digest', id: 'bob:x', permissions: ['read'] }] });
    expect(await world.run('lock:ls', ['-o', 'name'])).toMatchObject({
      exitCode: 9,
      stdout: '/locks/job\n',
      stderr: 'Warning: No permission to read "/locks/closed": locks in it are not shown\n',
    });
    expect(await world.run('lock:ls', ['-o', 'name', '--quiet'])).toMatchObject({ exitCode: 9, stderr: '' });
  });
});
