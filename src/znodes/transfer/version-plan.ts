/** Decides which of the versions that a restore would lower are raised again. */
import type { Installation } from '../../applications/index.js';
import type { ApplicationUndo } from './application-undo.js';
import type { ComparedNode } from './compare-past.js';
import type { LowVersion } from './versions.js';

/** The written znodes that end up with a lower version than they had, and that is not raised. */
export interface ResetVersions {
  count: number;
  highest?: { readonly path: string; readonly version: number };
}

interface Candidate {
  readonly node: LowVersion;
  readonly installation: Installation;
  /** Whether the restore writes the znode in any case. */
  readonly isWritten: boolean;
}

export class VersionPlan {
  readonly reset: ResetVersions = { count: 0 };
  /** The versions to raise. Like `onlyLow`, it is filled by {@link finish}. */
  readonly low: LowVersion[] = [];
  /** The paths of the znodes that differ only by their version, as after an interrupted restore. */
  readonly onlyLow = new Set<string>();
  readonly #candidates: Candidate[] = [];

  constructor(private readonly applications: ApplicationUndo) {}

  add({ path, past, current, difference }: ComparedNode): void {
    if (!past?.version || !past.data || past.kind === 'ephemeral') return;
    const isWritten = difference !== undefined;
    if (!isWritten && !current?.data?.equals(past.data)) return;
    const found = current?.stat ? current.stat.version + Number(difference?.fields.includes('data') ?? false) : 0;
    if (found >= past.version) return;
    const node = { path, found, expected: past.version, sizeBytes: past.data.length };
    const installation = this.applications.matchVersioned(path);
    if (installation) this.#candidates.push({ node, installation, isWritten });
    else if (past.needsNewVersion) this.#addLow({ ...node, expected: found + 1 }, isWritten);
    else if (isWritten) this.#addReset(node);
  }

  /** Call it after all znodes, because any of them may show that an application exists. */
  async finish(): Promise<void> {
    const confirmed = new Map<string, boolean>();
    for (const { node, installation, isWritten } of this.#candidates) {
      const isConfirmed = confirmed.get(installation.root) ?? (await this.applications.confirm(installation));
      confirmed.set(installation.root, isConfirmed);
      if (isConfirmed) this.#addLow(node, isWritten);
      else if (isWritten) this.#addReset(node);
    }
  }

  #addLow(node: LowVersion, isWritten: boolean): void {
    this.low.push(node);
    if (isWritten) return;
    this.onlyLow.add(node.path);
    this.applications.add({ path: node.path, kinds: ['version'], current: null, next: null });
  }

  #addReset({ path, expected: version }: LowVersion): void {
    this.reset.count += 1;
    if (version > (this.reset.highest?.version ?? 0)) this.reset.highest = { path, version };
  }
}
