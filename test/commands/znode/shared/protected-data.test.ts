/** New znodes inherit the ACL of a protected parent, and no transfer makes hidden data readable by everyone. */
import { randomUUID } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { beforeEach, describe, expect, it } from 'vitest';
import { digestId, OPEN_ACL, parseAcl, type ZooKeeperSession } from '../../../../src/zookeeper/index.js';
import { openFakeSession } from '../../../fakes/fake-session.js';
import { useFolder } from '../../../support/worlds/backup-world.js';
import { createZnodeWorld, type ZnodeWorld } from '../../../support/worlds/znode-world.js';

const inFolder = useFolder();
const CREDENTIAL = 'ops:password';
const ENV = { NO_COLOR: '1', ZKD_AUTH: `digest:${CREDENTIAL}` };
const OPS = `digest:${digestId(CREDENTIAL)}`;
const CLOSED = parseAcl(`${OPS}:cdrwa`);
let world: ZnodeWorld;
let session: ZooKeeperSession;

/** Only /app/vault is closed. The znodes in it have open ACLs. */
beforeEach(async () => {
  world = createZnodeWorld();
  for (const path of ['/app/vault/key', '/app/vault/team/key', '/public/a']) world.znodes.put(path, { data: path });
  session = await openFakeSession(world.znodes);
  await session.authenticate('digest', CREDENTIAL);
  await session.setAcl('/app/vault', CLOSED);
});

/** Replaces FOLDER with a folder that has vault/new, and FILE:PATH with an export of that path. */
async function expand(word: string): Promise<string> {
  const local = inFolder(randomUUID());
  if (word === 'FOLDER') {
    await mkdir(`${local}/vault`, { recursive: true });
    await writeFile(`${local}/vault/new`, 'secret');
    return local;
  }
  if (!word.startsWith('FILE:')) return word;
  await writeFile(local, (await world.run('export', [word.slice('FILE:'.length)], { env: ENV })).stdout);
  return local;
}

async function prepare(line: string) {
  const [id = '', ...argv] = await Promise.all(line.split(' ').map(expand));
  return (...flags: string[]) => world.run(id, [...argv, ...flags], { env: ENV });
}

const run = async (line: string) => (await prepare(line))();
const aclOf = async (path: string) => (await session.getAcl(path)).acl;
const listPaths = () => [...world.znodes.tree.paths];
const listWarnings = (stderr: string) => Array.from(stderr.matchAll(/^Warning: (.*)/gm), ([, text]) => text);

const CREATIONS = [
  ['create /app/vault/new secret', '/app/vault/new'],
  ['create /app/vault/far/new secret --parents', '/app/vault/far'],
  ['set /app/vault/new secret --create', '/app/vault/new'],
  ['set /app/vault/far/new secret --parents', '/app/vault/far'],
  ['import FOLDER /app', '/app/vault/new'],
  ['import FOLDER /app/vault/far/copy', '/app/vault/far'],
];

