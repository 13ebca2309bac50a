import { beforeEach, describe, expect, it } from 'vitest';
import { digestId, parseAcl, type AclEntry } from '../../../../src/zookeeper/index.js';
import { failureOf } from '../../../support/failure-of.js';
import { createTypedWorld } from '../../../support/worlds/typed-world.js';

const ALICE = { user: 'alice:pass' };
const BOB = { user: 'bob:pass' };
const grant = ({ user }: { user: string }, permissions: string): readonly AclEntry[] =>
  parseAcl(`digest:${digestId(user)}:${permissions}`);
const ALICE_ONLY = grant(ALICE, 'cdrwa');
const ALICE_WRITES = [...ALICE_ONLY, ...parseAcl('world:anyone:r')];

let world: ReturnType<typeof createTypedWorld>;
beforeEach(() => {
  world = createTypedWorld();
});

async function setAcl(acl: readonly AclEntry[], ...paths: string[]): Promise<void> {
  await using session = await world.open(ALICE.user);
  for (const path of paths) await session.setAcl(path, acl);
}

/** Returns the records of types that a client without credentials can read. */
async function readOpenRecords(): Promise<string> {
  await using session = await world.open();
  const reads = await Promise.allSettled(world.records().map((path) => session.get(path)));
  return reads.map((read) => (read.status === 'fulfilled' ? read.value.data.toString() : '')).join('');
}

describe('the type of a secret', () => {
  const FILE = { open: { size: 1 }, secret: { pin: 1234, none: [] } };
  const SECRET_PATHS = ['/config/shop/secret', '/config/shop/secret/pin'];
  beforeEach(async () => {
    world.znodes.put('/config/shop/secret', { acl: ALICE_ONLY });
    await world.apply(FILE, [], ALICE);
  });

  it('is readable only by those who may read the value', async () => {
    expect(await world.documentOf(['shop'], ALICE)).toEqual(FILE);
    expect(await readOpenRecords()).toContain('open.size');
    expect(await readOpenRecords()).not.toContain('secret');
  });

  it('does not hinder other users', async () => {
    await world.apply({ open: { size: 2 }, secret: {} });
    await world.run('set', ['shop/open.new', '3']);
    expect(await world.documentOf(['shop/open'])).toEqual({ size: 2, new: '3' });
  });

  it('is concealed in an export, and stays when that is applied', async () => {
    const { stdout: input } = await world.run('export', [], ALICE);
    expect(input).toContain('pin: !secret ""');
    expect(input).toContain('none: !secret ""');
    expect((await world.run('apply', ['-', '--prune'], { ...ALICE, input })).stdout).toContain('Nothing to do');
    expect(await world.documentOf(['shop'], ALICE)).toEqual(FILE);
  });

  it('moves out of the open record with the first value after a key has become secret', async () => {
    await setAcl(ALICE_ONLY, '/config/shop/open');
    await world.run('set', ['shop/open.size', '-'], { ...ALICE, input: '2' });
    expect(await readOpenRecords()).not.toContain('size');
    expect(await world.documentOf(['shop/open'], ALICE)).toEqual({ size: 2 });
  });

  it('is not guessed for a new reader, who gets it when the file is applied again', async () => {
    await setAcl([...ALICE_ONLY, ...grant(BOB, 'r')], ...SECRET_PATHS);
    expect(await world.fileOf('dotenv', ['shop'], BOB)).toContain('SECRET_PIN=1234');
    expect(await failureOf(world.documentOf(['shop'], BOB))).toMatchObject({ code: 'denied' });
    await world.apply(FILE, [], ALICE);
    expect(await world.documentOf(['shop'], BOB)).toEqual(FILE);
  });

  it('can be stored again after the credentials have changed', async () => {
    await setAcl(grant(BOB, 'cdrwa'), ...SECRET_PATHS);
    await world.apply(FILE, [], BOB);
    expect(await world.documentOf(['shop'], BOB)).toEqual(FILE);
  });
});

