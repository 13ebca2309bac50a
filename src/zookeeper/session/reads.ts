/** The read requests of a session. */
import { OPEN_ACL, toAcl } from '../acl.js';
import type { RawAcl, RawChildren, RawNode, WithStat } from '../client.js';
import { codeError, type ZnodeOperation } from '../errors.js';
import { joinPath, KEEPER_ROOT } from '../paths.js';
import type { Identity, NodeAcl, NodeChange, NodeChildren, NodeData, Stat, TreeWatch, Watch } from '../port.js';
import type { Send, SessionConnection } from './session-connection.js';
import type { SessionRequests } from './session-requests.js';
import { toStat } from '../stat.js';
import { watchedState } from '../watches.js';

const NO_NODE = -101;
/** The codes for unsupported tree watches: -6 before 3.6, and -5 (malformed request) with `WatchManagerOptimized`. */
const NO_TREE_WATCHES: readonly number[] = [-6, -5];

export class Reads {
  readonly #connection: SessionConnection;
  readonly #requests: SessionRequests;
  readonly #chroot: string;

  constructor(connection: SessionConnection, requests: SessionRequests, chroot: string | null) {
    this.#connection = connection;
    this.#requests = requests;
    this.#chroot = chroot ?? '/';
  }

  get(operation: ZnodeOperation, deadline: number): Promise<NodeData> {
    const { verb, path } = operation;
    const reading = this.#requests.requireResponse<RawNode, NodeData>(
      { verb, path, deadline, send: (client, done) => client.get(path, false, done) },
      ({ data, stat }) => ({ data, stat: toStat(stat) }),
    );
    if (!this.#hidesChildren(path)) return reading;
    return reading.then(async ({ data, stat }) => ({
      data,
      stat: await this.#countChildren(stat, operation, deadline),
    }));
  }

  exists(operation: ZnodeOperation, deadline: number): Promise<Stat | null> {
    const { verb, path } = operation;
    const send: Send<Partial<WithStat>> = (client, done) =>
      client.exists(path, false, (code, response) => (code === NO_NODE ? done(0, {}) : done(code, response)));
    const reading = this.#requests.requireResponse({ verb, path, deadline, send }, ({ stat }) =>
      stat ? toStat(stat) : null,
    );
    if (!this.#hidesChildren(path)) return reading;
    return reading.then((stat) => stat && this.#countChildren(stat, operation, deadline));
  }

  /** Whether the server reports 0 children for this znode although it has some, so that a walk would skip them. */
  #hidesChildren(path: string): boolean {
    return this.#connection.isKeeper && joinPath(this.#chroot, path) === KEEPER_ROOT;
  }

  async #countChildren(stat: Stat, operation: ZnodeOperation, deadline: number): Promise<Stat> {
    const { children } = await this.children(operation, deadline);
    return { ...stat, numChildren: children.length };
  }

  children(operation: ZnodeOperation, deadline: number): Promise<NodeChildren> {
    const { verb, path } = operation;
    return this.#requests.requireResponse<RawChildren, NodeChildren>(
      { verb, path, deadline, send: (client, done) => client.children(path, false, done) },
      ({ names, stat }) => ({ children: names.sort(), stat: toStat(stat) }),
    );
  }

  getAcl(operation: ZnodeOperation, deadline: number): Promise<NodeAcl> {
    const { verb, path } = operation;
    return this.#requests.requireResponse<RawAcl, NodeAcl>(
      { verb, path, deadline, send: (client, done) => client.getAcl(path, done) },
      ({ acl, stat }) => ({
        // ClickHouse Keeper stores no entry for an open znode. ZooKeeper, too, lets an empty ACL allow everything.
        acl: acl.length === 0 ? OPEN_ACL : toAcl(acl),
        stat: toStat(stat),
      }),
    );
  }

  async countBelow(operation: ZnodeOperation, deadline: number): Promise<number | null> {
    const { response } = await this.#requests.send<number>({
      ...operation,
      deadline,
      send: (client, done) => (client.countBelow ? client.countBelow(operation.path, done) : done(0)),
    });
    return response ?? null;
  }

  async listIdentities(operation: ZnodeOperation, deadline: number): Promise<readonly Identity[] | null> {
    const { response } = await this.#requests.send<readonly Identity[]>({
      ...operation,
      deadline,
      send: (client, done) => (client.whoAmI ? client.whoAmI(done) : done(0)),
    });
    return response ?? null;
  }

  async watchNode(
    operation: ZnodeOperation,
    deadline: number,
    isExpected: boolean,
  ): Promise<{ readonly node: NodeData | null; readonly watch: Watch }> {
    const { path } = operation;
    for (;;) {
      let watch: Watch | undefined;
      const { code, response } = await this.#requests.send<RawNode>({
        ...operation,
        deadline,
        send: (client, done) =>
          client.get(path, true, (code, found) => {
            // Register the watch now, because the next packet may already be its event.
            if (code === 0) watch = this.#connection.watches.add('node', path, watchedState('node', found?.stat));
            done(code, found);
          }),
      });
      if (watch && response) return { node: { data: response.data, stat: toStat(response.stat) }, watch };
      if (code !== NO_NODE || isExpected) throw codeError(code, operation);
      const creationWatch = await this.#watchAbsence(operation, deadline);
      if (creationWatch) return { node: null, watch: creationWatch };
    }
  }

  /** Sets a watch on a node that does not exist. Returns undefined if it has been created meanwhile. */
  async #watchAbsence(operation: ZnodeOperation, deadline: number): Promise<Watch | undefined> {
    const { path } = operation;
    let watch: Watch | undefined;
    const { code } = await this.#requests.send({
      ...operation,
      deadline,
      send: (client, done) =>
        client.exists(path, true, (code) => {
          if (code === NO_NODE) watch = this.#connection.watches.add('node', path, watchedState('node', null));
          done(code);
        }),
    });
    if (code !== 0 && code !== NO_NODE) throw codeError(code, operation);
    return watch;
  }

  async watchChildren(operation: ZnodeOperation, deadline: number): Promise<NodeChildren & { readonly watch: Watch }> {
    const { path } = operation;
    let watch: Watch | undefined;
    const { code, response } = await this.#requests.send<RawChildren>({
      ...operation,
      deadline,
      send: (client, done) =>
        client.children(path, true, (code, found) => {
          if (code === 0) watch = this.#connection.watches.add('children', path, watchedState('children', found?.stat));
          done(code, found);
        }),
    });
    if (!watch || !response) throw codeError(code, operation);
    return { children: response.names.sort(), stat: toStat(response.stat), watch };
  }

  /** Sets a watch on a tree. Returns null if the server or the client does not support such watches. */
  async watchTree(
    operation: ZnodeOperation,
    deadline: number,
    onChange: (change: NodeChange) => void,
  ): Promise<TreeWatch | null> {
    const { path } = operation;
    const { watches } = this.#connection;
    let connection: Watch | undefined;
    const { code, response } = await this.#requests.send<bigint>({
      ...operation,
      deadline,
      send: (client, done) =>
        client.watchTree(path, (code, zxid) => {
          // Register the watch now, because the next packet may already be its event.
          if (code === 0) connection = watches.addTree(path, onChange);
          done(code, zxid);
        }),
    });
    if (NO_TREE_WATCHES.includes(code)) return null;
    if (!connection || response === undefined) throw codeError(code, operation);
    return { zxid: response, connection };
  }
}
