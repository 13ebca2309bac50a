/** What a restore takes and returns. */
import type { ExplicitSettings, UpResult } from '../cluster/index.js';
import type { PullPolicy } from '../images/index.js';
import type { BackupManifest } from './formats/manifest.js';
import type { LogPoint } from './log-point.js';
import type { DataOrigin } from './sources/open-data.js';

export interface RestoreRequest {
  readonly from: DataOrigin;
  /** Restore the state just before this moment. */
  readonly before?: LogPoint | undefined;
  readonly dryRun: boolean;
  /** Confirms that a new ensemble on a swarm opens its ports. */
  readonly yes: boolean;
  /** Name of the ensemble; that of the backup if absent. */
  readonly name: string | undefined;
  /** Replace the data of an ensemble that exists. */
  readonly replace: boolean;
  /** Take incomplete data, and replace the present data even if it cannot be backed up before. */
  readonly acceptDataLoss: boolean;
  /** The folder for that backup. */
  readonly folder: string;
  /** Completes the settings that a new ensemble takes from the backup. */
  readonly settings: (fromBackup: ExplicitSettings) => ExplicitSettings;
  readonly pull: PullPolicy;
  readonly wait: boolean;
  readonly timeoutMs: number;
  readonly keepOnFailure: boolean;
}

export interface RestoreResult extends UpResult {
  readonly backup: BackupManifest;
  /** The backup of the data that was replaced. */
  readonly saved: string | null;
}
