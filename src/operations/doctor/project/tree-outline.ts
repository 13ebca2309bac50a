/** Keeps what identifies a tree while its files are replayed. Pure. */
import { recognize } from '../../../applications/index.js';
import { findClueIn, type DataClue } from '../../../servers/client-log/index.js';
import type { LoggedChange } from '../../../zookeeper/files/index.js';
import type { EarlierData } from '../../data/index.js';

/** A clue, with the name of the service or the log that has reported it. */
export interface ReportedClue extends DataClue {
  readonly reporter: string;
}

export class TreeOutline {
  /** When each child of the root was created, by its path. */
  readonly topLevel = new Map<string, number>();
  /** The clues that the tree has, by the path of their znode. */
  readonly matches = new Map<string, ReportedClue>();
  readonly applications = new Set<string>();
  readonly #clues: readonly ReportedClue[];

  constructor(clues: readonly ReportedClue[]) {
    this.#clues = clues;
  }

  visit(change: LoggedChange): void {
    const { path } = change;
    if (change.type === 'acl') return;
    this.matches.delete(path);
    if (change.type === 'deleted') {
      this.topLevel.delete(path);
      return;
    }
    const clue = findClueIn(path, change.data, this.#clues);
    if (clue) this.matches.set(path, clue);
    if (change.type !== 'created') return;
    if (/^\/[^/]+$/.test(path) && path !== '/zookeeper') this.topLevel.set(path, change.createdMs);
    const application = clue?.application ?? recognize(path)?.application.name;
    if (application !== undefined) this.applications.add(application);
  }
}

/** Earlier data on unused volumes that a client needs. */
export interface Candidate extends EarlierData<TreeOutline> {
  /** A clue that this data has, and that the servers are known not to have. */
  readonly evidence: ReportedClue;
}

export interface EarlierDataFacts {
  /** The latest data comes first. */
  readonly candidates: readonly Candidate[];
  /** The clues that no volume has, if it was read. */
  readonly unmatchedClues: readonly ReportedClue[];
  readonly isCutShort: boolean;
}
