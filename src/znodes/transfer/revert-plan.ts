/** Plans how to return a tree to an earlier state, and applies exactly that plan. A large plan is stored on disk. */
import { isDeleteRequest, type WriteKind } from '../../applications/index.js';
import { hasCode } from '../../errors.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import { checkDepth, parentPath, type ZooKeeperSession } from '../../zookeeper/index.js';
import type { Scratch } from '../spool/scratch.js';
import { Spool } from '../spool/spool.js';
import { ApplicationCheck } from '../tree/application-check.js';
import type { CheckedPlan, Risk } from '../tree/risk.js';
import { absolutePath } from '../tree/tree-path.js';
import { ApplicationUndo } from './application-undo.js';
import { readChildNames } from './child-names.js';
import { DIFFERENCE_CODEC, PLANNED_RECORD_CODEC } from './codecs.js';
import { compareWithPast, asPersistent, type ComparedNode, type PastTree } from './compare-past.js';
import { DEFAULT_COUNTER_LIMIT, includesExisting, needsCounter, type CounterScope } from './counters.js';
import type { Difference } from './diff.js';
import { Extras } from './extras.js';
import { resumeImporterIdentity } from './importer-key.js';
import { KnownAncestors } from './known-ancestors.js';
import { pairByPath } from './pair-by-path.js';
import { findMissingParents, type MissingParent, type ParentAcl } from './parents.js';
import type { TreeRecord } from './record-format.js';
import { findRestoreRisks, leavesOwnAcl } from './restore-risks.js';
import { VersionPlan, type ResetVersions } from './version-plan.js';
import { previewVersions, raiseVersions, type VersionReport } from './versions.js';
import type { PlannedRecord, WriteTreeOptions, WriteTreeResult } from './write-tree-options.js';
import { writeTree } from './write-tree.js';

