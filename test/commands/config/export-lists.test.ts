import { beforeEach, describe, expect, it } from 'vitest';
import { digestId, parseAcl } from '../../../src/zookeeper/index.js';
import { createTypedWorld } from '../../support/worlds/typed-world.js';

const ALICE = { user: 'alice:pass' };
const ALICE_ONLY = parseAcl(`digest:${digestId(ALICE.user)}:cdrwa`);

let world: ReturnType<typeof createTypedWorld>;
beforeEach(() => {
  world = createTypedWorld();
});

describe('the export of a list', () => {
  it.each([
    ['the first element', ['a', 'b'], ['urls[0]']],
    ['the last element', ['a', 'b'], ['urls[1]']],
    ['every element', ['a', 'b'], ['urls[0]', 'urls[1]']],
    ['the only field of the last element', [{ host: 'a' }, { host: 'b' }], ['urls[1]/host']],
    ['a whole inner list', [['a'], ['b']], ['urls[1][0]']],
  ])('changes nothing if %s is not readable', async (_, urls, names) => {
    await world.apply({ urls, size: 1 });
    await using session = await world.open(ALICE.user);
    for (const name of names) await session.setAcl(`/config/shop/${name}`, ALICE_ONLY);
    const { stdout: input } = await world.run('export', []);
    expect((await world.run('apply', ['-', '--yes'], { ...ALICE, input })).stdout).toContain('Nothing to do');
    expect((await world.run('apply', ['-', '--prune'], { input })).stdout).toContain('Nothing to do');
    expect(await world.documentOf(['shop'], ALICE)).toEqual({ urls, size: 1 });
  });

  it.each([
    ['open', ['a', 'b', 'c'], 'keys[0]'],
    ['secret', ['a', 'b', 'c'], 'keys[1]'],
    ['open', [['a', 'b'], ['c']], 'keys[0][0]'],
    ['open', [{ ids: [1, 2] }], 'keys[0].ids[0]'],
  ])('changes nothing if the %s list %j has lost %s', async (folder, keys, removed) => {
    world.znodes.put('/config/shop/secret', { acl: ALICE_ONLY });
    await world.apply({ secret: { pin: 1 } }, [], ALICE);
    await world.apply({ [folder]: { keys } }, [], ALICE);
    expect(await world.run('rm', ['shop', `${folder}.${removed}`], ALICE)).toMatchObject({ exitCode: 0 });
    const { stdout: input } = await world.run('export', [], ALICE);
    expect(await world.run('diff', ['-'], { ...ALICE, input })).toMatchObject({ exitCode: 0, stdout: '' });
    expect((await world.run('apply', ['-', '--prune'], { ...ALICE, input })).stdout).toContain('Nothing to do');
  });
});