describe('a user who was given access to secrets after they were applied', () => {
  const FILE = { secret: { pin: 1234, code: '777', keys: ['a'], none: [] } };
  const BOTH = [...ALICE_ONLY, ...grant(BOB, 'cdrwa')];
  async function applyAndGrant(file: object, acl: readonly AclEntry[]): Promise<void> {
    world.znodes.put('/config/shop/secret', { acl: ALICE_ONLY });
    await world.apply(file, [], ALICE);
    await setAcl(acl, ...world.znodes.tree.paths.filter((path) => path.startsWith('/config/shop/secret')));
  }
  const set = (key: string, input: string, user = BOB) => world.run('set', [key, '-'], { ...user, input });
  const expectDenial = async (): Promise<void> =>
    expect(await failureOf(world.documentOf(['shop'], BOB))).toMatchObject({ code: 'denied' });

  it('gets no file that lacks an empty list', async () => {
    const file = { secret: { host: 'h', allow: [] } };
    await applyAndGrant(file, BOTH);
    await expectDenial();
    await world.apply(file, [], ALICE);
    expect(await world.documentOf(['shop'], BOB)).toEqual(file);
    expect(world.records()).toHaveLength(2);
  });

  it('needs no types for secrets that are only strings', async () => {
    const file = { secret: { host: 'h', password: 's' } };
    await applyAndGrant(file, BOTH);
    expect(await world.documentOf(['shop'], BOB)).toEqual(file);
    expect((await world.run('export', [], BOB)).exitCode).toBe(0);
  });

  it('needs no types after the last list was removed', async () => {
    world.znodes.put('/config/shop/secret', { acl: ALICE_ONLY });
    await world.apply({ secret: { host: 'h', allow: [] } }, [], ALICE);
    await world.run('rm', ['shop/secret.allow', '--yes'], ALICE);
    await setAcl(BOTH, '/config/shop/secret', '/config/shop/secret/host');
    expect(await world.documentOf(['shop'], BOB)).toEqual({ secret: { host: 'h' } });
  });

  it.each([
    ['export', ['--show-secrets']],
    ['get', ['shop']],
  ])('is told by %s that the types are missing', async (id, argv) => {
    await applyAndGrant(FILE, BOTH);
    const { exitCode, stderr } = await world.run(id, argv, BOB);
    expect(exitCode).toBe(9);
    expect(stderr).toContain('types of "shop/secret"');
  });

  it('sees only the differences that are certain', async () => {
    await applyAndGrant(FILE, BOTH);
    const diff = (file: object) => world.run('diff', ['-', '--app', 'shop'], { ...BOB, input: JSON.stringify(file) });
    expect(await diff(FILE)).toMatchObject({ exitCode: 9, stdout: '' });
    expect((await diff({ secret: { ...FILE.secret, pin: 1 } })).stdout).toBe('~ shop/secret.pin  secret\n');
  });

  it('gets no string for a number that was changed, or that a later file leaves out', async () => {
    world.znodes.put('/config/shop/secret', { acl: ALICE_ONLY });
    await world.apply({ secret: { pin: 1 } }, [], ALICE);
    await set('shop/secret.pin', '2', ALICE);
    await setAcl(BOTH, '/config/shop/secret', '/config/shop/secret/pin');
    await world.apply({ secret: { host: 'h' } }, [], BOB);
    await expectDenial();
  });

  it('can add keys without types after applying the file again, also after removing all keys', async () => {
    await applyAndGrant(FILE, grant(BOB, 'cdrwa'));
    await world.apply(FILE, [], BOB);
    await set('shop/secret.new', '6');
    expect(await world.documentOf(['shop'], BOB)).toEqual({ secret: { ...FILE.secret, new: '6' } });
    await world.run('rm', ['shop', '--recursive', '--yes'], BOB);
    await set('shop/secret.pin', '5');
    expect(await world.documentOf(['shop'], BOB)).toEqual({ secret: { pin: '5' } });
  });

  it('is not hindered by the types of a folder that was created again', async () => {
    await applyAndGrant({ secret: { pin: 1 } }, BOTH);
    await using session = await world.open(BOB.user);
    for (const path of ['/config/shop/secret/pin', '/config/shop/secret']) await session.delete(path);
    await session.create('/config/shop/secret', new Uint8Array(), { acl: BOTH });
    await set('shop/secret.pin', '5');
    expect(await world.documentOf(['shop'], BOB)).toEqual({ secret: { pin: '5' } });
  });
});

