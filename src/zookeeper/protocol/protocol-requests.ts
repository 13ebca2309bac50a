/** Translates the requests of a session into packets of ZooKeeper's protocol. */
import type { Authentication } from './authentication.js';
import type {
  ClientRequests,
  CreateParameters,
  Callback,
  RawAcl,
  RawChildren,
  RawNode,
  SaslProblem,
  WithStat,
} from '../client.js';
import {
  CONTAINER_FLAG,
  createPacket,
  createWithStatPacket,
  deletePacket,
  pathPacket,
  readPacket,
  setAclPacket,
  setPacket,
  transactionPacket,
  watchTreePacket,
  whoAmIPacket,
} from './jute.js';
import type { PacketReader } from './packet-reader.js';
import { stripChroot, addChroot } from '../paths.js';
import type { AclEntry, Identity, TransactionStep } from '../port.js';
import { UNIMPLEMENTED, type RequestQueue } from './request-queue.js';
import type { SupportCheck, NewerRequest } from '../server-release.js';

/** Reads of longer paths are sent alone, because a request for several could become larger than servers allow. */
const MAX_GROUPED_PATH_LENGTH = 1000;

export interface ProtocolConnection {
  readonly queue: RequestQueue;
  readonly authentication: Authentication;
  /** The prefix of all paths. Empty if there is none. */
  readonly chroot: string;
  /** Returns the latest zxid that the session has seen. */
  readonly zxid: () => bigint;
  readonly supports: SupportCheck;
}

export class ProtocolRequests implements ClientRequests {
  readonly #connection: ProtocolConnection;
  readonly #queue: RequestQueue;
  readonly #chroot: string;

  constructor(connection: ProtocolConnection) {
    this.#connection = connection;
    this.#queue = connection.queue;
    this.#chroot = connection.chroot;
  }

  get(path: string, isWatched: boolean, done: Callback<RawNode>): void {
    const serverPath = this.#toServerPath(path);
    if (!isWatched && serverPath.length <= MAX_GROUPED_PATH_LENGTH) this.#queue.read(serverPath, done);
    else
      this.#send(
        (xid) => readPacket(xid, 'get', serverPath, isWatched),
        done,
        (reader) => reader.node(),
      );
  }

  exists(path: string, isWatched: boolean, done: Callback<WithStat>): void {
    this.#send(
      (xid) => readPacket(xid, 'exists', this.#toServerPath(path), isWatched),
      done,
      (reader) => ({ stat: reader.stat() }),
    );
  }

  children(path: string, isWatched: boolean, done: Callback<RawChildren>): void {
    this.#send(
      (xid) => readPacket(xid, 'children', this.#toServerPath(path), isWatched),
      done,
      (reader) => reader.children(),
    );
  }

  getAcl(path: string, done: Callback<RawAcl>): void {
    this.#send(
      (xid) => pathPacket(xid, 'getAcl', this.#toServerPath(path)),
      done,
      (reader) => reader.acl(),
    );
  }

  create(path: string, data: Uint8Array, creation: CreateParameters, done: Callback<string>): void {
    const send = (): void =>
      this.#send(
        (xid) => createPacket(xid, this.#toServerPath(path), data, creation),
        done,
        (reader) => stripChroot(this.#chroot, reader.string()),
      );
    if (creation.flags === CONTAINER_FLAG) this.#sendIfSupported('createContainer', done, send);
    else if (creation.ttlMs !== undefined) this.#sendIfSupported('createTtl', done, send);
    else send();
  }

  createWithStat(path: string, data: Uint8Array, acl: readonly AclEntry[], done: Callback<WithStat>): void {
    this.#sendIfSupported('createWithStat', done, () =>
      this.#send(
        (xid) => createWithStatPacket(xid, this.#toServerPath(path), data, acl),
        done,
        (reader) => reader.created(),
      ),
    );
  }

  set(path: string, data: Uint8Array, version: number, done: Callback<WithStat>): void {
    this.#send(
      (xid) => setPacket(xid, this.#toServerPath(path), data, version),
      done,
      (reader) => ({ stat: reader.stat() }),
    );
  }

  delete(path: string, version: number, done: Callback): void {
    this.#send(
      (xid) => deletePacket(xid, this.#toServerPath(path), version),
      done,
      () => undefined,
    );
  }

  setAcl(path: string, acl: readonly AclEntry[], version: number, done: Callback<WithStat>): void {
    this.#send(
      (xid) => setAclPacket(xid, this.#toServerPath(path), acl, version),
      done,
      (reader) => ({ stat: reader.stat() }),
    );
  }

  sync(path: string, done: Callback): void {
    this.#send(
      (xid) => pathPacket(xid, 'sync', this.#toServerPath(path)),
      done,
      () => undefined,
    );
  }

  transact(steps: readonly TransactionStep[], done: Parameters<ClientRequests['transact']>[1]): void {
    const serverSteps = steps.map((step) => ({ ...step, path: this.#toServerPath(step.path) }));
    this.#queue.send(
      (xid) => transactionPacket(xid, serverSteps),
      (code, reader) => {
        const failure = code === 0 ? reader.failedStep() : undefined;
        done(failure?.code ?? code, { failedStep: failure && steps[failure.index] });
      },
    );
  }

  authenticate(scheme: string, credential: string, done: Callback<SaslProblem>): void {
    this.#connection.authentication.authenticate(scheme, credential, done);
  }

  watchTree(path: string, done: Callback<bigint>): void {
    this.#sendIfSupported('watchTree', done, () =>
      this.#send(
        (xid) => watchTreePacket(xid, this.#toServerPath(path)),
        done,
        () => this.#connection.zxid(),
      ),
    );
  }

  countBelow(path: string, done: Callback<number>): void {
    void this.#connection.supports('countBelow').then((isSupported) => {
      // The count is optional, so do not risk the request: a server that does not support it closes the connection.
      if (isSupported !== true) return done(UNIMPLEMENTED);
      this.#send(
        (xid) => pathPacket(xid, 'countBelow', this.#toServerPath(path)),
        done,
        (reader) => reader.int(),
      );
    });
  }

  whoAmI(done: Callback<readonly Identity[]>): void {
    void this.#connection.supports('whoAmI').then((isSupported) => {
      // Like the count, the identities are optional.
      if (isSupported !== true) return done(UNIMPLEMENTED);
      this.#send(whoAmIPacket, done, (reader) => reader.identities());
    });
  }

  /** Sends a request unless the server is known not to support it. Other requests may overtake it during the check. */
  #sendIfSupported(request: NewerRequest, done: (code: number) => void, send: () => void): void {
    void this.#connection
      .supports(request)
      .then((isSupported) => (isSupported === false ? done(UNIMPLEMENTED) : send()));
  }

  #send<Response>(
    packet: (xid: number) => Buffer,
    done: Callback<Response>,
    read: (reader: PacketReader) => Response,
  ): void {
    this.#queue.send(packet, (code, reader) => {
      if (code === 0) done(0, read(reader));
      else done(code);
    });
  }

  #toServerPath(path: string): string {
    return addChroot(this.#chroot, path);
  }
}