describe('a new znode', () => {
  it.each(CREATIONS)('of "%s" inherits the ACL of a closed parent', async (line, root) => {
    expect(await run(line)).toMatchObject({ exitCode: 0 });
    const created = listPaths().filter((path) => `${path}/`.startsWith(`${root}/`));
    expect(created).toContain(root);
    for (const path of created) expect(await aclOf(path)).toEqual(CLOSED);
  });

  it.each([
    'cp /public /app/vault/far/copy',
    'mv /public /app/vault/far/copy -p',
    'import FILE:/public /app/vault/far/copy',
  ])('that "%s" creates as a parent inherits it too', async (line) => {
    expect(await run(line)).toMatchObject({ exitCode: 0 });
    expect([await aclOf('/app/vault/far'), await aclOf('/app/vault/far/copy')]).toEqual([CLOSED, OPEN_ACL]);
  });

  it('inherits an ACL that lets everyone read, but not write', async () => {
    const acl = parseAcl(`${OPS}:cdrwa,world:anyone:r`);
    await session.setAcl('/public', acl);
    await run('create /public/new');
    expect(await aclOf('/public/new')).toEqual(acl);
  });

  describe.each([
    ['whose ACL the user may not read completely', `${OPS}:crw,digest:${digestId('other:x')}:a`],
    ['whose ACL would let nobody change the znode', 'world:anyone:cr'],
  ])('below a parent %s', (_title, acl) => {
    beforeEach(() => session.setAcl('/app/vault', parseAcl(acl)));

    it.each(CREATIONS)('is refused by "%s" without --acl', async (line, root) => {
      const runWith = await prepare(line);
      const before = listPaths();
      const { exitCode, stderr } = await runWith();
      expect([exitCode, listPaths()], stderr).toEqual([12, before]);
      expect(stderr).toContain('--acl');
      expect(await runWith('--acl', 'auth::cdrwa')).toMatchObject({ exitCode: 0 });
      expect(await aclOf(root)).toEqual(CLOSED);
    });

    it('is refused if its missing parent could not get children with --acl', async () => {
      const before = listPaths();
      const { exitCode, stderr } = await run(`create /app/vault/far/new -p --acl digest:${digestId('other:x')}:cdrwa`);
      expect([exitCode, listPaths()], stderr).toEqual([12, before]);
      expect(await run('create /app/vault/new --parents --acl world:anyone:r')).toMatchObject({ exitCode: 0 });
    });

    it('is no reason to refuse a command that finds the znode', async () => {
      expect(await run('set /app/vault/key new --create')).toMatchObject({ exitCode: 0 });
      expect((await run('create /app/vault/key')).stderr).toContain('already exists');
    });
  });

  it('is denied, and not refused, if the user may not create it', async () => {
    const { exitCode, stderr } = await world.run('create', ['/app/vault/new']);
    expect([exitCode === 12, stderr.includes('--acl')], stderr).toEqual([false, false]);
  });

  it.each([
    ['create /app/vault/new data', OPEN_ACL],
    ['create -s /app/vault/new data', OPEN_ACL],
    ['create /app/vault/new data auth::cdrwa', CLOSED],
    ['create /app/vault/new/child --parents', CLOSED],
    ['zkd znode create /app/vault/new data', CLOSED],
  ])('of "%s" in the shell gets the default of that program', async (line, acl) => {
    expect(await world.run('shell', [], { env: ENV, input: `${line}\n` })).toMatchObject({ exitCode: 0 });
    expect(await aclOf(listPaths().find((path) => path.startsWith('/app/vault/new')) ?? '')).toEqual(acl);
  });

  it("of zkCli.sh's create gets the ACL in ZKD_ACL", async () => {
    await world.run('shell', [], { env: { ...ENV, ZKD_ACL: 'auth::cdrwa' }, input: 'create /public/new secret\n' });
    expect(await aclOf('/public/new')).toEqual(CLOSED);
  });
});

