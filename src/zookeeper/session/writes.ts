/** The write requests of a session. If the reply to one is lost, the session looks up whether it was applied. */
import { hasReason } from '../../errors.js';
import { isOpenAcl } from '../acl.js';
import type { WithStat } from '../client.js';
import { codeError, sessionError, type ZnodeOperation } from '../errors.js';
import {
  lookUpCreate,
  lookUpDelete,
  lookUpSequential,
  lookUpSet,
  lookUpSetAcl,
  type CreateLookupContext,
} from './write-lookups.js';
import type { AclEntry, CreateMode, CreateOptions, Stat, TransactionStep } from '../port.js';
import type { Reads } from './reads.js';
import {
  checkAcl,
  checkSteps,
  checkTtl,
  requestSize,
  requestTooLargeError,
  transactionSize,
  toVersionNumber,
} from './request-checks.js';
import type { RequestLimit } from './request-limit.js';
import { SequentialTracker } from './sequential-tracker.js';
import type { SessionConnection } from './session-connection.js';
import type { SessionRequests } from './session-requests.js';
import { toStat } from '../stat.js';

const NO_NODE = -101;

/** `CreateMode` of the protocol. */
const FLAGS: Readonly<Record<CreateMode, number>> = {
  persistent: 0,
  ephemeral: 1,
  'persistent-sequential': 2,
  'ephemeral-sequential': 3,
  container: 4,
  ttl: 5,
  'ttl-sequential': 6,
};

/** The single requests with which a node is created in several steps. */
export interface CreationSteps {
  /** Creates an empty node that is accessible to everybody, and returns its path. */
  createEmpty(): Promise<string>;
  setAcl(path: string, acl: readonly AclEntry[], version: number): Promise<unknown>;
  set(path: string, version: number): Promise<unknown>;
  remove(path: string): Promise<void>;
  /** Adds a credential to the session. */
  authenticate(scheme: string, credential: string): Promise<void>;
}

export interface WriteOptions {
  readonly chroot: string | null;
  /** Whether the session was opened with credentials. */
  readonly hasCredentials: boolean;
  readonly isSuperUser: boolean;
  readonly limit: RequestLimit;
  /** Creates a node with an ACL, for clients that cannot set one at creation. Returns the path. */
  readonly createInSteps?: (steps: CreationSteps, acl: readonly AclEntry[], isEmpty: boolean) => Promise<string>;
}

export class Writes {
  hasCredentials: boolean;
  readonly isSuperUser: boolean;
  readonly #connection: SessionConnection;
  readonly #requests: SessionRequests;
  readonly #reads: Reads;
  readonly #options: WriteOptions;
  readonly #sequentials = new SequentialTracker();

  constructor(connection: SessionConnection, requests: SessionRequests, reads: Reads, options: WriteOptions) {
    this.#connection = connection;
    this.#requests = requests;
    this.#reads = reads;
    this.#options = options;
    this.hasCredentials = options.hasCredentials;
    this.isSuperUser = options.isSuperUser;
  }