export interface RevertPlan extends CheckedPlan {
  /** All differences, with absolute paths. `missing` znodes were deleted since, and `extra` ones were created since. */
  readonly different: AsyncIterable<Difference>;
  readonly differentCount: number;
  /** The differences that the plan undoes. */
  readonly changes: AsyncIterable<Difference>;
  readonly changeCount: number;
  /** How many of the changes remove a znode. */
  readonly removalCount: number;
  /** Returns the number of znodes that differ only by a lower sequence counter, which this scope raises. */
  readonly countLowCounters: (scope: CounterScope) => number;
  /** The number of znodes that differ only by a lower version, into which an application reads a meaning. */
  readonly lowVersionCount: number;
  readonly resetVersions: Readonly<ResetVersions>;
  /** Returns what the write will do to those versions, and to the versions of such znodes that it writes. */
  readonly previewVersions: (counterLimit?: number) => VersionReport;
  /** Returns the lines that say how to make applications notice the restore. `fileFlags` select its files. */
  readonly listFollowUps: (fileFlags?: readonly string[]) => Promise<Suggestion[]>;
  readonly parents: readonly MissingParent[];
  /** Applies the plan. Znodes that have changed since are skipped, and listed at the end in a `partial` error. */
  readonly write: (options: RevertOptions) => Promise<WriteTreeResult>;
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

interface RevertOptions extends Omit<WriteTreeOptions, 'mode' | 'plan' | 'parents' | 'extras'> {
  /** Whether to write and remove the planned znodes even if they have changed. Ephemeral ones are never removed. */
  readonly ignoresRevisions?: boolean;
  /**
   * If set, the tree is read again before the write. The function is called if znodes outside the plan have changed
   * since the plan was made. It receives the first few paths of those znodes, and their total number.
   */
  readonly onDrift?: (paths: readonly string[], count: number) => void;
  /** Called after the versions were raised, even if some znodes have failed. A dry run does not call it. */
  readonly onVersions?: (report: VersionReport) => void;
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

/** Receives a znode of the accident that is already as the undo would leave it, and what the undo would have done. */
export type OnRestored = (path: string, kinds: readonly WriteKind[]) => void;

interface RevertComparison {
  /** Yields the znodes in tree order. Those with a difference are written. */
  readonly compare: (onRestored?: OnRestored) => AsyncGenerator<ComparedNode, void, undefined>;
  readonly past: PastTree;
  readonly mode: 'create' | 'overwrite';
}

/** Turns a comparison with the past into a plan. */
export async function planWrites(
  session: ZooKeeperSession,
  root: string,
  { compare, past, mode }: RevertComparison,
  { prune, scratch, onProgress }: PlanOptions,
): Promise<RevertPlan> {
  // Authenticate with the stored key, because znodes that an interrupted run has left may be unreadable without it.
  await resumeImporterIdentity(session);
  const plan = new PlanBuilder(scratch, root, prune);
  const applications = new ApplicationCheck(session);
  const undo = new ApplicationUndo(session, past);
  const versions = new VersionPlan(undo);
  const unprotectedPaths = new Set<string>();
  let nodes = 0;
  for await (const node of compare((path, kinds) => undo.addRestored(path, kinds))) {
    if (node.difference?.kind === 'missing') checkDepth(node.path, session.chroot);
    plan.add(node);
    versions.add(node);
    if (leavesOwnAcl(node)) unprotectedPaths.add(node.path);
    noteUndo(undo, node, prune);
    // Deleted znodes come back as their application last saw them, but it would carry out a request again.
    if (mode === 'overwrite' || isDeleteRequest(absolutePath(session.chroot ?? '/', node.path)))
      noteChange(applications, node, prune);
    nodes += 1;
    onProgress?.(nodes);
  }
  await versions.finish();
  const pastParent = (path: string): TreeRecord | undefined =>
    past.parents.get(absolutePath(session.chroot ?? '/', path));
  const pastAcl: ParentAcl = (path) => pastParent(path)?.acl ?? undefined;
  const parents = await findMissingParents(session, root, pastAcl, (path) => pastParent(path)?.nextSequence);
  const parentCounter = pastParent(parentPath(root) ?? '/')?.nextSequence;
  const childNames = await readChildNames(root, past.readRecords(), plan.pastCounters);
  const countLowCounters = (scope: CounterScope): number => {
    if (!includesExisting(scope)) return 0;
    return plan.counterOnlyPaths.filter((path) => needsCounter(scope, childNames.get(path) ?? 'none')).length;
  };
  const { different, records, extras } = plan;
  const readChanges = (): AsyncGenerator<Difference, void, undefined> => plan.readChanges();
  const findRisks = async (): Promise<Risk[]> => {
    const dangers = [...(await undo.findLosses()), ...(await applications.findRisks('application-setback'))];
    if (plan.writeCount === 0) return dangers;
    const restore = { root, past, parents, unprotectedPaths, readChanges };
    const risks = [...dangers, ...(await findRestoreRisks(session, restore))];
    const { count, highest } = versions.reset;
    return highest ? [...risks, { kind: 'reset-versions', count, ...highest }] : risks;
  };
  return {
    findRisks,
    different,
    differentCount: different.length,
    changes: { [Symbol.asyncIterator]: readChanges },
    changeCount: plan.writeCount + extras.removableCount,
    removalCount: extras.removableCount,
    countLowCounters,
    lowVersionCount: versions.onlyLow.size,
    resetVersions: versions.reset,
    previewVersions: (limit = DEFAULT_COUNTER_LIMIT) => previewVersions(session, versions.low, limit),
    listFollowUps: async (fileFlags) =>
      undo.listFollowUps(await applications.findRisks('application-setback'), fileFlags),
    parents,
    write: async ({ ignoresRevisions = false, onDrift, ...options }) => {
      const drift = onDrift && (await plan.findDrift(compare()));
      if (drift && drift.count > 0) onDrift(drift.paths, drift.count);
      const unchanged = plan.unchangedCount - (drift?.pastCount ?? 0);
      const writePlan = { parentCounter, childNames, unchanged, checksRevisions: !ignoresRevisions };
      const write = (hooks: Pick<WriteTreeOptions, 'onNode'>): Promise<WriteTreeResult> =>
        writeTree(session, root, records[Symbol.asyncIterator](), {
          ...options,
          ...hooks,
          mode,
          parents,
          extras,
          plan: writePlan,
        });
      return options.dryRun || versions.low.length === 0 ? write({}) : withVersions(session, versions, write, options);
    },
  };
}

/** Writes the znodes, and then raises the versions of those that were not left to another client. */
async function withVersions(
  session: ZooKeeperSession,
  { low, onlyLow }: VersionPlan,
  write: (hooks: Pick<WriteTreeOptions, 'onNode'>) => Promise<WriteTreeResult>,
  { counterLimit: limit = DEFAULT_COUNTER_LIMIT, signal, onNode, onVersions }: RevertOptions,
): Promise<WriteTreeResult> {
  const unwritten = new Set(low.map(({ path }) => path).filter((path) => !onlyLow.has(path)));
  const writing = write({
    onNode(path, action) {
      if (action !== 'kept') unwritten.delete(path);
      onNode?.(path, action);
    },
  });
  const [outcome] = await Promise.allSettled([writing]);
  if (outcome.status === 'rejected' && !hasCode(outcome.reason, 'partial')) throw outcome.reason;
  const written = low.filter(({ path }) => !unwritten.has(path));
  const report = await raiseVersions(session, written, { limit, signal });
  onVersions?.(report);
  return writing;
}

function noteUndo(undo: ApplicationUndo, { path, past, current, difference }: ComparedNode, prune: boolean): void {
  if (!difference || (difference.kind === 'extra' && !prune)) return;
  const changed = difference.fields.filter((field) => field !== 'kind');
  const kinds: Record<Difference['kind'], WriteKind[]> = { missing: ['created'], extra: ['removed'], changed };
  undo.add({ path, kinds: kinds[difference.kind], current: current?.data ?? null, next: past?.data ?? null });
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
  /** The earlier counter of each existing znode whose counter is lower now. */
  readonly pastCounters = new Map<string, number>();
  /** Those of these znodes that need no other change. */
  readonly counterOnlyPaths: string[] = [];
  writeCount = 0;
  unchangedCount = 0;
  readonly #ancestors = new KnownAncestors();

  constructor(
    scratch: Scratch,
    private readonly root: string,
    private readonly prune: boolean,
  ) {
    this.different = new Spool(scratch, DIFFERENCE_CODEC);
    this.records = new Spool(scratch, PLANNED_RECORD_CODEC);
    this.extras = new Extras(scratch);
  }

  add(node: ComparedNode): void {
    const { path, past, current, difference } = node;
    this.#ancestors.add(path, current);
    if (difference) this.different.add(difference);
    const revision = current?.stat ?? null;
    const isLeftOut = past?.kind === 'ephemeral' && difference?.kind !== 'changed';
    const isCounterLow = past !== undefined && current !== undefined && hasLowerCounter(current, past);
    if (isCounterLow) this.pastCounters.set(path, past.nextSequence ?? 0);
    if (isLeftOut) {
      this.records.add(past);
    } else if (past && difference) {
      const isParentChecked = !current && this.#isParentChecked(node);
      this.records.add({ planned: revision, isParentChecked, ...(revision ? asPersistent(past) : past) });
      this.writeCount += 1;
    } else if (past) {
      this.unchangedCount += 1;
      if (isCounterLow) {
        this.records.add({ ...past, planned: revision, isCounterOnly: true });
        this.counterOnlyPaths.push(path);
      }
    }
    const isRestored = past !== undefined && !isLeftOut;
    if (this.prune && current && !isRestored) this.extras.add(path, current.kind, revision);
  }

  #isParentChecked({ path, isParentChecked = false }: ComparedNode): boolean {
    // `findMissingParents` checks the ancestors of the root.
    if (isParentChecked || path === this.root) return true;
    const kind = this.#ancestors.findParent(path)?.kind ?? null;
    return kind !== null && kind !== 'ephemeral';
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
