/** The write requests of a session. If the reply to one is lost, the session looks up whether it was applied. */
import { formatList } from '../../runtime/text/plural.js';
import { hasReason, isUnavailable } from '../../errors.js';
import { isOpenAcl, OPEN_ACL } from '../acl.js';
import type { WithStat } from '../client.js';
import { checkDepth } from '../depth-limit.js';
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
import type { Request, SessionRequests } from './session-requests.js';
import { toStat } from '../stat.js';

const NO_NODE = -101;

/** `CreateMode` of the protocol. */
const CREATE_FLAGS: Readonly<Record<CreateMode, number>> = {
  persistent: 0,
  ephemeral: 1,
  'persistent-sequential': 2,
  'ephemeral-sequential': 3,
  container: 4,
  ttl: 5,
  'ttl-sequential': 6,
};

/** The individual requests that create a node in several steps. */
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
  /** Creates an ephemeral node with an ACL, for clients that cannot set one at creation. Returns the path. */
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
  /** The ephemeral nodes that this session has created, and has not deleted. */
  readonly #ephemerals = new Set<string>();
  /** The number of requests for an ephemeral node whose outcome is unknown so far. */
  #uncertainEphemerals = 0;

  constructor(connection: SessionConnection, requests: SessionRequests, reads: Reads, options: WriteOptions) {
    this.#connection = connection;
    this.#requests = requests;
    this.#reads = reads;
    this.#options = options;
    this.hasCredentials = options.hasCredentials;
    this.isSuperUser = options.isSuperUser;
  }

  get mayOwnEphemerals(): boolean {
    return this.#ephemerals.size > 0 || this.#uncertainEphemerals > 0;
  }

  async authenticate(operation: ZnodeOperation, deadline: number, scheme: string, credential: string): Promise<void> {
    this.#connection.addCredential(scheme, credential);
    const { code } = await this.#requests.send({
      ...operation,
      deadline,
      send: (client, done) => client.authenticate(scheme, credential, done),
    });
    if (code !== 0) throw codeError(code, operation);
  }

  async create(operation: ZnodeOperation, deadline: number, data: Uint8Array, options: CreateOptions): Promise<string> {
    checkTtl(options);
    checkDepth(operation.path, this.#options.chroot);
    const sizeCheck = this.#checkUnusualSize(operation, this.#sizeOf(operation, data));
    if (sizeCheck) await sizeCheck;
    const { acl } = options;
    if (acl !== undefined) checkAcl(operation, acl, this);
    const { createInSteps } = this.#options;
    const isEphemeral = options.mode?.startsWith('ephemeral') === true;
    if (!createInSteps || !isEphemeral || acl === undefined || isOpenAcl(acl))
      return await this.#create(operation, deadline, data, options).catch((error: unknown) => {
        throw withSchemeHint(error, operation, acl);
      });
    const operationOn = (createdPath: string): ZnodeOperation => ({ verb: operation.verb, path: createdPath });
    // Keep empty data as it is, because it may be `NULL_DATA`, and no later step writes empty data.
    const empty = data.byteLength === 0 ? data : new Uint8Array();
    const steps: CreationSteps = {
      createEmpty: () => this.#create(operation, deadline, empty, { ...options, acl: undefined }, { isStrict: true }),
      setAcl: (createdPath, entries, version) => this.#setAcl(operationOn(createdPath), deadline, entries, version),
      set: (createdPath, version) => this.#set(operationOn(createdPath), deadline, data, version),
      remove: (createdPath) => this.delete(operationOn(createdPath), this.#requests.deadline(), undefined),
      authenticate: (scheme, credential) => this.authenticate(operation, deadline, scheme, credential),
    };
    return await createInSteps(steps, acl, data.byteLength === 0);
  }

  async createWithStat(
    operation: ZnodeOperation,
    deadline: number,
    data: Uint8Array,
    acl: readonly AclEntry[] = OPEN_ACL,
  ): Promise<Stat> {
    checkDepth(operation.path, this.#options.chroot);
    checkAcl(operation, acl, this);
    const sizeCheck = this.#checkUnusualSize(operation, this.#sizeOf(operation, data));
    if (sizeCheck) await sizeCheck;
    const bytes = asBuffer(data);
    const lookupContext = this.#lookupContext(operation, deadline);
    const hasAcl = !isOpenAcl(acl);
    const request: Request<StatResponse> = {
      ...operation,
      deadline,
      isWrite: true,
      checkSize: () => this.#checkSize(operation, this.#sizeOf(operation, data)),
      send: (client, done) => client.createWithStat(operation.path, bytes, acl, done),
      lookUp: () => lookUpCreate(lookupContext, { mode: 'persistent', data: bytes, hasAcl, isStrict: hasAcl }),
    };
    try {
      return await this.#requests.requireResponse(request, statOf);
    } catch (error) {
      if (!hasReason(error, 'unsupported')) throw withSchemeHint(error, operation, acl);
      await this.#create(operation, deadline, data, { acl });
      return (await this.#reads.get(operation, deadline)).stat;
    }
  }

  async set(operation: ZnodeOperation, deadline: number, data: Uint8Array, version: number | undefined): Promise<Stat> {
    const sizeCheck = this.#checkUnusualSize(operation, this.#sizeOf(operation, data));
    if (sizeCheck) await sizeCheck;
    return await this.#set(operation, deadline, data, version);
  }

  async delete(operation: ZnodeOperation, deadline: number, version: number | undefined): Promise<void> {
    const versionNumber = toVersionNumber(version);
    const { knownZxid } = this.#requests;
    const { code, wasRepeated } = await this.#requests.send({
      ...operation,
      deadline,
      isWrite: true,
      send: (client, done) => client.delete(operation.path, versionNumber, done),
      lookUp:
        version === undefined
          ? undefined
          : () => lookUpDelete({ operation, deadline, reads: this.#reads }, { version, knownZxid }),
    });
    const wasGone = code === NO_NODE && wasRepeated && version === undefined;
    if (code !== 0 && !wasGone) throw codeError(code, operation);
    this.#ephemerals.delete(operation.path);
  }

  async transact(first: TransactionStep, steps: readonly TransactionStep[], deadline: number): Promise<void> {
    checkSteps(steps, this, this.#options.chroot);
    const operation = { verb: first.kind, path: first.path };
    const size = transactionSize(steps, this.#options.chroot ?? '');
    const sizeCheck = this.#checkUnusualSize(operation, size);
    if (sizeCheck) await sizeCheck;
    const { code, response } = await this.#requests.send<{ readonly failedStep: TransactionStep | undefined }>({
      ...operation,
      deadline,
      isWrite: true,
      checkSize: () => this.#checkSize(operation, size),
      send: (client, done) => client.transact(steps, done),
      // The outcome stays unknown. But a lookup makes the session reconnect and catch up before it fails, and from then
      // on the server rejects the delayed transaction.
      lookUp: () => Promise.resolve('unknown'),
    });
    if (code === 0) {
      for (const step of steps) if (step.kind === 'delete') this.#ephemerals.delete(step.path);
      return;
    }
    const { kind: verb, path } = response?.failedStep ?? first;
    throw codeError(code, { verb, path }, 'not-applied');
  }

  async setAcl(
    operation: ZnodeOperation,
    deadline: number,
    acl: readonly AclEntry[],
    version: number | undefined,
  ): Promise<Stat> {
    checkAcl(operation, acl, this);
    return await this.#setAcl(operation, deadline, acl, version).catch((error: unknown) => {
      throw withSchemeHint(error, operation, acl);
    });
  }

  #lookupContext(operation: ZnodeOperation, deadline: number): CreateLookupContext {
    const { knownZxid } = this.#requests;
    return { operation, deadline, reads: this.#reads, knownZxid, sessionId: `0x${this.#connection.id}` };
  }

  async #create(
    operation: ZnodeOperation,
    deadline: number,
    data: Uint8Array,
    options: CreateOptions,
    { isStrict = false }: { readonly isStrict?: boolean } = {},
  ): Promise<string> {
    const { mode = 'persistent', ttlMs, acl } = options;
    const hasAcl = acl !== undefined && !isOpenAcl(acl);
    const { path } = operation;
    const bytes = asBuffer(data);
    const flags = CREATE_FLAGS[mode];
    const lookupContext = this.#lookupContext(operation, deadline);
    const request: Request<string> = {
      ...operation,
      deadline,
      isWrite: true,
      checkSize: () => this.#checkSize(operation, this.#sizeOf(operation, data)),
      send: (client, done) => client.create(path, bytes, { flags, ttlMs, acl }, done),
      lookUp: async () => {
        const creation = { mode, data: bytes, hasAcl };
        if (isSequential(options)) return lookUpSequential(lookupContext, creation, this.#sequentials.forRequest(path));
        const result = await lookUpCreate(lookupContext, { ...creation, isStrict: isStrict || hasAcl });
        return typeof result === 'string' ? result : { response: path };
      },
    };
    const send = () => this.#requests.requireResponse(request, (createdPath) => createdPath);
    const creation = mode === 'ephemeral-sequential' ? this.#sequentials.track(path, send) : send();
    return await (mode.startsWith('ephemeral') ? this.#trackEphemeral(creation) : creation);
  }

  async #trackEphemeral(creation: Promise<string>): Promise<string> {
    this.#uncertainEphemerals += 1;
    try {
      const path = await creation;
      this.#ephemerals.add(path);
      this.#uncertainEphemerals -= 1;
      return path;
    } catch (error) {
      if (!isUnavailable(error)) this.#uncertainEphemerals -= 1;
      throw error;
    }
  }

  async #set(
    operation: ZnodeOperation,
    deadline: number,
    data: Uint8Array,
    version: number | undefined,
  ): Promise<Stat> {
    const versionNumber = toVersionNumber(version);
    const bytes = asBuffer(data);
    const lookupContext = { operation, deadline, reads: this.#reads };
    return await this.#requests.requireResponse<StatResponse, Stat>(
      {
        ...operation,
        deadline,
        isWrite: true,
        checkSize: () => this.#checkSize(operation, this.#sizeOf(operation, data)),
        send: (client, done) => client.set(operation.path, bytes, versionNumber, done),
        lookUp: version === undefined ? undefined : () => lookUpSet(lookupContext, { version, data: bytes }),
      },
      statOf,
    );
  }

  async #setAcl(
    operation: ZnodeOperation,
    deadline: number,
    acl: readonly AclEntry[],
    version: number | undefined,
  ): Promise<Stat> {
    const versionNumber = toVersionNumber(version);
    const lookupContext = { operation, deadline, reads: this.#reads };
    return await this.#requests.requireResponse<StatResponse, Stat>(
      {
        ...operation,
        deadline,
        isWrite: true,
        send: (client, done) => client.setAcl(operation.path, acl, versionNumber, done),
        lookUp: version === undefined ? undefined : () => lookUpSetAcl(lookupContext, { version, acl }),
      },
      statOf,
    );
  }

  #sizeOf({ path }: ZnodeOperation, data: Uint8Array): number {
    return requestSize(`${this.#options.chroot ?? ''}${path}`, data);
  }

  /**
   * Checks whether the servers accept a request that may be too large. For other requests it returns undefined instead
   * of a promise, so that callers need not await it and their requests are sent in call order.
   */
  #checkUnusualSize(operation: ZnodeOperation, size: number): Promise<void> | undefined {
    return this.#options.limit.isLikelyAccepted(size) ? undefined : this.#checkSize(operation, size);
  }

  async #checkSize(operation: ZnodeOperation, size: number): Promise<void> {
    if (!(await this.#options.limit.acceptsRequestSize(size))) throw requestTooLargeError(operation, size);
  }
}

/** Adds the schemes of a rejected ACL to the error, because the servers may not support them. */
function withSchemeHint(error: unknown, operation: ZnodeOperation, acl: readonly AclEntry[] = []): unknown {
  const schemes = [...new Set(acl.map(({ scheme }) => scheme))].filter((scheme) => !['world', 'auth'].includes(scheme));
  if (!hasReason(error, 'invalid-acl') || schemes.length === 0) return error;
  const explanation = `ZooKeeper rejected the ACL; check whether the servers support ${formatList(schemes)}`;
  return sessionError('invalid-acl', operation, { explanation, outcome: 'not-applied' });
}

/** The stat that the server returned in its reply, or the one that was read because the reply was lost. */
type StatResponse = WithStat | { readonly observed: Stat };

const statOf = (response: StatResponse): Stat => ('observed' in response ? response.observed : toStat(response.stat));

export const isSequential = ({ mode }: CreateOptions): boolean => mode?.endsWith('-sequential') ?? false;

const asBuffer = (data: Uint8Array): Buffer =>
  Buffer.isBuffer(data) ? data : Buffer.from(data.buffer, data.byteOffset, data.byteLength);
