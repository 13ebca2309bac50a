/** Where the change that `znode restore --changed` undoes starts and ends. */
import { describe, expect, it } from 'vitest';
import { formatHex, OPEN_ACL, parseAcl } from '../../../src/zookeeper/index.js';
import { admin, app, other, useLoggedTrees, type LoggedTree } from '../../support/worlds/logged-tree.js';

const createTree = useLoggedTrees();
const WRONG_ACL = parseAcl('world:anyone:rwa');
const OTHER_ACL = parseAcl('world:anyone:ra');

type Event = (tree: LoggedTree) => unknown;

const undo = (tree: LoggedTree, zxid: string, path = '/app') =>
  tree.restore(`${path} --changed --before ${zxid} --yes`);

describe('the undo of a recursive change of ACLs', () => {
  /** Sets the same ACL on `/app/a` and `/app/b`, and returns the zxid of the first write. */
  async function changeAclsAround(tree: LoggedTree, event: Event): Promise<string> {
    const zxid = await tree.setAcl('/app/a', WRONG_ACL);
    await event(tree);
    await tree.setAcl('/app/b', WRONG_ACL);
    return zxid;
  }

  it.each<[string, Event]>([
    ['another session writes to the tree', (tree) => tree.put('/app/c', 'later', app)],
    ['another session ends', (tree) => tree.log(other.close())],
    ['its session writes outside the tree', (tree) => tree.put('/elsewhere', '', admin)],
    ['its session pauses for three seconds', (tree) => (tree.timeMs += 3000)],
  ])('covers all znodes if %s in between', async (_, event) => {
    const tree = createTree('/app/a', '/app/b', '/app/c');
    const zxid = await changeAclsAround(tree, event);
    expect(await undo(tree, zxid)).toMatchObject({ exitCode: 0 });
    expect(await tree.readAcl('/app/a')).toEqual(OPEN_ACL);
    expect(await tree.readAcl('/app/b')).toEqual(OPEN_ACL);
  });

  it.each<[string, Event]>([
    ['writes data to the tree', (tree) => tree.put('/app/c', 'later', admin)],
    ['sets another ACL', (tree) => tree.setAcl('/app/c', OTHER_ACL)],
    ['pauses for more than three seconds', (tree) => (tree.timeMs += 3001)],
  ])('ends where its session %s', async (_, event) => {
    const tree = createTree('/app/a', '/app/b', '/app/c');
    const zxid = await changeAclsAround(tree, event);
    expect(await undo(tree, zxid)).toMatchObject({ exitCode: 0 });
    expect(await tree.readAcl('/app/a')).toEqual(OPEN_ACL);
    expect(await tree.readAcl('/app/b')).toEqual(WRONG_ACL);
  });

  it('keeps the same ACL on a znode that another session has changed in between', async () => {
    const tree = createTree('/app/a', '/app/b', '/app/c');
    const zxid = await changeAclsAround(tree, () => tree.setAcl('/app/c', WRONG_ACL, other));
    expect(await undo(tree, zxid)).toMatchObject({ exitCode: 0 });
    expect(await tree.readAcl('/app/b')).toEqual(OPEN_ACL);
    expect(await tree.readAcl('/app/c')).toEqual(WRONG_ACL);
  });
});

