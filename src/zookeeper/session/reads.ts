/** The read requests of a session. */
import { toAcl } from '../acl.js';
import type { RawAcl, RawChildren, RawNode, WithStat } from '../client.js';
import { codeError, type ZnodeOperation } from '../errors.js';
import type { NodeAcl, NodeChange, NodeChildren, NodeData, Stat, TreeWatch, Watch } from '../port.js';
import type { SessionConnection } from './session-connection.js';
import type { SessionRequests } from './session-requests.js';
import { toStat } from '../stat.js';
import { watchedState } from '../watches.js';

const NO_NODE = -101;
/** Servers before 3.6 do not know the request. With `WatchManagerOptimized` they call it malformed. */
const NO_TREE_WATCHES: readonly number[] = [-6, -5];

export class Reads {
  readonly #connection: SessionConnection;
  readonly #requests: SessionRequests;

  constructor(connection: SessionConnection, requests: SessionRequests) {
    this.#connection = connection;
    this.#requests = requests;
  }

  get(asked: ZnodeOperation, deadline: number): Promise<NodeData> {
    const { verb, path } = asked;
    return this.#requests.requireAnswer<RawNode, NodeData>(
      { verb, path, deadline, send: (client, done) => client.get(path, false, done) },
      ({ data, stat }) => ({ data, stat: toStat(stat) }),
    );
  }

  async exists(asked: ZnodeOperation, deadline: number): Promise<Stat | null> {
    const { path } = asked;
    const { code, answer } = await this.#requests.send<WithStat>({
      ...asked,
      deadline,
      send: (client, done) => client.exists(path, false, done),
    });
    if (code === NO_NODE) return null;
    if (code !== 0 || !answer) throw codeError(code, asked);
    return toStat(answer.stat);
  }

  children(asked: ZnodeOperation, deadline: number): Promise<NodeChildren> {
    const { verb, path } = asked;
    return this.#requests.requireAnswer<RawChildren, NodeChildren>(
      { verb, path, deadline, send: (client, done) => client.children(path, false, done) },
      ({ names, stat }) => ({ children: names.sort(), stat: toStat(stat) }),
    );
  }

  getAcl(asked: ZnodeOperation, deadline: number): Promise<NodeAcl> {
    const { verb, path } = asked;
    return this.#requests.requireAnswer<RawAcl, NodeAcl>(
      { verb, path, deadline, send: (client, done) => client.getAcl(path, done) },
      ({ acl, stat }) => ({
        acl: toAcl(acl),
        stat: toStat(stat),
      }),
    );
  }

  async countBelow(asked: ZnodeOperation, deadline: number): Promise<number | null> {
    const { answer } = await this.#requests.send<number>({
      ...asked,
      deadline,
      send: (client, done) => (client.countBelow ? client.countBelow(asked.path, done) : done(0)),
    });
    return answer ?? null;
  }

  async watchNode(
    asked: ZnodeOperation,
    deadline: number,
    isExpected: boolean,
  ): Promise<{ readonly node: NodeData | null; readonly watch: Watch }> {
    const { path } = asked;
    for (;;) {
      let watch: Watch | undefined;
      const { code, answer } = await this.#requests.send<RawNode>({
        ...asked,
        deadline,
        send: (client, done) =>
          client.get(path, true, (code, found) => {
            // Register the watch before the next answer is processed, which may be its event.
            if (code === 0) watch = this.#connection.watches.add('node', path, watchedState('node', found?.stat));
            done(code, found);
          }),
      });
      if (watch && answer) return { node: { data: answer.data, stat: toStat(answer.stat) }, watch };
      if (code !== NO_NODE || isExpected) throw codeError(code, asked);
      const awaited = await this.#watchAbsence(asked, deadline);
      if (awaited) return { node: null, watch: awaited };
    }
  }

  /** Sets a watch on a node that does not exist. Returns undefined if it has been created meanwhile. */
  async #watchAbsence(asked: ZnodeOperation, deadline: number): Promise<Watch | undefined> {
    const { path } = asked;
    let watch: Watch | undefined;
    const { code } = await this.#requests.send({
      ...asked,
      deadline,
      send: (client, done) =>
        client.exists(path, true, (code) => {
          if (code === NO_NODE) watch = this.#connection.watches.add('node', path, watchedState('node', null));
          done(code);
        }),
    });
    if (code !== 0 && code !== NO_NODE) throw codeError(code, asked);
    return watch;
  }

  async watchChildren(asked: ZnodeOperation, deadline: number): Promise<NodeChildren & { readonly watch: Watch }> {
    const { path } = asked;
    let watch: Watch | undefined;
    const { code, answer } = await this.#requests.send<RawChildren>({
      ...asked,
      deadline,
      send: (client, done) =>
        client.children(path, true, (code, found) => {
          if (code === 0) watch = this.#connection.watches.add('children', path, watchedState('children', found?.stat));
          done(code, found);
        }),
    });
    if (!watch || !answer) throw codeError(code, asked);
    return { children: answer.names.sort(), stat: toStat(answer.stat), watch };
  }

  /** Returns null if the server or the client does not support such watches. */
  async watchTree(
    asked: ZnodeOperation,
    deadline: number,
    onChange: (change: NodeChange) => void,
  ): Promise<TreeWatch | null> {
    const { path } = asked;
    const { watches } = this.#connection;
    let connection: Watch | undefined;
    const { code, answer } = await this.#requests.send<bigint>({
      ...asked,
      deadline,
      send: (client, done) =>
        client.watchTree(path, (code, zxid) => {
          // Register the watch before the next answer is processed, which may be its event.
          if (code === 0) connection = watches.addTree(path, onChange);
          done(code, zxid);
        }),
    });
    if (NO_TREE_WATCHES.includes(code)) return null;
    if (!connection || answer === undefined) throw codeError(code, asked);
    return { zxid: answer, connection };
  }
}
