import { beforeEach, describe, expect, it } from 'vitest';
import { useJsonZnode, world } from '../../support/fixtures/json-znode.js';

useJsonZnode();

describe('znode ls', () => {
  beforeEach(() => world.znodes.putAll(['/app/b', '/app/a/below', '/app/ü ber']));

  it('prints one name per line', async () => {
    expect(await world.run('ls', ['/app'])).toMatchObject({ stdout: 'a\nb\nconfig\nü ber\n', stderr: '', exitCode: 0 });
    expect((await world.run('ls', [])).stdout).toMatch(/^app$/m);
    expect(await world.run('ls', ['/app/b'])).toMatchObject({ stdout: '', exitCode: 0 });
    expect((await world.run('ls', ['/app/', '-o', 'name'])).stdout).toBe('a\nb\nconfig\nü ber\n');
  });

  it('prints the documented fields as JSON and YAML', async () => {
    const document = { path: '/app', children: ['a', 'b', 'config', 'ü ber'] };
    expect((await world.json('ls', ['/app'])).document).toEqual(document);
    expect(JSON.parse((await world.run('ls', ['/app', '-o', 'json'])).stdout)).toEqual(document);
    expect((await world.run('ls', ['/app', '-o', 'yaml'])).stdout).toBe(
      'path: /app\nchildren:\n  - a\n  - b\n  - config\n  - ü ber\n',
    );
  });

  it('prints details with --long', async () => {
    const { stdout } = await world.run('ls', ['/app', '--long']);
    expect(stdout).toMatch(/^KIND +SIZE +CHILDREN +VERSION +MODIFIED +OWNER +NAME\n/);
    expect(stdout).toMatch(/^persistent +0 +1 +0 +\S+Z +- +a$/m);
    expect((await world.run('ls', ['/app', '-o', 'wide'])).stdout).toMatch(/^KIND.* CZXID +MZXID /);
    expect((await world.json('ls', ['/app', '-l'])).document).toMatchObject({
      children: ['a', 'b', 'config', 'ü ber'],
      nodes: [
        { name: 'a', stat: { numChildren: 1 } },
        { name: 'b' },
        { name: 'config', stat: { dataLength: 16 } },
        { name: 'ü ber' },
      ],
    });
  });

  it('lists all descendants with --recursive, and names those that cannot be listed', async () => {
    expect((await world.run('ls', ['/app', '-R'])).stdout).toBe('a\na/below\nb\nconfig\nü ber\n');
    expect((await world.json('ls', ['/app', '-Rl'])).document).toMatchObject({
      nodes: [{ name: 'a' }, { name: 'a/below', stat: { dataLength: 12 } }, {}, {}, {}],
    });
    world.znodes.put('/app/secret', { acl: [{ scheme: 'digest', id: 'a:b', permissions: ['read'] }] });
    world.znodes.put('/app/secret/inner');
    const { stdout, stderr, exitCode } = await world.run('ls', ['/app', '-R']);
    expect({ stdout, exitCode }).toEqual({ stdout: 'a\na/below\nb\nconfig\nsecret\nü ber\n', exitCode: 9 });
    expect(stderr).toContain('"/app/secret"');
    expect(await world.json('ls', ['/app', '-R'])).toMatchObject({
      exitCode: 9,
      document: { denied: ['/app/secret'] },
    });
  });

  it('names a child whose stat is denied, as on servers from 3.9 on, and exits with 9', async () => {
    const deny = () => world.znodes.failNext('exists', 'no-auth', { path: '/app/b' });
    deny();
    const { stdout, stderr, exitCode } = await world.run('ls', ['/app', '-l']);
    expect({ stderr, exitCode }).toEqual({
      stderr: 'Warning: "/app/b" is listed incompletely: access control denies reading it\n',
      exitCode: 9,
    });
    expect(stdout).toMatch(/^-( +-){5} +b$/m);
    deny();
    const { document } = await world.json('ls', ['/app', '-l']);
    expect(document).toMatchObject({ nodes: [{ name: 'a' }, { name: 'b', stat: null }, {}, {}], denied: ['/app/b'] });
  });

  it('omits a child that is removed meanwhile', async () => {
    world.znodes.onRequest = ({ method, path }) => {
      if (method === 'exists' && path === '/app/b') world.znodes.remove('/app/b');
    };
    expect((await world.json('ls', ['/app', '-l'])).document).toMatchObject({ children: ['a', 'config', 'ü ber'] });
  });

  it('exits with 3 for a missing node', async () => {
    expect((await world.run('ls', ['/none'])).exitCode).toBe(3);
  });
});
