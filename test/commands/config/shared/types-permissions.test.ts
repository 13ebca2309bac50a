import { beforeEach, describe, expect, it } from 'vitest';
import { digestId, parseAcl, type AclEntry } from '../../../../src/zookeeper/index.js';
import { failureOf } from '../../../support/failure-of.js';
import { createTypedWorld } from '../../../support/worlds/typed-world.js';

const ALICE = { user: 'alice:pass' };
const BOB = { user: 'bob:pass' };
const grant = ({ user }: { user: string }, permissions: string): readonly AclEntry[] =>
  parseAcl(`digest:${digestId(user)}:${permissions}`);
const ALICE_ONLY = grant(ALICE, 'cdrwa');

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
    expect(await readOpenRecords()).toBe('');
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