describe('hidden data', () => {
  it.each([
    'cp /app/vault/key /copy',
    'cp /app/vault/team /far/copy',
    'cp /app/vault /public',
    'cp /app/vault/key /public/a --mode overwrite',
    'cp /public /app/vault --mode overwrite',
    'mv /app/vault/team /moved --yes',
    'import FILE:/app/vault/team /copy',
    'import FILE:/app/vault /public',
  ])('is not made public by "%s" without --ignore-acl', async (line) => {
    const runWith = await prepare(line);
    const before = [listPaths(), world.znodes.text('/public/a'), await aclOf('/app/vault')];
    for (const flag of ['--yes', '--force', '--dry-run']) {
      const { exitCode, stderr } = await runWith(flag);
      expect(exitCode, stderr).toBe(12);
      expect(stderr).toMatch(/readable by everyone.*--ignore-acl/s);
    }
    expect([listPaths(), world.znodes.text('/public/a'), await aclOf('/app/vault')]).toEqual(before);
    expect(await runWith('--ignore-acl')).toMatchObject({ exitCode: 0 });
  });

  it.each([
    'import FILE:/app /copy --ignore-acl',
    'cp /app/vault/key /copy --ignore-acl',
    'cp /app/vault/key /public/a --ignore-acl --mode overwrite',
  ])('is reported once by "%s", and not by a repetition that writes nothing', async (line) => {
    const runAgain = await prepare(line);
    expect(listWarnings((await runAgain()).stderr)).toEqual([expect.stringContaining('hidden in the source')]);
    expect((await runAgain()).stderr).not.toContain('everyone');
  });

  it.each([
    'cp /app /copy',
    'cp /app/vault /copy',
    'cp /app/vault/key /app/vault/team/copy',
    'cp /public /copy --ignore-acl',
    'mv /app/vault /moved',
    'import FILE:/app /copy',
    'import FILE:/app/vault/team',
    'import FOLDER /copy',
  ])('stays hidden in "%s", which needs no consent', async (line) => {
    const { exitCode, stderr } = await run(line);
    expect([exitCode, listWarnings(stderr)]).toEqual([0, []]);
  });

  it('is refused with the effect that the override has in that command', async () => {
    expect((await run('cp /app/vault/team /copy')).stderr).toContain('all new znodes are open to everyone');
    expect((await run('mv /app/vault/team /moved')).stderr).not.toContain('all new znodes');
  });

  it('gets its closed parent back from an export of a tree below that parent', async () => {
    const { stdout: input } = await world.run('export', ['/app/vault/team'], { env: ENV });
    await run('rm /app --recursive --yes');
    expect(await world.run('import', ['-'], { env: ENV, input })).toMatchObject({ exitCode: 0 });
    expect([await aclOf('/app'), await aclOf('/app/vault')]).toEqual([OPEN_ACL, CLOSED]);
    expect(world.znodes.text('/app/vault/team/key')).toBe('/app/vault/team/key');
  });

  it('is not imported below a missing parent whose ACL the export lacks', async () => {
    const { stdout: input } = await world.run('export', ['/app/vault/team']);
    await run('rm /app --recursive --yes');
    expect(await world.run('import', ['-'], { env: ENV, input })).toMatchObject({ exitCode: 12 });
    expect(listPaths()).not.toContain('/app');
  });
});

describe('below a restricted parent, a znode with its own closed ACL', () => {
  const KEY = '/app/vault/team/key';
  beforeEach(() => session.setAcl(KEY, CLOSED));

  it.each([
    `cp /public/a ${KEY} --mode overwrite`,
    `import FILE:/public/a ${KEY} --mode overwrite`,
    'cp /draft /app --mode overwrite',
  ])('is not opened by "%s"', async (line) => {
    world.znodes.put('/draft/vault/team/key', { data: '/public/a' });
    await session.setAcl('/draft/vault', CLOSED);
    const runWith = await prepare(line);
    const { exitCode, stderr } = await runWith();
    expect([exitCode, world.znodes.text(KEY), await aclOf(KEY)], stderr).toEqual([12, KEY, CLOSED]);
    expect(await runWith('--ignore-acl')).toMatchObject({ exitCode: 0 });
    expect([world.znodes.text(KEY), await aclOf(KEY)]).toEqual(['/public/a', CLOSED]);
  });

  it.each([
    `cp ${KEY} /app/vault/copy --ignore-acl`,
    `cp ${KEY} /app/vault/key --ignore-acl --mode overwrite`,
    `import FILE:${KEY} /app/vault/copy --ignore-acl`,
  ])('gets a warning if "%s" writes its data to an open znode', async (line) => {
    expect(listWarnings((await run(line)).stderr)).toEqual([expect.stringContaining('everyone can read')]);
  });

  it.each([
    'cp /app/vault/team /app/vault/copy',
    `cp ${KEY} /app/vault/key --mode overwrite`,
    `cp /public/a ${KEY} --mode overwrite --ignore-acl`,
    'cp /public/a /app/vault/key --mode overwrite',
    'cp /app/vault/key /app/vault/copy --ignore-acl',
    'import FILE:/app/vault/team --mode overwrite',
    'mv /app/vault/team /app/vault/moved',
  ])('is no obstacle to "%s"', async (line) => {
    const { exitCode, stderr } = await run(line);
    expect([exitCode, listWarnings(stderr)]).toEqual([0, []]);
  });
});
