import { readdir, readFile, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { openFakeSession } from '../../../fakes/fake-session.js';
import { useFolder } from '../../../support/worlds/backup-world.js';
import { CONNECT, createZnodeWorld, type ZnodeWorld } from '../../../support/worlds/znode-world.js';

const inFolder = useFolder();
const env = { ZKD_DRY_RUN: '1' };
let world: ZnodeWorld;
let zxid: number;
beforeEach(async () => {
  world = createZnodeWorld();
  world.znodes.put('/app/config', { data: 'a\nblue\nz\n' });
  const holder = await openFakeSession(world.znodes);
  await holder.create('/app/lock', Buffer.alloc(0), { mode: 'ephemeral' });
  zxid = world.znodes.tree.zxid;
});
afterEach(() => expect(world.znodes.tree.zxid).toBe(zxid));

describe('a dry run', () => {
  it.each([
    ['set', ['/app/config', 'red'], '/app/config: would be overwritten (version 0, 9 bytes) with 3 bytes'],
    ['set', ['/app/new', 'red', '--create'], '/app/new: would be created with 3 bytes'],
    ['set', ['/app/a/b/c', 'red', '--parents'], '/app/a/b/c: would be created with 3 bytes'],
    ['acl:set', ['/app', 'world:anyone:r'], '- world:anyone:cdrwa\n+ world:anyone:r\n/app: ACL would be replaced'],
    ['rm', ['/app', '--recursive'], '/app: would be removed, 3 znodes, 1 of them ephemeral'],
    [
      'cp',
      ['/app/config', '/new/copy'],
      'created /new  parent, empty, ACL world:anyone:cdrwa\ncreated /new/copy\n/new/copy: dry run, 1 created',
    ],
  ])('of znode %s %j shows the change', async (id, argv, text) => {
    expect(await world.run(id, argv, { env })).toMatchObject({ exitCode: 0, stdout: `${text} (on ${CONNECT})\n` });
    expect((await world.json(id, argv, { env })).document).toMatchObject({ dryRun: true });
  });

  it.each([
    ['set', ['/none', 'x'], 3],
    ['set', ['/none/below', 'x', '--create'], 3],
    ['set', ['/app/lock/below', 'x', '--create'], 4],
    ['set', ['/app/lock/far/below', 'x', '--parents'], 4],
    ['set', ['/app/config', 'x', '--version', '7'], 4],
    ['cp', ['/app/config', '/app/lock/far/below'], 4],
    ['mv', ['/app/config', '/app/lock/below', '--yes'], 4],
    ['acl:set', ['/none', 'world:anyone:r'], 3],
    ['acl:set', ['/app', 'auth::cdrwa'], 2],
    ['acl:set', ['/app', 'world:anyone:r', '--version', '7'], 4],
    ['export', ['/app', '.'], 2],
    ['export', ['/app', 'no/such/folder/app.jsonl'], 2],
  ])('of znode %s %j fails like the real run', async (id, argv, exitCode) => {
    expect(await world.run(id, argv, { env })).toMatchObject({ exitCode });
    expect(await world.run(id, argv)).toMatchObject({ exitCode });
  });

  it('of znode cp finds the children that an ephemeral znode in the target cannot get', async () => {
    world.znodes.put('/other/lock/child/below', { data: '' });
    zxid = world.znodes.tree.zxid;
    const { exitCode, stderr } = await world.run('cp', ['/other', '/app'], { env });
    expect([exitCode, stderr]).toEqual([9, expect.stringContaining('2 znodes could not be written')]);
  });

  it('of znode cp reads an existing parent no more often for more new children', async () => {
    const countReads = async (from: number, to: number) => {
      for (let number = from; number < to; number += 1) world.znodes.put(`/other/new-${number}`, { data: '' });
      zxid = world.znodes.tree.zxid;
      const earlier = world.znodes.requests.length;
      expect(await world.run('cp', ['/other', '/app'], { env })).toMatchObject({ exitCode: 0 });
      return world.znodes.requests.slice(earlier).filter(({ path }) => path === '/app').length;
    };
    expect(await countReads(0, 2)).toBe(await countReads(2, 20));
  });

  it('of znode mv suggests no move below an ephemeral target', async () => {
    const { exitCode, stderr } = await world.run('mv', ['/app/config', '/app/lock'], { env });
    expect([exitCode, stderr.includes('znode diff'), stderr.includes('below it')]).toEqual([4, true, false]);
  });

  it('of znode rm counts the ephemeral znodes in its document', async () => {
    expect((await world.json('rm', ['/app', '-r'], { env })).document).toMatchObject({ removed: 3, ephemerals: 1 });
  });

  it('of znode export writes no file, and does not affect stdout', async () => {
    const file = inFolder('app.jsonl');
    expect((await world.json('export', ['/app', file], { env })).document).toMatchObject({ nodes: 2, dryRun: true });
    expect(await readdir(dirname(file))).toEqual([]);
    const { stdout, stderr } = await world.run('export', ['/app', '-'], { env });
    expect(stdout).toContain('"end":true');
    expect(stderr).toBe('');
  });

  it('of znode edit shows the difference, and keeps the text for a later write', async () => {
    const options = { env: { ...env, VISUAL: 'perl -pi -e s/blue/green/' } };
    const { stdout, stderr } = await world.run('edit', ['/app/config'], options);
    expect(stdout).toContain('@@ line 2\n- blue\n+ green\n/app/config: would be written');
    const file = /next: zkd znode set \/app\/config --file (\S+) --version 0/.exec(stderr)?.[1] ?? '';
    expect(await readFile(file, 'utf8')).toBe('a\ngreen\nz\n');
    await rm(dirname(file), { recursive: true });
  });
});
