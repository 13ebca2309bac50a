/** Plans how to return a tree to an earlier state, and applies exactly that plan. A large plan is stored on disk. */
import { OPEN_ACL, parentPath, type AclEntry, type ZooKeeperSession } from '../../zookeeper/index.js';
import type { Scratch } from '../spool/scratch.js';
import { Spool } from '../spool/spool.js';
import { ApplicationCheck } from '../tree/application-check.js';
import type { CheckedPlan, Risk } from '../tree/risk.js';
import { absolutePath } from '../tree/tree-path.js';
import { DIFFERENCE_CODEC, PLANNED_RECORD_CODEC } from './codecs.js';
import { compareWithPast, asPersistent, type ComparedNode, type PastRecord, type PastTree } from './compare-past.js';
import type { Difference } from './diff.js';
import { Extras } from './extras.js';
import { resumeImporterIdentity } from './importer-key.js';
import { pairByPath } from './pair-by-path.js';
import { findMissingParents, type MissingParent } from './parents.js';
import type { TreeRecord } from './record-format.js';
import { findRestoreRisks } from './restore-risks.js';
import type { PlannedRecord, WriteTreeOptions, WriteTreeResult } from './write-tree-options.js';
import { writeTree } from './write-tree.js';

export interface RevertPlan extends CheckedPlan {
  /** All differences, with absolute paths. `missing` znodes were deleted since, and `extra` ones were created since. */
  readonly different: AsyncIterable<Difference>;
  readonly differentCount: number;
  /** The differences that the plan undoes. */
  readonly changes: AsyncIterable<Difference>;
  readonly changeCount: number;
  /** The number of znodes that differ only by a lower sequence counter. */
  readonly lowCounterCount: number;
  readonly resetVersions: Readonly<ResetVersions>;
  readonly parents: readonly MissingParent[];
  /** Applies the plan. Znodes that have changed since are skipped, and listed at the end in a `partial` error. */
  readonly write: (options: RevertOptions) => Promise<WriteTreeResult>;
}

/** The written znodes that end up with a lower version than they had. */
interface ResetVersions {
  count: number;
  highest?: { readonly path: string; readonly version: number };
}

export interface PlanOptions {
  readonly prune: boolean;
  /** Whether to leave the descendants of the root alone. */
  readonly isRootOnly?: boolean;
  /** The storage for the plan. It must stay open as long as the plan is used. */
  readonly scratch: Scratch;
  readonly signal: AbortSignal;
  /** Called with the number of znodes that have been compared. */
  readonly onProgress?: (nodes: number) => void;
}

interface RevertOptions extends Omit<WriteTreeOptions, 'mode' | 'plan'> {
  /** Whether to write and remove the planned znodes even if they have changed. Ephemeral ones are never removed. */
  readonly ignoresRevisions?: boolean;
  /**
   * If set, the tree is read again before the write. The function is called if znodes outside the plan have changed
   * since the plan was made. It receives the first few paths of those znodes, and their total number.
   */
  readonly onDrift?: (paths: readonly string[], count: number) => void;
}

const MAX_DRIFT_PATHS = 100;

/** Compares `past` with the current tree. Ephemeral znodes are neither restored nor removed. */
export function planRevert(
  session: ZooKeeperSession,
  root: string,
  past: PastTree,
  options: PlanOptions,
): Promise<RevertPlan> {
  const compare = () => compareWithPast(session, root, past, options);
  return planWrites(session, root, { compare, past, mode: 'overwrite' }, options);
}

interface Comparison {
  /** Yields the znodes in tree order. Those with a difference are written. */
  readonly compare: () => AsyncGenerator<ComparedNode, void, undefined>;
  readonly past: PastTree;
  readonly mode: 'create' | 'overwrite';
}

/** Turns a comparison with the past into a plan. */
export async function planWrites(
  session: ZooKeeperSession,
  root: string,
  { compare, past, mode }: Comparison,
  { prune, scratch, onProgress }: PlanOptions,
): Promise<RevertPlan> {
  // Authenticate with the stored key, because znodes that an interrupted run has left may be unreadable without it.
  await resumeImporterIdentity(session);
  const plan = new PlanBuilder(scratch, prune);
  const applications = new ApplicationCheck(session);
  let nodes = 0;
  for await (const node of compare()) {
    plan.add(node);
    // Deleted znodes come back as their application last saw them.
    if (mode === 'overwrite') noteChange(applications, node, prune);
    nodes += 1;
    onProgress?.(nodes);
  }
  const pastParent = (path: string): TreeRecord | undefined =>
    past.parents.get(absolutePath(session.chroot ?? '/', path));
  const pastAcl = (path: string): readonly AclEntry[] => pastParent(path)?.acl ?? OPEN_ACL;
  const parents = await findMissingParents(session, root, pastAcl, (path) => pastParent(path)?.nextSequence);
  const parentCounter = pastParent(parentPath(root) ?? '/')?.nextSequence;
  const { different, records, extras } = plan;
  const readChanges = (): AsyncGenerator<Difference, void, undefined> => plan.readChanges();
  const findRisks = async (): Promise<Risk[]> => {
    const dangers = await applications.findRisks('application-setback');
    if (plan.writeCount === 0) return dangers;
    const risks = [...dangers, ...(await findRestoreRisks(session, { root, past, parents, readChanges }))];
    const { count, highest } = plan.resetVersions;
    return highest ? [...risks, { kind: 'reset-versions', count, ...highest }] : risks;
  };
  return {
    findRisks,
    different,
    differentCount: different.length,
    changes: { [Symbol.asyncIterator]: readChanges },
    changeCount: plan.writeCount + extras.removableCount,
    lowCounterCount: plan.lowCounterCount,
    resetVersions: plan.resetVersions,
    parents,
    write: async ({ ignoresRevisions = false, onDrift, ...options }) => {
      const drift = onDrift && (await plan.findDrift(compare()));
      if (drift && drift.count > 0) onDrift(drift.paths, drift.count);
      const unchanged = plan.unchangedCount - (drift?.pastCount ?? 0);
      return writeTree(session, root, records[Symbol.asyncIterator](), {
        ...options,
        mode,
        plan: { parents, parentCounter, unchanged, extras, checksRevisions: !ignoresRevisions },
      });
    },
  };
}

