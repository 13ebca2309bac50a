/** Plans the steps that write the types of a change, as far as the permissions of the session allow. */
import { hasReason, mayBeDone, ZkdError } from '../../../errors.js';
import { aboutCredentials } from '../../../runtime/text/suggestion.js';
import {
  isOpenAcl,
  isWorldReadable,
  OPEN_ACL,
  type AclEntry,
  type TransactionStep,
  type ZooKeeperSession,
} from '../../../zookeeper/index.js';
import { writeConflictError } from './commit.js';
import { appOf } from './keys.js';
import type { AclCache } from './acl-cache.js';
import { ensureNode } from './prepare.js';
import { ROOTS_PATH, statePath, type VersionedState } from './state.js';
import type { StoredTypes } from './stored-types.js';
import type { KeyTree } from './tree.js';
import { RecordDraft } from './type-drafts.js';
import { planMarkerSteps } from './type-markers.js';
import {
  markerPath,
  newRecordName,
  prefixOfRecord,
  readOrigin,
  recordPath,
  recordPrefixOf,
  type TypeRecord,
} from './type-records.js';
import { readScopes, recordAclOf, suitsScope, type Scope } from './type-scopes.js';
import type { TypeUpdate } from './type-updates.js';
import { isCollectionType } from './types.js';

export interface TypeContext {
  readonly state: VersionedState;
  readonly tree: KeyTree;
  readonly stored: StoredTypes;
  readonly acls: AclCache;
}

export interface TypePlan {
  readonly steps: readonly TransactionStep[];
  /** The updates that the steps write. */
  readonly written: readonly TypeUpdate[];
  /** The updates for which the session has no permission. Their keys keep what they have. */
  readonly skipped: readonly TypeUpdate[];
}

/**
 * Plans the steps. A missing permission never rejects a change that would be possible without types. It rejects with
 * `denied` only if the change replaces or removes a stored type of its own accord.
 */
export async function planTypeSteps(
  session: ZooKeeperSession,
  context: TypeContext,
  updates: readonly TypeUpdate[],
): Promise<TypePlan> {
  if (updates.length === 0) return { steps: [], written: [], skipped: [] };
  return await new TypePlanner(session, context).plan(updates);
}

class TypePlanner {
  readonly #session: ZooKeeperSession;
  readonly #context: TypeContext;
  readonly #root: string;
  readonly #recordsByPrefix: ReadonlyMap<string, readonly TypeRecord[]>;
  readonly #drafts = new Map<string, RecordDraft>();
  readonly #permissions = new Map<string, Promise<boolean>>();
  readonly #written: TypeUpdate[] = [];
  readonly #skipped: TypeUpdate[] = [];

  constructor(session: ZooKeeperSession, context: TypeContext) {
    this.#session = session;
    this.#context = context;
    this.#root = context.tree.root;
    this.#recordsByPrefix = Map.groupBy(context.stored.records.readable, ({ name }) => prefixOfRecord(name));
  }

