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
} from './jute.js';
import type { PacketReader } from './packet-reader.js';
import { stripChroot, addChroot } from '../paths.js';
import type { AclEntry, TransactionStep } from '../port.js';
import { UNIMPLEMENTED, type RequestQueue } from './request-queue.js';
import type { SupportCheck, NewerRequest } from '../server-release.js';

/** Reads of longer paths are sent alone, because a request for several could become larger than servers allow. */
const LONGEST_SHARED_PATH = 1000;

export interface ProtocolConnection {
  readonly queue: RequestQueue;
  readonly authentication: Authentication;
  /** Empty if there is none. */
  readonly chroot: string;
  /** Returns the latest zxid that the session has seen. */
  readonly zxid: () => bigint;
  readonly knows: SupportCheck;
}

export class ProtocolRequests implements ClientRequests {
  readonly #connection: ProtocolConnection;
  readonly #queue: RequestQueue;
  readonly #chroot: string;
  #hasEphemerals = false;

  constructor(connection: ProtocolConnection) {
    this.#connection = connection;
    this.#queue = connection.queue;
    this.#chroot = connection.chroot;
  }

  /** Whether the session may have created ephemeral nodes on this connection. */
  get hasEphemerals(): boolean {
    return this.#hasEphemerals;
  }

  get(path: string, isWatched: boolean, done: Callback<RawNode>): void {
    const whole = this.#whole(path);
    if (!isWatched && whole.length <= LONGEST_SHARED_PATH) this.#queue.read(whole, done);
    else
      this.#ask(
        (xid) => readPacket(xid, 'get', whole, isWatched),
        done,
        (reader) => reader.node(),
      );
  }

  exists(path: string, isWatched: boolean, done: Callback<WithStat>): void {
    this.#ask(
      (xid) => readPacket(xid, 'exists', this.#whole(path), isWatched),
      done,
      (reader) => ({ stat: reader.stat() }),
    );
  }

  children(path: string, isWatched: boolean, done: Callback<RawChildren>): void {
    this.#ask(
      (xid) => readPacket(xid, 'children', this.#whole(path), isWatched),
      done,
      (reader) => reader.children(),
    );
  }

  getAcl(path: string, done: Callback<RawAcl>): void {
    this.#ask(
      (xid) => pathPacket(xid, 'getAcl', this.#whole(path)),
      done,
      (reader) => reader.acl(),
    );
  }

  create(path: string, data: Uint8Array, creation: CreateParameters, done: Callback<string>): void {
    this.#hasEphemerals ||= (creation.flags & 1) === 1;
    const send = (): void =>
      this.#ask(
        (xid) => createPacket(xid, this.#whole(path), data, creation),
        done,
        (reader) => stripChroot(this.#chroot, reader.string()),
      );
    if (creation.flags === CONTAINER_FLAG) this.#unlessUnknown('createContainer', done, send);
    else send();
  }

  createWithStat(path: string, data: Uint8Array, done: Callback<WithStat>): void {
    this.#unlessUnknown('createWithStat', done, () =>
      this.#ask(
        (xid) => createWithStatPacket(xid, this.#whole(path), data),
        done,
        (reader) => reader.created(),
      ),
    );
  }

  set(path: string, data: Uint8Array, version: number, done: Callback<WithStat>): void {
    this.#ask(
      (xid) => setPacket(xid, this.#whole(path), data, version),
      done,
      (reader) => ({ stat: reader.stat() }),
    );
  }

  delete(path: string, version: number, done: Callback): void {
    this.#ask(
      (xid) => deletePacket(xid, this.#whole(path), version),
      done,
      () => undefined,
    );
  }

  setAcl(path: string, acl: readonly AclEntry[], version: number, done: Callback<WithStat>): void {
    this.#ask(
      (xid) => setAclPacket(xid, this.#whole(path), acl, version),
      done,
      (reader) => ({ stat: reader.stat() }),
    );
  }

  sync(path: string, done: Callback): void {
    this.#ask(
      (xid) => pathPacket(xid, 'sync', this.#whole(path)),
      done,
      () => undefined,
    );
  }

  transact(steps: readonly TransactionStep[], done: Parameters<ClientRequests['transact']>[1]): void {
    const whole = steps.map((step) => ({ ...step, path: this.#whole(step.path) }));
    this.#queue.send(
      (xid) => transactionPacket(xid, whole),
      (code, reader) => {
        const refusal = code === 0 ? reader.refusedStep() : undefined;
        done(refusal?.code ?? code, { refused: refusal && steps[refusal.index] });
      },
    );
  }

  authenticate(scheme: string, credential: string, done: Callback<SaslProblem>): void {
    this.#connection.authentication.authenticate(scheme, credential, done);
  }

  watchTree(path: string, done: Callback<bigint>): void {
    this.#unlessUnknown('watchTree', done, () =>
      this.#ask(
        (xid) => watchTreePacket(xid, this.#whole(path)),
        done,
        () => this.#connection.zxid(),
      ),
    );
  }

  countBelow(path: string, done: Callback<number>): void {
    void this.#connection.knows('countBelow').then((isKnown) =>
      // It is optional, and a server that does not know it closes the connection.
      isKnown === true
        ? this.#ask(
            (xid) => pathPacket(xid, 'countBelow', this.#whole(path)),
            done,
            (reader) => reader.int(),
          )
        : done(UNIMPLEMENTED),
    );
  }

  /** Requests that are made while the server is asked for its release go first. */
  #unlessUnknown(request: NewerRequest, done: (code: number) => void, send: () => void): void {
    void this.#connection.knows(request).then((isKnown) => (isKnown === false ? done(UNIMPLEMENTED) : send()));
  }

  #ask<Answer>(packet: (xid: number) => Buffer, done: Callback<Answer>, read: (reader: PacketReader) => Answer): void {
    this.#queue.send(packet, (code, reader) => {
      if (code === 0) done(0, read(reader));
      else done(code);
    });
  }

  #whole(path: string): string {
    return addChroot(this.#chroot, path);
  }
}
