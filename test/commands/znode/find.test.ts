import { describe, expect, it } from 'vitest';
import { ephemeral, useSmallTree, world } from '../../support/fixtures/small-tree.js';

useSmallTree();

describe('znode find', () => {
  const found = async (...argv: string[]) => (await world.run('find', argv)).stdout.split('\n').filter(Boolean);

  it('finds the nodes that match all conditions', async () => {
    const owner = await ephemeral('/app/alive');
    expect(await found('/app', '--name', '^[ab]$')).toEqual(['/app/jobs/a', '/app/jobs/b']);
    expect(await found('/app', '--data', 'blue')).toEqual(['/app/config']);
    expect(await found('/app', '--kind', 'container')).toEqual(['/app/jobs/c']);
    expect(await found('/', '--owner', owner.toUpperCase().replace('0X', '0x'))).toEqual(['/app/alive']);
    expect(await found('/app', '--name', 'c', '--kind', 'persistent')).toEqual(['/app/config']);
    expect(await found('/app', '--depth', '1')).toEqual(['/app', '/app/alive', '/app/config', '/app/jobs']);
    expect(await world.run('find', ['/app', '--name', 'nothing'])).toMatchObject({ stdout: '', exitCode: 0 });
    expect(await found('/app/alive', '--long')).toEqual([`/app/alive  2 bytes, ephemeral, ${owner}`]);
  });

  it('with --check exits with 10 unless something matches', async () => {
    expect(await world.run('find', ['/app', '--data', 'blue', '--check'])).toMatchObject({ exitCode: 0 });
    expect(await world.run('find', ['/app', '--data', 'pink', '--check'])).toMatchObject({ exitCode: 10, stdout: '' });
    expect(await world.run('find', ['/app', '--data', 'blue', '--check', '--delete'])).toMatchObject({ exitCode: 2 });
  });

  it('prints one document per line with --json', async () => {
    const lines = (await world.run('find', ['/app', '--name', '^[ab]$', '--json'])).stdout.trimEnd().split('\n');
    expect(lines.map((line) => JSON.parse(line) as unknown)).toMatchObject([
      { path: '/app/jobs/a', stat: { dataLength: 100 } },
      { path: '/app/jobs/b', stat: { kind: 'persistent' } },
    ]);
  });

  it('exits when stdout is closed', async () => {
    expect(await world.run('find', ['/app'], { readerLeavesAfter: 1 })).toMatchObject({
      stdout: '/app\n',
      exitCode: 0,
    });
  });

  it.each([
    ['--name', '('],
    ['--kind', 'large'],
    ['--depth', '-1'],
  ])('rejects %s %s', async (flag, value) => {
    expect(await world.run('find', ['/app', flag, value])).toMatchObject({ exitCode: 2, stdout: '', sessions: [] });
  });
});
