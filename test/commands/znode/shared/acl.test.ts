import { describe, expect, it } from 'vitest';
import { useJsonZnode, world } from '../../../support/fixtures/json-znode.js';

useJsonZnode();

describe('znode acl', () => {
  it('writes and reads ACLs in the format of zkCli.sh', async () => {
    expect((await world.run('acl:get', ['/app/config'])).stdout).toBe('world:anyone:cdrwa\n');
    expect((await world.run('acl:set', ['/app/config', 'world:anyone:ra,ip:127.0.0.1:cdrwa'])).exitCode).toBe(0);
    expect((await world.json('acl:get', ['/app/config'])).document).toMatchObject({
      path: '/app/config',
      acl: [
        { scheme: 'world', id: 'anyone', permissions: ['read', 'admin'] },
        {
          scheme: 'ip',
          id: '127.0.0.1',
          permissions: expect.arrayContaining(['create', 'delete', 'read', 'write', 'admin']) as string[],
        },
      ],
      stat: { aversion: 1 },
    });
  });

  it('set --version writes only if the ACL has that version', async () => {
    expect((await world.run('acl:set', ['/app/config', 'world:anyone:ra', '--version', '0'])).exitCode).toBe(0);
    expect((await world.run('acl:set', ['/app/config', 'world:anyone:r', '--version', '0'])).exitCode).toBe(4);
  });

  it.each([
    [['/app/config']],
    [['/app/config', 'x']],
    [['/app/config', 'world:anyone:q']],
    [['/app/config', 'digest:me:hunter2:r']],
  ])('set rejects %j', async (argv) => {
    const { exitCode, stdout, stderr, sessions } = await world.run('acl:set', argv);
    expect({ exitCode, stdout, sessions }).toEqual({ exitCode: 2, stdout: '', sessions: [] });
    expect(stderr).not.toContain('hunter2');
  });
});
