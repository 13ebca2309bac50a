/** `znode restore --lost-writes` on a server that has started from its snapshot, which has only `/app`. */
import { beforeEach, describe, expect, it } from 'vitest';
import { OPEN_ACL, parseAcl } from '../../../src/zookeeper/index.js';
import { openFakeSession } from '../../fakes/fake-session.js';
import { snapshotOf, type Step } from '../../support/data-files.js';
import { app, CONFIRM, useLoggedTrees, type LoggedTree } from '../../support/worlds/logged-tree.js';

const createTree = useLoggedTrees();
const LOGGED_ACL = parseAcl('world:anyone:crwa');
const LATER_ACL = parseAcl('world:anyone:rwa');

let tree: LoggedTree;

beforeEach(() => {
  tree = createTree();
  tree.snapshot = snapshotOf('root', { ctime: Date.parse(tree.znodes.tree.stat('/app')?.ctime ?? '') });
});

/** Adds changes to the log, but not to the live tree. */
const lose = (...steps: Step[]): void => steps.forEach((step) => tree.log(step));
const setLiveAcl = async (): Promise<unknown> => (await openFakeSession(tree.znodes)).setAcl('/app', LATER_ACL);

async function restore(path = '/'): Promise<unknown> {
  const { exitCode, stdout, stderr } = await tree.restore(`${path} --lost-writes --yes --json`);
  expect(exitCode, stderr).toBe(0);
  return (JSON.parse(stdout) as { lostWrites: unknown }).lostWrites;
}

