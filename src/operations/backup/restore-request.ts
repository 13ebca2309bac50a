/** The request and the result of a restore. */
import type { ExplicitSettings, UpResult } from '../../cluster/index.js';
import type { PullPolicy } from '../../engine/images/index.js';
import type { BackupManifest, DataOrigin, LogPoint } from '../data/index.js';

export interface RestoreRequest {
  readonly from: DataOrigin;
  /** If set, the state just before this point is restored. */
  readonly before?: LogPoint;
  readonly dryRun: boolean;
  /** Prints the plan of a dry run that is about to be refused. */
  readonly showPlan?: (steps: readonly string[]) => void;
  /** Confirms all questions in advance. */
  readonly yes: boolean;
  /** Whether to replace the metadata of a running application. */
  readonly force?: boolean;
  /** The name of the ensemble. It defaults to the name in the backup. */
  readonly name: string | undefined;
  /** Whether the name is not on the command line. */
  readonly isNameImplied?: boolean;
  /** The command's flags besides `--from-*` and `--replace`. `status` shows them if the restore is interrupted. */
  readonly flags?: readonly string[];
  /** Throws if the ensemble must not have this name, which may be the one in the backup. */
  readonly checkName?: (name: string) => void;
  /** Whether to replace the data of an existing ensemble. */
  readonly replace: boolean;
  /** Whether to accept incomplete data, and to replace the current data even if it cannot be backed up first. */
  readonly acceptDataLoss: boolean;
  /** Whether the image may have an older minor release than the one that wrote the data. */
  readonly allowDowngrade?: boolean;
  /** The folder for the backup of the current data. It may be relative. */
  readonly folder: string;
  /** Applies the user's settings on top of those that a new ensemble takes from the backup. */
  readonly settings: (fromBackup: ExplicitSettings) => ExplicitSettings;
  readonly pull: PullPolicy;
  readonly wait: boolean;
  readonly timeoutMs: number;
  readonly keepOnFailure?: boolean;
}

export type NamedRequest = RestoreRequest & { readonly name: string };

export interface RestoreResult extends UpResult {
  readonly backup: BackupManifest;
  /** The backup of the data that was replaced. */
  readonly saved: string | null;
  /** The epoch that the restored data starts. It is absent in a dry run. */
  readonly epoch?: number;
  /** Set if the data comes from a snapshot that may also have parts of changes after `backup.zxid`. */
  readonly inexact?: true;
}
