/**
 * Finds out whether an import, or a copy without ACLs, writes data that everyone can read although it is protected in
 * the source, or although its parent in the target is closed. The records are read only once, so the check sees only
 * the root before the write, and the other znodes during it.
 */
import { forEachConcurrently } from '../../runtime/async/work-pool.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { findOpenChild } from '../create.js';
import { CONCURRENCY } from '../tree/pace.js';
import { readStat } from '../tree/removal-guard.js';
import type { CheckedPlan, Risk } from '../tree/risk.js';
import { isClosed, isSecretUnder, type TreeLocation } from '../tree/secrecy.js';
import { absolutePath, isWithin } from '../tree/tree-path.js';
import type { NodeAction } from './write-tree-node.js';
import type { PlannedRecord, WriteTreeOptions, WriteTreeResult } from './write-tree-options.js';
import { writeTree } from './write-tree.js';

export interface CheckedWriteOptions extends WriteTreeOptions {
  /** Called at most once, with a risk that `findRisks` has not returned. */
  readonly onRisk?: (risk: Risk) => void;
}

export interface ImportPlan extends CheckedPlan {
  /** Has the guarantees of {@link writeTree}. */
  readonly write: (options: CheckedWriteOptions) => Promise<WriteTreeResult>;
}

interface SourceNode {
  /** Whether its own ACL or that of an ancestor protects it in the source. */
  readonly isSecret: boolean;
  readonly hasData: boolean;
}

interface TrackedNode extends SourceNode {
  readonly path: string;
  readonly parent: TrackedNode | undefined;
  isNew?: boolean;
}

type Report = (risk: Risk) => void;
type Records = AsyncGenerator<PlannedRecord, void, undefined>;

export class ExposureCheck {
  readonly #target: TreeLocation;
  readonly #ignoresAcl: boolean;
  /** The znodes whose records were read, but which are not written yet. */
  readonly #pending = new Map<string, TrackedNode>();
  /** The existing znodes that got secret data, but have kept their ACLs. */
  readonly #overwrittenSecrets: string[] = [];
  /** The first new descendant with data of each existing znode. */
  readonly #firstNewChildren = new Map<string, string>();
  #isRootSecret = false;
  #hasReported = false;

  constructor(target: TreeLocation, ignoresAcl: boolean) {
    this.#target = target;
    this.#ignoresAcl = ignoresAcl;
  }

  /** Returns the risk that the root of the source shows. `hasData` says whether any znode of the tree may have data. */
  async findRisks({ isSecret, hasData }: SourceNode): Promise<Risk[]> {
    const { session, path } = this.#target;
    this.#isRootSecret = isSecret;
    // If the target exists, only the write shows which znodes are new.
    if (!this.#mayExpose({ isSecret, hasData }) || (await readStat(session, path)) !== null) return [];
    const risks: Risk[] = isSecret ? [{ kind: 'ignored-acl', path }] : await findOpenChild(session, path);
    this.#hasReported = risks.length > 0;
    return risks;
  }

  /** Writes the records with {@link writeTree}, and reports one znode that this exposes. */
  async write(records: Records, options: CheckedWriteOptions): Promise<WriteTreeResult> {
    const { session, path: target } = this.#target;
    if (this.#hasReported) return writeTree(session, target, records, options);
    const report = (risk: Risk): void => {
      if (!this.#hasReported) options.onRisk?.(risk);
      this.#hasReported = true;
    };
    const onNode: WriteTreeOptions['onNode'] = (path, action) => {
      options.onNode?.(path, action);
      this.#noteWritten(path, action, report);
    };
    try {
      return await writeTree(session, target, this.#track(records), { ...options, onNode });
    } finally {
      await this.#checkSuspects(report, options.signal).catch(ignoreError('A failed check must not hide the outcome'));
    }
  }

  /** A secret that keeps its ACLs is as protected as it was in the source. */
  #mayExpose({ isSecret, hasData }: SourceNode): boolean {
    return hasData && (this.#ignoresAcl || !isSecret);
  }

  async *#track(records: Records): Records {
    let last: TrackedNode | undefined;
    for await (const record of records) {
      const path = absolutePath(this.#target.path, record.path);
      let parent = last;
      while (parent && !isWithin(parent.path, path)) parent = parent.parent;
      const isSecret = (parent?.isSecret ?? this.#isRootSecret) || isSecretUnder([record.acl ?? undefined]);
      last = { path, parent, isSecret, hasData: Boolean(record.data?.length) };
      this.#pending.set(path, last);
      yield record;
    }
  }

  #noteWritten(path: string, action: NodeAction | 'removed', report: Report): void {
    const node = this.#pending.get(path);
    if (!node) return;
    this.#pending.delete(path);
    node.isNew = action === 'created';
    if (this.#hasReported || !this.#mayExpose(node)) return;
    if (!node.isNew) {
      if (node.isSecret && action === 'changed') this.#overwrittenSecrets.push(path);
      return;
    }
    if (node.isSecret) {
      report({ kind: 'ignored-acl', path });
      return;
    }
    let { parent } = node;
    while (parent?.isNew === true) parent = parent.parent;
    // `findRisks` has checked the parent of a new root.
    if (parent && !this.#firstNewChildren.has(parent.path)) this.#firstNewChildren.set(parent.path, path);
  }

  /** Reads the ACLs of existing znodes. It runs after the write, which uses all the requests that may be in flight. */
  async #checkSuspects(report: Report, signal: AbortSignal | undefined): Promise<void> {
    const { session } = this.#target;
    const isOver = (): boolean => this.#hasReported || signal?.aborted === true;
    await forEachConcurrently(this.#overwrittenSecrets, CONCURRENCY, async (path) => {
      if (!isOver() && !(await isClosed(session, path))) report({ kind: 'ignored-acl', path });
    });
    await forEachConcurrently([...this.#firstNewChildren], CONCURRENCY, async ([parent, path]) => {
      if (!isOver() && (await isClosed(session, parent))) report({ kind: 'open-child', parent, path });
    });
  }
}