describe('the undo of a change of ACLs, for an ephemeral znode,', () => {
  const LEADER = '/app/leader';

  async function lockOut() {
    const tree = createTree();
    const owner = await tree.putEphemeral(LEADER, 'me');
    const zxid = await tree.setAcl('/app', WRONG_ACL);
    await tree.setAcl(LEADER, WRONG_ACL);
    return { tree, owner, zxid };
  }

  it('restores the ACL, and keeps the owner and the later data', async () => {
    const { tree, owner, zxid } = await lockOut();
    await owner.set(LEADER, Buffer.from('later'));
    const { exitCode, stdout, stderr } = await undo(tree, zxid);
    expect([exitCode, await tree.readAcl(LEADER), tree.znodes.text(LEADER)]).toEqual([0, OPEN_ACL, 'later']);
    expect(tree.znodes.tree.stat(LEADER)?.ephemeralOwner).toBe(owner.id);
    expect(stdout).toContain('/app: 2 changed (');
    expect(stderr).not.toContain('are kept');
  });

  it('is suggested and works if no other znode has changed', async () => {
    const tree = createTree();
    await tree.putEphemeral(LEADER, 'me');
    await tree.setAcl(LEADER, WRONG_ACL);
    expect(await tree.follow(await tree.readAdvice())).toBe(1);
    expect(await tree.readAcl(LEADER)).toEqual(OPEN_ACL);
  });

  it('does not create it after its session has ended', async () => {
    const { tree, owner, zxid } = await lockOut();
    await owner.close();
    expect([(await undo(tree, zxid)).exitCode, tree.has(LEADER)]).toEqual([0, false]);
  });

  it('keeps a later ACL, and exits with 9', async () => {
    const { tree, zxid } = await lockOut();
    await tree.setAcl(LEADER, OTHER_ACL, other);
    expect([(await undo(tree, zxid)).exitCode, await tree.readAcl(LEADER)]).toEqual([9, OTHER_ACL]);
  });

  it('keeps a persistent znode that has taken its name', async () => {
    const { tree, owner, zxid } = await lockOut();
    await owner.close();
    tree.znodes.put(LEADER, { data: 'persistent' });
    expect([(await undo(tree, zxid)).exitCode, tree.znodes.text(LEADER)]).toEqual([0, 'persistent']);
  });
});

it('the undo of a change that needs several transactions covers those after the write of another session', async () => {
  const tree = createTree('/app/a', '/app/b', '/app/c');
  const data = 'x'.repeat(50_000);
  const setInTransaction = (path: string): void => {
    tree.log(admin.multi(admin.set(path, data)));
    tree.znodes.put(path, { data });
  };
  const zxid = formatHex(tree.zxid);
  setInTransaction('/app/a');
  tree.put('/app/c', 'later', app);
  setInTransaction('/app/b');
  expect(await undo(tree, zxid)).toMatchObject({ exitCode: 0 });
  const values = ['/app/a', '/app/b', '/app/c'].map((path) => tree.znodes.text(path));
  expect(values).toEqual(['/app/a', '/app/b', 'later']);
});

describe('a gap in the logs after a change', () => {
  function addGap(tree: LoggedTree): void {
    tree.zxid += 1n;
    tree.put('/app/later', '');
  }

  it('stops the undo if the change may continue there', async () => {
    const tree = createTree('/app/a');
    const zxid = await tree.setAcl('/app/a', WRONG_ACL);
    addGap(tree);
    expect(await undo(tree, zxid)).toMatchObject({ exitCode: 12 });
    expect(await tree.readAcl('/app/a')).toEqual(WRONG_ACL);
  });

  it('does not stop the undo if the session has ended before it', async () => {
    const tree = createTree('/app/a');
    const zxid = await tree.setAcl('/app/a', WRONG_ACL);
    tree.log(admin.close());
    addGap(tree);
    expect(await undo(tree, zxid)).toMatchObject({ exitCode: 0 });
    expect(await tree.readAcl('/app/a')).toEqual(OPEN_ACL);
  });

  it('does not stop the undo if the logs show a long pause before it', async () => {
    const tree = createTree('/app/a');
    const zxid = await tree.setAcl('/app/a', WRONG_ACL);
    tree.timeMs += 60_000;
    tree.put('/elsewhere', '', app);
    addGap(tree);
    expect(await undo(tree, zxid)).toMatchObject({ exitCode: 0 });
    expect(await tree.readAcl('/app/a')).toEqual(OPEN_ACL);
  });

  it('does not stop the undo of a single value', async () => {
    const tree = createTree('/app/a');
    const zxid = formatHex(tree.zxid);
    tree.put('/app/a', 'wrong', admin);
    addGap(tree);
    expect(await undo(tree, zxid)).toMatchObject({ exitCode: 0 });
    expect(tree.znodes.text('/app/a')).toBe('/app/a');
  });
});