  async authenticate(asked: ZnodeOperation, deadline: number, scheme: string, credential: string): Promise<void> {
    this.#connection.remember(scheme, credential);
    const { code } = await this.#requests.send({
      ...asked,
      deadline,
      send: (client, done) => client.authenticate(scheme, credential, done),
    });
    if (code !== 0) throw codeError(code, asked);
  }

  async create(asked: ZnodeOperation, deadline: number, data: Uint8Array, options: CreateOptions): Promise<string> {
    checkTtl(options);
    const trial = this.#checkUnusual(asked, this.#sizeOf(asked, data));
    if (trial) await trial;
    const { acl } = options;
    if (acl !== undefined) checkAcl(asked, acl, this);
    const { createInSteps } = this.#options;
    if (!createInSteps || acl === undefined || isOpenAcl(acl))
      return await this.#create(asked, deadline, data, options).catch((error: unknown) => {
        throw withSchemes(error, asked, acl);
      });
    const on = (made: string): ZnodeOperation => ({ verb: asked.verb, path: made });
    // Null data is empty, too, and is not written again.
    const empty = data.byteLength === 0 ? data : new Uint8Array();
    const steps: CreationSteps = {
      createEmpty: () => this.#create(asked, deadline, empty, { ...options, acl: undefined }, { isStrict: true }),
      setAcl: (made, entries, version) => this.#setAcl(on(made), deadline, entries, version),
      set: (made, version) => this.#set(on(made), deadline, data, version),
      remove: (made) => this.delete(on(made), this.#requests.deadline(), undefined),
      authenticate: (scheme, credential) => this.authenticate(asked, deadline, scheme, credential),
    };
    return await createInSteps(steps, acl, data.byteLength === 0);
  }

  async createWithStat(asked: ZnodeOperation, deadline: number, data: Uint8Array): Promise<Stat> {
    const trial = this.#checkUnusual(asked, this.#sizeOf(asked, data));
    if (trial) await trial;
    const bytes = asBuffer(data);
    const look = this.#look(asked, deadline);
    return await this.#requests
      .requireAnswer<StatAnswer, Stat>(
        {
          ...asked,
          deadline,
          isWrite: true,
          checkSize: () => this.#checkSize(asked, this.#sizeOf(asked, data)),
          send: (client, done) => client.createWithStat(asked.path, bytes, done),
          lookUp: () => lookUpCreate(look, { mode: 'persistent', data: bytes, hasAcl: false, isStrict: false }),
        },
        statIn,
      )
      .catch(async (error: unknown) => {
        if (!hasReason(error, 'unsupported')) throw error;
        await this.#create(asked, deadline, data, {});
        return (await this.#reads.get(asked, deadline)).stat;
      });
  }

  async set(asked: ZnodeOperation, deadline: number, data: Uint8Array, version: number | undefined): Promise<Stat> {
    const trial = this.#checkUnusual(asked, this.#sizeOf(asked, data));
    if (trial) await trial;
    return await this.#set(asked, deadline, data, version);
  }

  async delete(asked: ZnodeOperation, deadline: number, version: number | undefined): Promise<void> {
    const number = toVersionNumber(version);
    const { knownZxid } = this.#requests;
    const { code, wasRepeated } = await this.#requests.send({
      ...asked,
      deadline,
      isWrite: true,
      send: (client, done) => client.delete(asked.path, number, done),
      lookUp:
        version === undefined
          ? undefined
          : () => lookUpDelete({ asked, deadline, reads: this.#reads }, { version, knownZxid }),
    });
    const wasGone = code === NO_NODE && wasRepeated && version === undefined;
    if (code !== 0 && !wasGone) throw codeError(code, asked);
  }

  async transact(first: TransactionStep, steps: readonly TransactionStep[], deadline: number): Promise<void> {
    checkSteps(steps, this);
    const asked = { verb: first.kind, path: first.path };
    const size = transactionSize(steps, this.#options.chroot ?? '');
    const trial = this.#checkUnusual(asked, size);
    if (trial) await trial;
    const { code, answer } = await this.#requests.send<{ readonly refused: TransactionStep | undefined }>({
      ...asked,
      deadline,
      isWrite: true,
      checkSize: () => this.#checkSize(asked, size),
      send: (client, done) => client.transact(steps, done),
      // By the time this is called, the session has reconnected and caught up, so the server refuses a delayed
      // transaction.
      lookUp: () => Promise.resolve('unknown'),
    });
    if (code === 0) return;
    const { kind: verb, path } = answer?.refused ?? first;
    throw codeError(code, { verb, path }, 'not-applied');
  }

  async setAcl(
    asked: ZnodeOperation,
    deadline: number,
    acl: readonly AclEntry[],
    version: number | undefined,
  ): Promise<Stat> {
    checkAcl(asked, acl, this);
    return await this.#setAcl(asked, deadline, acl, version).catch((error: unknown) => {
      throw withSchemes(error, asked, acl);
    });
  }

  #look(asked: ZnodeOperation, deadline: number): CreateLookupContext {
    const { knownZxid } = this.#requests;
    return { asked, deadline, reads: this.#reads, knownZxid, sessionId: `0x${this.#connection.id}` };
  }

  async #create(
    asked: ZnodeOperation,
    deadline: number,
    data: Uint8Array,
    options: CreateOptions,
    { isStrict = false }: { readonly isStrict?: boolean } = {},
  ): Promise<string> {
    const { mode = 'persistent', ttlMs, acl } = options;
    const hasAcl = acl !== undefined && !isOpenAcl(acl);
    const { path } = asked;
    const bytes = asBuffer(data);
    const flags = FLAGS[mode];
    const look = this.#look(asked, deadline);
    const send = () =>
      this.#requests.requireAnswer<string, string>(
        {
          ...asked,
          deadline,
          isWrite: true,
          checkSize: () => this.#checkSize(asked, this.#sizeOf(asked, data)),
          send: (client, done) => client.create(path, bytes, { flags, ttlMs, acl }, done),
          lookUp: async () => {
            const made = { mode, data: bytes, hasAcl };
            if (isSequential(options)) return lookUpSequential(look, made, this.#sequentials.own(path));
            const found = await lookUpCreate(look, { ...made, isStrict: isStrict || hasAcl });
            return typeof found === 'string' ? found : { answer: path };
          },
        },
        (made) => made,
      );
    return await (mode === 'ephemeral-sequential' ? this.#sequentials.track(path, send) : send());
  }

  async #set(asked: ZnodeOperation, deadline: number, data: Uint8Array, version: number | undefined): Promise<Stat> {
    const number = toVersionNumber(version);
    const bytes = asBuffer(data);
    const look = { asked, deadline, reads: this.#reads };
    return await this.#requests.requireAnswer<StatAnswer, Stat>(
      {
        ...asked,
        deadline,
        isWrite: true,
        checkSize: () => this.#checkSize(asked, this.#sizeOf(asked, data)),
        send: (client, done) => client.set(asked.path, bytes, number, done),
        lookUp: version === undefined ? undefined : () => lookUpSet(look, { version, data: bytes }),
      },
      statIn,
    );
  }

  async #setAcl(
    asked: ZnodeOperation,
    deadline: number,
    acl: readonly AclEntry[],
    version: number | undefined,
  ): Promise<Stat> {
    const number = toVersionNumber(version);
    const look = { asked, deadline, reads: this.#reads };
    return await this.#requests.requireAnswer<StatAnswer, Stat>(
      {
        ...asked,
        deadline,
        isWrite: true,
        send: (client, done) => client.setAcl(asked.path, acl, number, done),
        lookUp: version === undefined ? undefined : () => lookUpSetAcl(look, { version, acl }),
      },
      statIn,
    );
  }

  #sizeOf({ path }: ZnodeOperation, data: Uint8Array): number {
    return requestSize(`${this.#options.chroot ?? ''}${path}`, data);
  }

  /** Returns undefined for a size that servers usually take, so that requests are sent in the order of the calls. */
  #checkUnusual(asked: ZnodeOperation, size: number): Promise<void> | undefined {
    return this.#options.limit.isLikely(size) ? undefined : this.#checkSize(asked, size);
  }

  async #checkSize(asked: ZnodeOperation, size: number): Promise<void> {
    if (!(await this.#options.limit.acceptsRequestSize(size))) throw requestTooLargeError(asked, size);
  }
}

/** Names the schemes of an ACL that the servers refuse, because they may not know them. */
function withSchemes(error: unknown, asked: ZnodeOperation, acl: readonly AclEntry[] = []): unknown {
  const schemes = [...new Set(acl.map(({ scheme }) => scheme))].filter((scheme) => !['world', 'auth'].includes(scheme));
  if (!hasReason(error, 'invalid-acl') || schemes.length === 0) return error;
  const why = `ZooKeeper refuses the access control list; check whether the servers support ${schemes.join(' and ')}`;
  return sessionError('invalid-acl', asked, { why, outcome: 'not-applied' });
}

/** The stat that the server returned with its answer, or the one that was read because the answer was lost. */
type StatAnswer = WithStat | { readonly seen: Stat };

const statIn = (answer: StatAnswer): Stat => ('seen' in answer ? answer.seen : toStat(answer.stat));

export const isSequential = ({ mode }: CreateOptions): boolean => mode?.endsWith('-sequential') ?? false;

const asBuffer = (data: Uint8Array): Buffer =>
  Buffer.isBuffer(data) ? data : Buffer.from(data.buffer, data.byteOffset, data.byteLength);