  async plan(updates: readonly TypeUpdate[]): Promise<TypePlan> {
    const { tree, acls, stored } = this.#context;
    const needsScope = ({ after, hasStep }: TypeUpdate): boolean => after !== null || !hasStep;
    const scoped = updates.filter(needsScope);
    const scopeOf = await readScopes(
      acls,
      tree,
      scoped.map(({ key }) => key),
    );
    const batches = new Map<string, { readonly scope: Scope; readonly app: string; readonly updates: TypeUpdate[] }>();
    for (const update of scoped) {
      const scope = scopeOf(update.key);
      const app = appOf(update.key);
      batches.getOrInsertComputed(scope.name ?? `${app}.`, () => ({ scope, app, updates: [] })).updates.push(update);
    }
    for (const update of updates) if (!needsScope(update)) this.#written.push(update);
    const additions: (() => void)[] = [];
    for (const batch of batches.values()) additions.push(await this.#planScope(batch.app, batch.scope, batch.updates));
    await this.#removeOldEntries();
    for (const add of additions) add();
    // The origin is that of the state's parent.
    if (this.#context.state.version === null && this.#drafts.size > 0) await ensureNode(this.#session, ROOTS_PATH);
    const [origin, stateAcl] = await Promise.all([readOrigin(this.#session), this.#readStateAcl()]);
    const mayDelete = isOpenAcl(stateAcl);
    const steps = [...this.#drafts.values()].flatMap((draft) => draft.toStep(origin, mayDelete) ?? []);
    const edits = { drafts: this.#drafts, written: this.#written };
    for (const step of planMarkerSteps({ ...edits, tree, records: stored.records, origin, stateAcl, mayDelete }))
      if (step.kind !== 'set' || (await this.#mayWrite(step.path))) steps.push(step);
    return { steps, written: this.#written, skipped: this.#skipped };
  }

  /** Decides which updates of a scope are written. Returns the function that adds them to its records. */
  async #planScope(app: string, scope: Scope, updates: readonly TypeUpdate[]): Promise<() => void> {
    const prefix = recordPrefixOf(app, scope.name);
    const suitable = await this.#findSuitableRecords(prefix, scope);
    const newAcl = (await this.#mayCreateRecord()) ? recordAclOf(scope.acl) : undefined;
    const hasRecord = suitable.length > 0 || newAcl !== undefined;
    const needsPermission = updates.some(({ hasStep }) => !hasStep);
    const mayWriteKeys = needsPermission && (await this.#mayWrite(scope.path));
    const accepted: TypeUpdate[] = [];
    for (const update of updates) {
      const { after, before, hasStep } = update;
      // Everyone sees when a record is written. That must not tell them whether a new secret fits its type.
      const isNewSecret = hasStep && !isWorldReadable(scope.acl);
      if (!isNewSecret && this.#isInPlace(update, suitable)) continue;
      if ((hasStep || mayWriteKeys) && (hasRecord || after === null)) {
        this.#written.push(update);
        if (after !== null) accepted.push(update);
      } else if (before !== undefined && before !== after && !hasStep) throw deniedTypeError(update.key);
      else if (before !== after) this.#skipped.push(update);
    }
    return () => {
      const candidates = suitable.map(({ draft }) => draft);
      let draft = candidates.pop();
      for (const update of accepted) {
        while (draft?.isFull && candidates.length > 0) draft = candidates.pop();
        if (newAcl && (!draft || draft.isFull)) {
          const name = newRecordName(prefix);
          draft = new RecordDraft({ path: recordPath(this.#root, name), acl: newAcl, scope: scope.name });
          this.#drafts.set(name, draft);
        }
        draft?.add(update);
      }
    };
  }

  /** Whether a key keeps its type, and that type is already in a record with the right ACL. */
  #isInPlace({ key, isCollection, before, after }: TypeUpdate, suitable: readonly SuitableRecord[]): boolean {
    if (isCollection || before !== after) return false;
    const entry = this.#context.stored.values.get(key);
    return entry?.type === after && suitable.some(({ record }) => record === entry.record);
  }

  async #findSuitableRecords(prefix: string, scope: Scope): Promise<SuitableRecord[]> {
    const suitable: SuitableRecord[] = [];
    const records = this.#recordsByPrefix.get(prefix) ?? [];
    await this.#context.acls.read(records.map(({ name }) => recordPath(this.#root, name)));
    for (const record of records) {
      const draft = await this.#edit(record);
      if (!draft || !suitsScope(draft.source.acl, scope.acl)) continue;
      if (await this.#mayUpdateMarker(record)) suitable.push({ record, draft });
    }
    return suitable;
  }

  /** A record must get no types that its marker does not announce. */
  async #mayUpdateMarker({ name }: TypeRecord): Promise<boolean> {
    if (!this.#context.stored.records.markers.has(name)) return true;
    return await this.#mayWrite(markerPath(this.#root, name));
  }

  /** Removes the entries that the change replaces. An entry in a record that is not writable stays, and is outdated. */
  async #removeOldEntries(): Promise<void> {
    const values = new Set(this.#written.filter(({ isCollection }) => !isCollection).map(({ key }) => key));
    const collections = new Set(this.#written.filter(({ isCollection }) => isCollection).map(({ key }) => key));
    const isRemoved = (key: string, isCollection: boolean): boolean => (isCollection ? collections : values).has(key);
    for (const record of this.#context.stored.records.readable) {
      const isAffected = record.groups.some(({ type, keys }) =>
        keys.some((key) => isRemoved(key, isCollectionType(type))),
      );
      if (isAffected) (await this.#edit(record))?.remove(isRemoved);
    }
  }

  /** Returns the draft of a stored record; undefined if the session has no permission to write it. */
  async #edit(record: TypeRecord): Promise<RecordDraft | undefined> {
    const { name, scope } = record;
    const path = recordPath(this.#root, name);
    if (!(await this.#mayWrite(path))) return undefined;
    const acl = await this.#context.acls.readOne(path);
    return this.#drafts.getOrInsertComputed(name, () => new RecordDraft({ path, acl, scope, record }));
  }

  async #readStateAcl(): Promise<readonly AclEntry[]> {
    const { state, acls } = this.#context;
    return state.version === null ? OPEN_ACL : await acls.readOne(statePath(this.#root));
  }

  async #mayCreateRecord(): Promise<boolean> {
    if (isOpenAcl(await this.#readStateAcl())) return true;
    const path = recordPath(this.#root, 'trial');
    return await this.#isPermitted({ kind: 'create', path, data: new Uint8Array(), acl: OPEN_ACL });
  }

  async #mayWrite(path: string | null): Promise<boolean> {
    if (path === null || isOpenAcl(await this.#context.acls.readOne(path))) return true;
    return await this.#isPermitted({ kind: 'set', path, data: new Uint8Array() });
  }

  #isPermitted(step: TransactionStep): Promise<boolean> {
    return this.#permissions.getOrInsertComputed(step.path, () => isPermitted(this.#session, step));
  }
}

interface SuitableRecord {
  readonly record: TypeRecord;
  readonly draft: RecordDraft;
}

/** Lets the server check the permission for a step without applying it: no znode has both of the checked versions. */
async function isPermitted(session: ZooKeeperSession, step: TransactionStep): Promise<boolean> {
  const checks = [0, 1].map((version): TransactionStep => ({ kind: 'check', path: step.path, version }));
  try {
    await session.transact([step, ...checks]);
  } catch (error) {
    if (hasReason(error, 'no-auth')) return false;
    if (mayBeDone(error)) throw writeConflictError(step.path, error);
    if (!hasReason(error, 'bad-version')) throw error;
  }
  return true;
}

function deniedTypeError(key: string): ZkdError {
  return new ZkdError('denied', `Nothing was changed: no permission to change the type of "${key}"`, {
    details: { reason: 'no-auth', key },
    suggestions: [aboutCredentials('Pass credentials with --auth-file or ZKD_AUTH')],
  });
}