function noteChange(check: ApplicationCheck, { path, past, current, difference }: ComparedNode, prune: boolean): void {
  check.see(path);
  if (difference?.kind === 'extra' && prune) check.remove(path);
  const writesData = difference?.kind === 'missing' || difference?.fields.includes('data');
  if (writesData) check.write(path, current?.data ?? null, past?.data ?? null);
}

/** Makes a plan skip each znode that another client writes after it was made, even if nobody was asked to confirm. */
export const sparingOthers = (plan: RevertPlan): RevertPlan => ({
  ...plan,
  write: (options) => plan.write({ ...options, ignoresRevisions: false, onDrift: undefined }),
});

function hasLowerCounter({ nextSequence = 0 }: TreeRecord, past: TreeRecord): boolean {
  // Servers would remove an unused container as soon as its counter was raised.
  if (past.kind === 'container' && nextSequence === 0) return false;
  return nextSequence < (past.nextSequence ?? 0);
}

interface Drift {
  readonly paths: string[];
  count: number;
  /** How many of these znodes exist in the past tree. */
  pastCount: number;
}

class PlanBuilder {
  readonly different: Spool<Difference>;
  /** The znodes to write. It also has the past tree's ephemeral znodes, which are counted but not written. */
  readonly records: Spool<PlannedRecord>;
  readonly extras: Extras;
  readonly resetVersions: ResetVersions = { count: 0 };
  writeCount = 0;
  unchangedCount = 0;
  lowCounterCount = 0;

  constructor(
    scratch: Scratch,
    private readonly prune: boolean,
  ) {
    this.different = new Spool(scratch, DIFFERENCE_CODEC);
    this.records = new Spool(scratch, PLANNED_RECORD_CODEC);
    this.extras = new Extras(scratch);
  }

  add({ path, past, current, difference }: ComparedNode): void {
    if (difference) this.different.add(difference);
    const revision = current?.stat ?? null;
    const isLeftOut = past?.kind === 'ephemeral' && difference?.kind !== 'changed';
    if (isLeftOut) {
      this.records.add(past);
    } else if (past && difference) {
      this.records.add({ planned: revision, ...(revision ? asPersistent(past) : past) });
      this.writeCount += 1;
      this.#checkVersion(path, past, revision ? revision.version + 1 : 0);
    } else if (past) {
      this.unchangedCount += 1;
      if (current && hasLowerCounter(current, past)) {
        this.records.add({ ...past, planned: revision, isCounterOnly: true });
        this.lowCounterCount += 1;
      }
    }
    const isRestored = past !== undefined && !isLeftOut;
    if (this.prune && current && !isRestored) this.extras.add(path, current.kind, revision);
  }

  #checkVersion(path: string, { version = 0 }: PastRecord, newVersion: number): void {
    if (version <= newVersion) return;
    const reset = this.resetVersions;
    reset.count += 1;
    if (version > (reset.highest?.version ?? 0)) reset.highest = { path, version };
  }

  async *readChanges(): AsyncGenerator<Difference, void, undefined> {
    for await (const difference of this.different) {
      const isKept = difference.kind === 'extra' && (!this.prune || this.extras.isBlocked(difference.path));
      if (!isKept) yield difference;
    }
  }

  /** Returns the differences that a new comparison finds and that were not there when the plan was made. */
  async findDrift(comparison: AsyncGenerator<ComparedNode, void, undefined>): Promise<Drift> {
    const drift: Drift = { paths: [], count: 0, pastCount: 0 };
    for await (const { path, left: known, right: node } of pairByPath(
      this.different[Symbol.asyncIterator](),
      comparison,
    )) {
      const difference = known ? undefined : node.difference;
      if (!difference || !(await this.#isDrift(difference))) continue;
      if (drift.paths.length < MAX_DRIFT_PATHS) drift.paths.push(path);
      drift.count += 1;
      if (difference.kind !== 'extra') drift.pastCount += 1;
    }
    return drift;
  }

  async #isDrift({ path, kind }: Difference): Promise<boolean> {
    if (kind !== 'extra') return true;
    // A new child of a znode that is to be removed does not count, because the removal reports it.
    return this.prune && (await this.extras.planned.get(parentPath(path) ?? '/')) === undefined;
  }
}
