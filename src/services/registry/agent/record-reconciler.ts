/** Creates, updates and removes an agent's records in ZooKeeper, so that they match the desired ones. */
import { hasReason, messageOf, ZkdError } from '../../../errors.js';
import { unlessMissing, type NodeData, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { withIdSource } from '../records/labels.js';
import { readRegistry, type Instance } from '../records/read-registry.js';
import { formatRecord, parseRecord, unknownFields, type ZkdRecord } from '../records/records.js';
import type { DesiredRecord } from '../records/desired-records.js';
import { dryRunWriter, pathTakenError, sessionWriter, type RecordMode, type RecordWriter } from './record-writer.js';

/** A change made to a record. */
export interface RecordChange {
  readonly type: 'registered' | 'changed' | 'deregistered';
  readonly path: string;
  readonly service: string;
  readonly id: string;
  readonly container: string;
  readonly address: string | null;
  readonly port: number | null;
}

interface HeldRecord {
  readonly containerId: string;
  readonly record: ZkdRecord;
}

export interface ReconcilerOptions {
  /** The kind of znode to create. Ephemeral records disappear when the session ends. */
  readonly mode: RecordMode;
  /** Whether to report the changes of one pass without making them. */
  readonly dryRun?: boolean;
  readonly engineId: string;
  /** Records that the caller has just read. They are not read again, so this suits only a single pass. */
  readonly existing?: readonly Instance[];
  /**
   * If this is set, the persistent records of this engine's agents stay persistent, even after their container was out
   * of service for a while. The reconciler collects their paths here, so that the set can outlive its session.
   */
  readonly persistentPaths?: Set<string>;
  readonly onChange: (change: RecordChange) => void;
}

export class RecordReconciler {
  readonly #session: ZooKeeperSession;
  readonly #writer: RecordWriter;
  readonly #options: ReconcilerOptions;
  readonly #held = new Map<string, HeldRecord>();
  readonly #existing: ReadonlyMap<string, Instance>;

  constructor(session: ZooKeeperSession, options: ReconcilerOptions) {
    this.#session = session;
    this.#writer = options.dryRun ? dryRunWriter() : sessionWriter(session);
    this.#options = options;
    this.#existing = new Map(options.existing?.map((instance) => [instance.path, instance]));
  }

  get size(): number {
    return this.#held.size;
  }

  /** Ids of the containers that have a record. */
  get containers(): ReadonlySet<string> {
    return new Set([...this.#held.values()].map(({ containerId }) => containerId));
  }

  /**
   * Reconciles the records of a container with the desired ones, and writes only what differs. Returns the problems of
   * individual records. Rejects if ZooKeeper does not respond. Safe to repeat.
   */
  async reconcile(containerId: string, desired: readonly DesiredRecord[]): Promise<string[]> {
    const paths = new Set(desired.map(({ path }) => path));
    const obsolete = [...this.#held].filter(([path, held]) => held.containerId === containerId && !paths.has(path));
    const results = await Promise.all([
      ...obsolete.map(([path]) => this.#catchRecordError(() => this.#remove(path))),
      ...desired.map((record) => this.#catchRecordError(() => this.#upsert(containerId, record), record.idSource)),
    ]);
    return results.filter((problem) => problem !== undefined);
  }

  /**
   * Checks that the records of this reconciler still exist. Forgets records that another client has deleted or
   * recreated, and returns the ids of their containers.
   */
  async verify(): Promise<string[]> {
    const lost = await Promise.all(
      [...this.#held].map(async ([path, held]) => {
        const stat = await this.#session.exists(path);
        if (stat && (this.#modeOf(path) === 'persistent' || stat.ephemeralOwner === this.#session.id)) return undefined;
        // The record was reconciled meanwhile.
        if (this.#held.get(path) !== held) return undefined;
        this.#held.delete(path);
        this.#report('deregistered', path, held.record);
        return held.containerId;
      }),
    );
    return lost.filter((id) => id !== undefined);
  }

  /**
   * Deletes these records of earlier agents. Skips records that this agent now owns, or that were changed meanwhile.
   */
  async clearLeftovers(records: readonly Instance[]): Promise<void> {
    await Promise.all(records.map((instance) => this.#clear(instance)));
  }

  async #clear({ path, stat, service, id, record }: Instance): Promise<void> {
    // A record of this session may have been written a moment ago.
    if (this.#held.has(path) || stat.ephemeralOwner === this.#session.id) return;
    if (stat.ephemeralOwner === null) this.#options.persistentPaths?.add(path);
    // Another client may have removed or rewritten the record.
    await unlessMissing(this.#writer.delete(path, { version: stat.version }), 'bad-version');
    const { address, port } = record;
    this.#options.onChange({
      type: 'deregistered',
      path,
      service,
      id,
      container: record.container?.name ?? record.name,
      address,
      port,
    });
  }

  /** Returns the message of an error that concerns a single record; throws all others, such as a lost connection. */
  async #catchRecordError(work: () => Promise<void>, idSource?: string): Promise<string | undefined> {
    try {
      await work();
      return undefined;
    } catch (error) {
      if (hasReason(error, 'node-exists')) return withIdSource(messageOf(error), idSource);
      const isRecordError = error instanceof ZkdError && ['conflict', 'denied', 'usage'].includes(error.code);
      if (isRecordError || hasReason(error, 'newer-format')) return messageOf(error);
      throw error;
    }
  }

  async #upsert(containerId: string, { path, record }: DesiredRecord): Promise<void> {
    const held = this.#held.get(path);
    if (held && held.containerId !== containerId) throw pathTakenError(path);
    if (!held) return this.#register(containerId, path, { ...record, registeredAtMs: Date.now() });
    const { registeredAtMs, unknown } = held.record;
    const next = { ...record, registeredAtMs, unknown };
    const data = formatRecord(next);
    if (data === formatRecord(held.record)) return;
    try {
      await this.#writer.set(path, Buffer.from(data));
    } catch (error) {
      if (!hasReason(error, 'no-node')) throw error;
      this.#held.delete(path);
      return this.#register(containerId, path, next);
    }
    this.#remember(containerId, path, next, 'changed');
  }

  async #register(containerId: string, path: string, record: ZkdRecord): Promise<void> {
    // Persistent records usually exist already, and reading first is cheaper than a create that fails. A dry run has to
    // read first, because its creates never reach the server.
    const readsFirst = this.#options.mode === 'persistent' || this.#options.dryRun;
    const before = this.#existing.get(path) ?? (readsFirst ? await this.#read(path) : undefined);
    if (before) return this.#takeOver(containerId, path, record, before);
    const data = Buffer.from(formatRecord(record));
    try {
      await this.#create(path, data);
    } catch (error) {
      if (!hasReason(error, 'node-exists')) throw error;
      const found = await this.#read(path);
      if (found) return this.#takeOver(containerId, path, record, found);
      await this.#create(path, data);
    }
    this.#remember(containerId, path, record, 'registered');
  }

  /**
   * Takes over a record of the same container, or one written by an agent of this engine. A node that belongs to
   * another session is recreated, because it would disappear when that session ends.
   */
  async #takeOver(containerId: string, path: string, record: ZkdRecord, before: NodeData): Promise<void> {
    const found = parseRecord(path, before.data);
    if (found.newer) throw found.newer;
    if (found.format === 'unknown') throw notARecordError(path);
    const isFromLocalAgent = found.isAgentManaged && found.engineId === this.#options.engineId;
    const canTakeOver = found.containerId === containerId || isFromLocalAgent;
    if (!canTakeOver || this.#held.has(path)) throw pathTakenError(path);
    if (isFromLocalAgent && before.stat.ephemeralOwner === null) this.#options.persistentPaths?.add(path);
    const registeredAtMs = Date.parse(found.registeredAt ?? '') || record.registeredAtMs;
    // Fields from a newer zkd describe the container in the old record, so they are kept only for the same container.
    const unknown = found.containerId === containerId ? unknownFields(before.data) : undefined;
    const next = { ...record, registeredAtMs, unknown };
    const data = Buffer.from(formatRecord(next));
    const isSame = data.equals(before.data);
    if (!this.#hasExpectedOwner(path, before)) {
      // Both requests are sent together, so that the record is missing only for a moment.
      const deleted = unlessMissing(this.#writer.delete(path, { version: before.stat.version }));
      await Promise.all([deleted, this.#create(path, data)]);
    } else if (isSame) {
      this.#held.set(path, { containerId, record: next });
      return;
    } else {
      await this.#writer.set(path, data, { version: before.stat.version });
    }
    this.#remember(containerId, path, next, isSame ? 'registered' : 'changed');
  }

  #read(path: string): Promise<NodeData | undefined> {
    return unlessMissing(this.#session.get(path));
  }

  #hasExpectedOwner(path: string, { stat }: NodeData): boolean {
    return stat.ephemeralOwner === (this.#modeOf(path) === 'ephemeral' ? this.#session.id : null);
  }

  #create(path: string, data: Buffer): Promise<unknown> {
    return this.#writer.create(path, data, this.#modeOf(path));
  }

  #modeOf(path: string): RecordMode {
    return this.#options.persistentPaths?.has(path) ? 'persistent' : this.#options.mode;
  }

  async #remove(path: string): Promise<void> {
    const held = this.#held.get(path);
    if (!held) return;
    await unlessMissing(this.#writer.delete(path));
    this.#held.delete(path);
    this.#report('deregistered', path, held.record);
  }

  #remember(containerId: string, path: string, record: ZkdRecord, type: RecordChange['type']): void {
    this.#held.set(path, { containerId, record });
    this.#report(type, path, record);
  }

  #report(type: RecordChange['type'], path: string, { service, id, address, port, container }: ZkdRecord): void {
    this.#options.onChange({ type, path, service, id, address, port, container: container.name });
  }
}

/** Returns the records that agents of this engine have written. Some of them may be leftovers of earlier agents. */
export async function readAgentRecords(session: ZooKeeperSession, root: string, engineId: string): Promise<Instance[]> {
  const { instances } = await readRegistry(session, { root });
  return instances.filter(({ record }) => record.isAgentManaged && record.engineId === engineId);
}

function notARecordError(path: string): ZkdError {
  const message = `Znode "${path}" is not a service record; delete it, so that the container can be registered`;
  return new ZkdError('conflict', message, { details: { reason: 'node-exists', path } });
}
