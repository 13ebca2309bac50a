/** A tree on fakes with the files from which `znode restore` reads its past. */
import { expect } from 'vitest';
import { formatLog, type NewTransaction } from '../../../src/zookeeper/files/transaction-log.js';
import { formatHex, parentPath, type AclEntry } from '../../../src/zookeeper/index.js';
import { nextSequenceOf } from '../../../src/zookeeper/sequence-numbers.js';
import { openFakeSession } from '../../fakes/fake-session.js';
import { snapshotOf, stepsOf, writeFolder, type Step } from '../data-files.js';
import type { RunOptions } from '../run-command.js';
import { useFolder } from './backup-world.js';
import { createZnodeWorld } from './znode-world.js';

export const app = stepsOf(0xan);
export const admin = stepsOf(0xbn);
export const other = stepsOf(0xcn);
export const CONFIRM = { tty: true, columns: 400, env: { NO_COLOR: '1' }, answer: () => true };

/** Returns the function that creates a tree with these paths, each with its path as its data. */
export function useLoggedTrees(): (...paths: string[]) => LoggedTree {
  const inFolder = useFolder();
  return (...paths) => new LoggedTree(() => inFolder('logged'), paths);
}

/** A tree in memory whose changes are also written to a transaction log, which ends now. */
export class LoggedTree {
  readonly world = createZnodeWorld();
  readonly znodes = this.world.znodes;
  snapshot = snapshotOf('root');
  timeMs = 0;
  zxid = 1n;
  readonly #transactions: NewTransaction[] = [];

  constructor(
    private readonly folder: () => string,
    paths: readonly string[],
  ) {
    this.znodes.put('/app', { data: 'root' });
    for (const client of [app, admin, other]) this.log(client.open());
    for (const path of paths) this.put(path, path);
  }

  log(step: Step) {
    this.#transactions.push({ ...step, zxid: this.zxid++, timeMs: this.timeMs });
  }

  has = (path: string) => this.znodes.tree.stat(path) !== null;
  pathsIn = (root: string) => this.znodes.tree.paths.filter((path) => `${path}/`.startsWith(`${root}/`)).sort();

  counterOf(path: string) {
    const stat = this.znodes.tree.stat(path);
    return stat ? nextSequenceOf(stat) : 0;
  }

  put(path: string, data: string, client = app) {
    const parent = parentPath(path) ?? '/';
    if (!this.has(parent)) this.put(parent, '', client);
    this.log(this.has(path) ? client.set(path, data) : client.create(path, data, false, this.counterOf(parent) + 1));
    this.znodes.put(path, { data });
  }

  /** Creates an ephemeral znode for `app`, and returns the session that keeps it. */
  async putEphemeral(path: string, data: string) {
    const session = await openFakeSession(this.znodes);
    this.log(app.create(path, data, true, this.counterOf(parentPath(path) ?? '/') + 1));
    await session.create(path, Buffer.from(data), { mode: 'ephemeral' });
    // The tree in memory has its own zxids, and the later changes must follow those.
    const { czxid = '0' } = this.znodes.tree.stat(path) ?? {};
    while (this.zxid <= BigInt(czxid)) this.elect();
    return session;
  }

  /** The zxid of the last transaction. */
  get lastZxid() {
    return formatHex(this.zxid - 1n);
  }

  /** Replaces the ACL of a znode, and returns the zxid of that change. */
  async setAcl(path: string, acl: readonly AclEntry[], client = admin) {
    const zxid = formatHex(this.zxid);
    const session = await openFakeSession(this.znodes);
    await session.setAcl(path, acl);
    this.log(client.setAcl(path, acl));
    return zxid;
  }

  async readAcl(path: string) {
    const session = await openFakeSession(this.znodes);
    const { acl } = await session.getAcl(path);
    return acl;
  }

  /** Deletes a tree, and returns the zxid of its first delete. */
  remove(root: string, client = admin) {
    const first = formatHex(this.zxid);
    for (const path of this.pathsIn(root).reverse()) {
      this.log(client.delete(path));
      this.znodes.remove(path);
    }
    return first;
  }

  /** Starts a new epoch. */
  elect() {
    this.zxid = (((this.zxid >> 32n) + 1n) << 32n) + 1n;
  }

  get files() {
    const offset = Date.now() - this.timeMs;
    const log = formatLog(this.#transactions.map((one) => ({ ...one, timeMs: one.timeMs + offset })));
    return { 'snapshot.0': this.snapshot, 'log.1': Buffer.concat([log, Buffer.alloc(100)]) };
  }

  async restore(line: string, options?: RunOptions) {
    const folder = await writeFolder(this.folder(), this.files);
    return this.world.run('restore', [...line.split(' '), '--from-dir', folder], options);
  }

  /** Returns what `znode history` prints after the changes. */
  async readAdvice(path = '/app') {
    const folder = await writeFolder(this.folder(), this.files);
    return (await this.world.run('history', [path, '--recursive', '--from-dir', folder])).stderr;
  }

  undo = (zxid: string, path = '/app') => this.restore(`${path} --deleted --before ${zxid} --yes`);

  /** Runs each restore that a text suggests, and returns their number. */
  async follow(text: string) {
    const lines = Array.from(text.matchAll(/zkd znode restore (.*)/g), ([, line = '']) => line.split(' '));
    for (const argv of lines) expect(await this.world.run('restore', argv, CONFIRM)).toMatchObject({ exitCode: 0 });
    return lines.length;
  }
}
