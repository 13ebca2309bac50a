import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { folder, useSmallTree, world } from '../../support/fixtures/small-tree.js';
import { CONNECT } from '../../support/worlds/znode-world.js';

useSmallTree();

describe('znode diff', () => {
  it('exits with 10 if the trees differ, and prints the differences', async () => {
    await world.run('cp', ['/app', '/copy']);
    world.znodes.put('/copy/config', { data: 'red' });
    world.znodes.put('/copy/extra');
    world.znodes.remove('/copy/jobs/a');
    expect(await world.run('diff', ['/app', '/copy'])).toMatchObject({
      stdout: '~ /config  data\n+ /extra\n- /jobs/a\n',
      exitCode: 10,
    });
    expect(await world.json('diff', ['/app', '/copy'])).toMatchObject({
      exitCode: 10,
      document: {
        different: [
          { path: '/config', kind: 'changed', fields: ['data'] },
          { path: '/extra', kind: 'extra' },
          { path: '/jobs/a', kind: 'missing' },
        ],
      },
    });
    expect((await world.json('diff', ['/app', '/app'])).document).toEqual({ different: [] });
  });

  it('accepts an export for either side, and treats an absolute path as a znode', async () => {
    const file = join(folder, 'diff.jsonl');
    await world.run('export', ['/app', file]);
    world.znodes.put('/app/new');
    expect(await world.run('diff', [`file:${file}`, '/app'])).toMatchObject({ stdout: '+ /new\n', exitCode: 10 });
    const input = await readFile(file, 'utf8');
    expect(await world.run('diff', ['/app', '-'], { input })).toMatchObject({ stdout: '- /new\n', exitCode: 10 });
    expect(await world.run('diff', ['/app', 'no-such-file'])).toMatchObject({ exitCode: 2 });
    expect(await world.run('diff', ['/app', '/none'])).toMatchObject({ exitCode: 3 });
  });

  it('suggests "file:" if a path names a file and no znode', async () => {
    const file = join(folder, 'absolute.jsonl');
    await world.run('export', ['/app', file]);
    const wrong = await world.json('diff', ['/app', file]);
    expect(wrong).toMatchObject({
      exitCode: 3,
      document: { error: { suggestions: [`zkd znode diff /app file:${file} --connect ${CONNECT}`] } },
    });
    expect((await world.json('diff', [folder, '/app'])).document).toMatchObject({
      error: { suggestions: [expect.stringMatching(/^zkd znode ls /)] },
    });
    world.znodes.put(file);
    expect(await world.run('diff', [file, '/app'])).toMatchObject({ exitCode: 10 });
  });
});
