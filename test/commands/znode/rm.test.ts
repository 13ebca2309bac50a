import { describe, expect, it } from 'vitest';
import { ephemeral, paths, useSmallTree, world } from '../../support/fixtures/small-tree.js';
import { CONNECT } from '../../support/worlds/znode-world.js';

useSmallTree();

describe('znode rm', () => {
  it('removes a single node, but not one with children', async () => {
    expect(await world.run('rm', ['/app/config'])).toMatchObject({
      stdout: `/app/config: removed (on ${CONNECT})\n`,
      exitCode: 0,
    });
    expect((await world.json('rm', ['/app/jobs/a'])).document).toEqual({
      path: '/app/jobs/a',
      removed: 1,
      dryRun: false,
    });
    expect(await world.json('rm', ['/app'])).toMatchObject({
      exitCode: 4,
      document: { error: { details: { reason: 'not-empty' } } },
    });
    expect(await world.run('rm', ['/none'])).toMatchObject({ exitCode: 3 });
    expect(paths()).toEqual(['/app', '/app/jobs', '/app/jobs/b', '/app/jobs/c']);
  });

  it('suggests --recursive for a node with children', async () => {
    expect((await world.run('rm', ['/app'])).stderr).toContain('zkd znode rm /app --recursive');
  });

  it('suggests a search that removes what a wildcard stands for', async () => {
    world.znodes.putAll(['/app/t.1/a', '/app/t.2', '/app/tx3', '/app/jobs/t.4']);
    const { exitCode, stderr } = await world.run('rm', ['-r', '/app/t.*']);
    expect(exitCode).toBe(3);
    const words = /zkd znode find (.*)/.exec(stderr)?.[1]?.replaceAll("'", '').split(' ') ?? [];
    expect((await world.json('find', [...words, '--yes'])).document['paths']).toEqual(['/app/t.1', '/app/t.2']);
  });

  it('removes a tree only after confirmation, and prints the count first', async () => {
    await ephemeral('/app/alive');
    const { stderr, exitCode } = await world.run('rm', ['/app', '--recursive']);
    expect(exitCode).toBe(2);
    expect(stderr).toContain('--yes');
    const agreed = await world.run('rm', ['/app', '-r', '--yes']);
    expect(agreed).toMatchObject({
      stdout: `/app: removed, 7 znodes (on ${CONNECT})\n`,
      stderr: expect.stringMatching(/^"\/app": 7 znodes, 1 of them ephemeral\nWarning: .*lose a lock.*\n$/) as unknown,
      exitCode: 0,
    });
    expect(paths()).toEqual([]);
  });

  it.each(['/', '/zookeeper'])('refuses to remove %s, even with --recursive and --yes', async (path) => {
    for (const argv of [[path], [path, '-r', '--yes']]) {
      expect(await world.json('rm', argv)).toMatchObject({
        exitCode: 12,
        sessions: [],
        document: { error: { code: 'refused' } },
      });
    }
  });

  it('is conditional with --version', async () => {
    expect(await world.run('rm', ['/app/config', '--version', '1'])).toMatchObject({ exitCode: 4 });
    expect(await world.run('rm', ['/app/config', '--version', '0'])).toMatchObject({ exitCode: 0 });
    expect(await world.run('rm', ['/app', '-r', '--yes', '--version', '0'])).toMatchObject({ exitCode: 2 });
  });

  it('removes everything else, and lists the nodes that it may not remove', async () => {
    world.znodes.put('/app/locked', { acl: [{ scheme: 'digest', id: 'a:b', permissions: ['read'] }] });
    world.znodes.put('/app/locked/inner');
    const { exitCode, document } = await world.json('rm', ['/app', '-r', '--yes']);
    expect(exitCode).toBe(9);
    expect(document).toMatchObject({ error: { code: 'partial', details: { removed: 5 } } });
    expect(paths()).toEqual(['/app', '/app/locked', '/app/locked/inner']);
  });
});