describe('the types of keys that have become secret', () => {
  const FILE = { name: 'x', db: { auth: true, password: null, none: [] } };

  it.each([
    ['a folder', 'world:anyone:cdrwa', '/config/shop/db', 'db.'],
    ['a key', 'world:anyone:cdrwa', '/config/shop/db/password', 'password'],
    ['a folder of a read-only application', 'world:anyone:r', '/config/shop/db', 'db.'],
  ])('move when the file is applied again after restricting %s', async (_title, acl, path, name) => {
    world.znodes.put('/config/shop', { acl: acl.endsWith(':r') ? [...ALICE_ONLY, ...parseAcl(acl)] : parseAcl(acl) });
    await world.apply(FILE, [], ALICE);
    await setAcl(ALICE_ONLY, path);
    await world.apply(FILE, [], ALICE);
    expect(await readOpenRecords()).not.toContain(name);
    expect(await world.documentOf(['shop'], ALICE)).toEqual(FILE);
    expect((await world.apply(FILE, [], ALICE)).stderr).not.toContain('Stored');
  });

  it('move when a key is set to the value that it has', async () => {
    await world.apply(FILE);
    await setAcl(ALICE_ONLY, '/config/shop/db');
    await world.run('set', ['shop/db.auth', '-'], { ...ALICE, input: 'true' });
    expect(await readOpenRecords()).not.toContain('auth');
  });
});

describe('the types of keys that stay secret in a folder that was opened', () => {
  it('move when the file is applied again, so that everyone gets the other keys', async () => {
    const file = { web: { port: 80 }, db: { pin: 1234, list: ['a'] } };
    world.znodes.put('/config/shop', { acl: ALICE_ONLY });
    await world.apply(file, [], ALICE);
    await setAcl(ALICE_WRITES, '/config/shop', '/config/shop/web', '/config/shop/web/port');
    await world.apply(file, [], ALICE);
    expect(await world.documentOf(['shop/web'])).toEqual(file.web);
    expect(await world.documentOf(['shop'], ALICE)).toEqual(file);
    expect(await readOpenRecords()).not.toContain('pin');
    expect((await world.apply(file, [], ALICE)).stderr).not.toContain('Stored');
  });
});

