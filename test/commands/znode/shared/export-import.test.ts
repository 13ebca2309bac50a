import { readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { FakeEngine } from '../../../fakes/fake-engine.js';
import { FakeMembers } from '../../../fakes/fake-members.js';
import { folder, paths, useSmallTree, world } from '../../../support/fixtures/small-tree.js';
import { CONNECT } from '../../../support/worlds/znode-world.js';

useSmallTree();

const SECRET = [{ scheme: 'digest', id: 'a:b', permissions: ['read', 'delete'] }] as const;

describe('znode export and import', () => {
  it('restore a tree as it was', async () => {
    const file = join(folder, 'app.jsonl');
    const exported = await world.json('export', ['/app', file]);
    expect(exported).toMatchObject({ exitCode: 0, document: { root: '/app', nodes: 6, bytes: 105, file } });
    expect((await stat(file)).mode & 0o777).toBe(0o600);
    await world.run('rm', ['/app', '-r', '--yes']);
    const imported = await world.run('import', [file]);
    expect(imported).toMatchObject({ stdout: `/app: 6 created (on ${CONNECT})\n`, exitCode: 0 });
    expect(await world.run('diff', [`file:${file}`, '/app'])).toMatchObject({ stdout: '', exitCode: 0 });
    expect((await world.json('import', [file, '/copy/of/it'])).document).toMatchObject({
      target: '/copy/of/it',
      created: 6,
      dryRun: false,
    });
    expect(world.znodes.text('/copy/of/it/config')).toBe('blue');
  });

  it('omit the ACLs with --ignore-acl', async () => {
    world.znodes.put('/guarded', { acl: [{ scheme: 'world', id: 'anyone', permissions: ['read'] }] });
    const { stdout } = await world.run('export', ['/guarded']);
    await world.run('import', ['-', '/open', '--ignore-acl'], { input: stdout });
    expect((await world.run('acl:get', ['/open'])).stdout).toBe('world:anyone:cdrwa\n');
  });

  it('work with pipes', async () => {
    const { stdout, exitCode } = await world.run('export', ['/app']);
    expect(exitCode).toBe(0);
    const lines = stdout
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(lines[0]).toMatchObject({ format: 'zkd-znodes', root: '/app' });
    expect(lines.at(-1)).toMatchObject({ end: true, nodes: 6 });
    expect(await world.run('import', ['-', '/copy'], { input: stdout })).toMatchObject({
      stdout: `/copy: 6 created (on ${CONNECT})\n`,
      exitCode: 0,
    });
  });

  it('record the zxids of the servers before and after the export, if they are available', async () => {
    let zxid = 0x100000005;
    const queryServer = new FakeMembers(new FakeEngine()).probeWith(async (address) => {
      if (address.host === 'zoo-1') throw new Error('refused');
      return `Zookeeper version: 3.9.3\nZxid: 0x${(zxid++).toString(16)}\nMode: follower\n`;
    });
    const file = join(folder, 'zxid.jsonl');
    const { document } = await world.json('export', ['/app', file], { queryServer });
    expect(document).toMatchObject({ firstZxid: '0x100000005', lastZxid: '0x100000006' });
    expect((await world.json('export', ['/app', file])).document).toMatchObject({ firstZxid: null, lastZxid: null });
  });

  it('leave no incomplete file after a failure', async () => {
    const file = join(folder, 'half.jsonl');
    expect(await world.run('export', ['/none', file])).toMatchObject({ exitCode: 3 });
    world.znodes.failNext('get', 'session-expired', { path: '/app/jobs/a' });
    expect(await world.run('export', ['/app', file])).toMatchObject({ exitCode: 6 });
    expect((await readdir(folder)).filter((name) => name.startsWith('half'))).toEqual([]);
    expect((await world.run('export', ['/app', join(folder, 'no/such/folder')])).exitCode).toBe(2);
  });

  it('keep the readable nodes if others cannot be read', async () => {
    world.znodes.put('/app/secret', { data: 'hidden', acl: [...SECRET] });
    const file = join(folder, 'partial.jsonl');
    expect(await world.json('export', ['/app', file])).toMatchObject({
      exitCode: 9,
      document: { error: { details: { failed: [{ path: '/app/secret' }] } } },
    });
    expect(await readFile(file, 'utf8')).not.toContain('hidden');
  });

  it('replace an incomplete export with another one, but never a complete one', async () => {
    const complete = join(folder, 'complete.jsonl');
    const incomplete = join(folder, 'incomplete.jsonl');
    await world.run('export', ['/app', complete]);
    const earlier = await readFile(complete, 'utf8');
    world.znodes.put('/app/secret', { data: 'hidden', acl: [...SECRET] });
    await world.run('export', ['/app', incomplete]);
    world.znodes.put('/app/newer');
    for (const file of [complete, incomplete])
      expect(await world.run('export', ['/app', file])).toMatchObject({ exitCode: 9 });
    expect(await readFile(complete, 'utf8')).toBe(earlier);
    expect(await readFile(incomplete, 'utf8')).toContain('/newer');
  });

  it('exit quietly when stdout is closed', async () => {
    expect(await world.run('export', ['/app'], { readerLeavesAfter: 0 })).toMatchObject({
      stdout: '',
      stderr: '',
      exitCode: 0,
    });
  });

  it('keep, overwrite or mirror existing nodes, depending on --mode', async () => {
    const file = join(folder, 'modes.jsonl');
    await world.run('export', ['/app', file]);
    world.znodes.put('/app/config', { data: 'red' });
    world.znodes.put('/app/extra');
    expect((await world.run('import', [file])).stdout).toBe(`/app: 5 unchanged, 1 kept as they were (on ${CONNECT})\n`);
    const dry = await world.json('import', [file, '--mode', 'mirror', '--dry-run']);
    expect(dry.document).toMatchObject({
      dryRun: true,
      plan: expect.arrayContaining([
        { path: '/app/config', action: 'changed' },
        { path: '/app/extra', action: 'removed' },
      ]) as object[],
    });
    expect(world.znodes.text('/app/config')).toBe('red');
    expect((await world.run('import', [file, '--mode', 'overwrite'])).stdout).toBe(
      `/app: 1 changed, 5 unchanged (on ${CONNECT})\n`,
    );
    expect(paths()).toContain('/app/extra');
    expect(await world.run('import', [file, '--mode', 'mirror'])).toMatchObject({ exitCode: 2, sessions: [] });
    expect((await world.run('import', [file, '--mode', 'mirror', '--prune'])).stdout).toBe(
      `/app: 1 removed, 6 unchanged (on ${CONNECT})\n`,
    );
    expect(paths()).not.toContain('/app/extra');
  });

  it('reject a file that is not an export, and invalid flags', async () => {
    const file = join(folder, 'wrong.jsonl');
    await writeFile(file, 'hello\n');
    expect(await world.run('import', [file])).toMatchObject({ exitCode: 2, stdout: '' });
    expect(await world.run('import', [join(folder, 'none')])).toMatchObject({ exitCode: 2, stdout: '', sessions: [] });
    expect(await world.run('import', [file, '--prune'])).toMatchObject({ exitCode: 2, sessions: [] });
    expect(await world.run('export', ['/app', '--json'])).toMatchObject({ exitCode: 2, sessions: [] });
  });
});

describe('a path that is not a regular file', () => {
  it('is never replaced by an export, and is rejected beforehand if it is a folder', async () => {
    expect(await world.json('export', ['/app', folder])).toMatchObject({
      exitCode: 2,
      sessions: [],
      document: { error: { code: 'usage', message: expect.stringContaining('is a folder') as string } },
    });
    expect(await readdir(join(folder, '..'))).not.toContain(`${basename(folder)}.part`);
    const pipe = join(folder, 'pipe');
    await execa('mkfifo', [pipe]);
    const [reader, { exitCode }] = await Promise.all([readFile(pipe, 'utf8'), world.run('export', ['/app', pipe])]);
    expect({ exitCode, isPipe: (await stat(pipe)).isFIFO(), lines: reader.trimEnd().split('\n').length }).toEqual({
      exitCode: 0,
      isPipe: true,
      lines: 8,
    });
  });

  it('cannot be compared, which exits with 2', async () => {
    expect(await world.json('diff', ['/app', `file:${folder}`])).toMatchObject({
      exitCode: 2,
      document: { error: { message: expect.stringContaining('is a folder') as string } },
    });
  });
});