describe('a restore of lost writes', () => {
  it('repeats creations, and changes of data and ACLs, and then has nothing left to do', async () => {
    lose(app.set('/app', 'lost'), app.setAcl('/app', LOGGED_ACL), app.create('/app/a', 'one'), app.create('/app/a/b'));
    expect(await restore()).toEqual({ kept: [], lostDeletes: [] });
    expect(['/app', '/app/a', '/app/a/b'].map((path) => tree.znodes.text(path))).toEqual(['lost', 'one', '']);
    expect(await tree.readAcl('/app')).toEqual(LOGGED_ACL);
    expect((await tree.restore('/ --lost-writes')).stdout).toContain('nothing to do');
  });

  it('writes nothing in a dry run, and lists what it would keep', async () => {
    lose(app.set('/app', 'lost'), app.create('/orders'));
    tree.znodes.put('/app', { data: 'later' });
    const { stdout, stderr } = await tree.restore('/ --lost-writes --dry-run');
    expect(stdout).toMatch(/^\+ \/orders\n/);
    expect(stderr).toContain('/app keeps its current data');
    expect(tree.has('/orders')).toBe(false);
  });

  it('leaves a znode alone that the logs have not changed', async () => {
    lose(app.create('/orders'));
    tree.znodes.put('/app', { data: 'later' });
    await setLiveAcl();
    expect(await restore()).toEqual({ kept: [], lostDeletes: [] });
    expect([tree.znodes.text('/app'), await tree.readAcl('/app')]).toEqual(['later', LATER_ACL]);
  });

  it("keeps an ACL that a client has changed, and set back to the snapshot's", async () => {
    const original = await tree.readAcl('/app');
    lose(app.setAcl('/app', LOGGED_ACL));
    await setLiveAcl();
    await (await openFakeSession(tree.znodes)).setAcl('/app', original);
    expect(await restore()).toMatchObject({ kept: [{ path: '/app', reason: 'changed', fields: ['acl'] }] });
    expect(await tree.readAcl('/app')).toEqual(original);
  });

  it("raises the version of data that the logs have set back to the snapshot's, so that older logs keep it", async () => {
    lose(app.set('/app', 'on', 1), app.set('/app', 'root', 2));
    await restore();
    expect([tree.znodes.text('/app'), tree.znodes.tree.stat('/app')?.version]).toEqual(['root', 1]);
    expect((await tree.restore('/ --lost-writes')).stdout).toContain('nothing to do');
  });

  it.each(['later', 'root'])('keeps the data "%s" of a later write, but restores the ACL', async (data) => {
    lose(app.set('/app', 'lost'), app.setAcl('/app', LOGGED_ACL));
    tree.znodes.put('/app', { data });
    expect(await restore()).toMatchObject({ kept: [{ path: '/app', reason: 'changed', fields: ['data'] }] });
    expect([tree.znodes.text('/app'), await tree.readAcl('/app')]).toEqual([data, LOGGED_ACL]);
  });

  it('keeps a later ACL, but restores the data', async () => {
    lose(app.set('/app', 'lost'), app.setAcl('/app', LOGGED_ACL));
    await setLiveAcl();
    expect(await restore()).toMatchObject({ kept: [{ path: '/app', reason: 'changed', fields: ['acl'] }] });
    expect([tree.znodes.text('/app'), await tree.readAcl('/app')]).toEqual(['lost', LATER_ACL]);
  });

  it('keeps a znode that was created again, and restores its children', async () => {
    lose(app.create('/orders', 'lost'), app.setAcl('/orders', LOGGED_ACL), app.create('/orders/first'));
    tree.znodes.put('/orders', { data: 'later' });
    expect(await restore()).toMatchObject({ kept: [{ path: '/orders', fields: ['data', 'acl'] }] });
    expect([tree.znodes.text('/orders'), await tree.readAcl('/orders')]).toEqual(['later', OPEN_ACL]);
    expect(tree.has('/orders/first')).toBe(true);
  });

  it("keeps a znode that was deleted, and created again with the snapshot's data and ACL", async () => {
    tree.snapshot = snapshotOf('root', { ctime: 1000 });
    lose(app.set('/app', 'lost'), app.setAcl('/app', LOGGED_ACL));
    expect(await restore()).toMatchObject({ kept: [{ path: '/app', reason: 'changed', fields: ['data', 'acl'] }] });
    expect([tree.znodes.text('/app'), await tree.readAcl('/app')]).toEqual(['root', OPEN_ACL]);
  });

  it('brings back no znode of the snapshot that was deleted since, not even as a parent', async () => {
    lose(app.set('/app', 'lost'), app.create('/app/a'), app.create('/app/a/b'));
    tree.znodes.remove('/app');
    const kept = [{ reason: 'deleted' }, { reason: 'no-parent' }, { path: '/app/a/b', reason: 'no-parent' }];
    expect(await restore()).toMatchObject({ kept });
    expect(await tree.restore('/app/a --lost-writes --yes')).toMatchObject({ exitCode: 3 });
    expect(tree.has('/app')).toBe(false);
  });

  it('lists a lost delete, and deletes nothing', async () => {
    lose(app.create('/job'), app.delete('/job'), app.create('/lock', '', true), app.delete('/app'));
    expect(await restore()).toEqual({ kept: [], lostDeletes: ['/app'] });
    expect(['/app', '/job', '/lock'].map(tree.has)).toEqual([true, false, false]);
  });

  it('raises the sequence counter of a parent above its lost children', async () => {
    lose(app.create('/app/item-0000000006', '', false, 7), app.delete('/app/item-0000000006'));
    await restore();
    expect(tree.counterOf('/app')).toBe(7);
  });

  it('keeps what a client writes while the user reads the prompt', async () => {
    lose(app.set('/app', 'lost'));
    const answer = (): boolean => {
      tree.znodes.put('/app', { data: 'later' });
      return true;
    };
    expect(await tree.restore('/ --lost-writes', { ...CONFIRM, answer })).toMatchObject({ exitCode: 9 });
    expect(tree.znodes.text('/app')).toBe('later');
  });

  it('exits with 9 if an ACL hides a znode that the logs have changed', async () => {
    lose(app.set('/app', 'lost'));
    await (await openFakeSession(tree.znodes)).setAcl('/app', parseAcl('world:anyone:w'));
    const { exitCode, stderr } = await tree.restore('/ --lost-writes --yes');
    expect([exitCode, stderr]).toEqual([9, expect.stringContaining('/app cannot be read')]);
  });

  it("refuses logs that have the zxid of the snapshot's last write at another time", async () => {
    tree.snapshot = snapshotOf('root', { mzxid: 2n, mtime: 1000 });
    lose(app.set('/app', 'foreign'));
    expect(await tree.restore('/ --lost-writes --yes')).toMatchObject({ exitCode: 12 });
    expect(tree.znodes.text('/app')).toBe('root');
  });

  it('requires files, and cannot be used with --prune', async () => {
    expect(await tree.world.run('restore', ['/', '--lost-writes'])).toMatchObject({ exitCode: 2 });
    expect(await tree.restore('/ --lost-writes --prune')).toMatchObject({ exitCode: 2 });
  });
});