describe('the marker of a secret record', () => {
  const STATE = '/zkd/config/roots/config';
  const findMarker = (): string => world.records().find((path) => path.endsWith('.marker')) ?? '';
  async function applySecret(stateAcl = parseAcl('world:anyone:cdrwa'), secretAcl = ALICE_ONLY): Promise<void> {
    await world.run('set', ['shop/name', 'x']);
    await setAcl(stateAcl, STATE);
    world.znodes.put('/config/shop/secret', { acl: secretAcl });
    await world.apply({ secret: { host: 'h' } }, [], ALICE);
  }

  it('is ignored without its record, and removed by the next change of types', async () => {
    await applySecret();
    const marker = findMarker();
    await using session = await world.open();
    await session.delete(marker.replace('.marker', ''));
    await session.transact([{ kind: 'set', path: marker, data: Buffer.from('{"version":99}') }]);
    expect(await world.documentOf(['shop'], ALICE)).toEqual({ name: 'x', secret: { host: 'h' } });
    await world.apply({ size: 1 });
    expect(world.records()).not.toContain(marker);
  });

  it('is no more writable than the state', async () => {
    await applySecret(ALICE_WRITES);
    await using session = await world.open();
    const write = session.transact([{ kind: 'set', path: findMarker(), data: Buffer.from('{"version":99}') }]);
    expect(await failureOf(write)).toMatchObject({ code: 'denied' });
  });

  it('is left out if the ACL of the state is masked', async () => {
    await applySecret([...grant(ALICE, 'crw'), ...grant(BOB, 'cdrwa')]);
    expect(world.records()).toHaveLength(1);
  });

  it('hides no list of a user who cannot write it', async () => {
    const both = [...ALICE_ONLY, ...grant(BOB, 'cdrwa')];
    const carol = { user: 'carol:pass' };
    await applySecret(ALICE_WRITES, both);
    await setAcl([...ALICE_WRITES, ...grant(BOB, 'cdrwa')], STATE);
    await world.apply({ secret: { allow: [] } }, [], BOB);
    await setAcl([...both, ...grant(carol, 'r')], '/config/shop/secret', '/config/shop/secret/host');
    expect(await failureOf(world.documentOf(['shop'], carol))).toMatchObject({ code: 'denied' });
  });

  it('does not hinder a large change by a user to whom its ACL is masked', async () => {
    await applySecret([...ALICE_WRITES, ...grant(BOB, 'crw')], [...ALICE_ONLY, ...grant(BOB, 'cdrwa')]);
    const large = 'x'.repeat(600_000);
    await world.apply({ a: large, b: large, secret: { pin: 1 } }, [], BOB);
    expect(await world.documentOf(['shop/secret'], BOB)).toEqual({ host: 'h', pin: 1 });
  });

  it('changes alike, and so does the state, whether or not a new value fits its type', async () => {
    await applySecret();
    await world.apply({ secret: { pin: 1 } }, [], ALICE);
    await using session = await world.open();
    const readCounters = async (): Promise<number[]> => {
      const state = JSON.parse((await session.get(STATE)).data.toString()) as { typesRevision: number };
      return [state.typesRevision, (await session.get(findMarker())).stat.version];
    };
    for (const input of ['2', 'text', 'other']) {
      const before = await readCounters();
      await world.run('set', ['shop/secret.pin', '-'], { ...ALICE, input });
      expect(await readCounters()).toEqual(before.map((count) => count + 1));
    }
  });
});

describe('a user without all permissions', () => {
  it('can still apply to secrets whose ACL is masked, and change their types once they are stored', async () => {
    world.znodes.put('/config/shop', { acl: [...ALICE_ONLY, ...grant(BOB, 'rw')] });
    world.znodes.put('/config/shop/pin', { data: '1', acl: [...ALICE_ONLY, ...grant(BOB, 'rw')] });
    expect((await world.apply({ pin: 2 }, [], BOB)).stderr).toContain('No permission to store the types');
    expect(await world.documentOf(['shop'], BOB)).toEqual({ pin: '2' });
    await world.apply({ pin: 2 }, [], ALICE);
    await world.apply({ pin: true }, [], BOB);
    expect(await world.documentOf(['shop'], ALICE)).toEqual({ pin: true });
  });

  it('cannot change the type of a key that is only readable', async () => {
    world.znodes.put('/config/shop/size', { data: '1', acl: [...ALICE_ONLY, ...parseAcl('world:anyone:r')] });
    await world.apply({ size: 1, own: 2 });
    expect(await world.documentOf()).toEqual({ size: '1', own: 2 });
    await world.apply({ size: 1 }, [], ALICE);
    const result = await world.run('apply', ['-', '--yes'], { input: 'shop: {size: "1"}' });
    expect(result.exitCode).toBe(11);
    expect(await world.documentOf()).toEqual({ size: 1, own: 2 });
  });

  it('can still apply if the state allows no children', async () => {
    await world.run('set', ['shop/size', '1']);
    await setAcl(parseAcl('world:anyone:rw'), '/zkd/config/roots/config');
    expect((await world.apply({ size: 2 })).stderr).toContain('No permission to store the types');
    expect(await world.documentOf()).toEqual({ size: '2' });
  });
});
