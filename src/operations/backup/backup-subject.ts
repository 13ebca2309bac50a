/** The interface between `cluster backup` and the ZooKeeper that it backs up. */
import type { CopyRequest } from './copy-server.js';
import type { BackupManifest } from '../data/index.js';

export interface BackupSubject {
  /** The start of generated file names. No other ZooKeeper has the same one. */
  readonly series: string;
  /** Checks what can be checked before the backup, and changes nothing. */
  prepare(): Promise<PreparedBackup>;
}

export interface PreparedBackup {
  /** What is known before any file is copied. Only a managed ensemble knows whether it has lost writes. */
  readonly expected?: BackupManifest;
  /** Whether no quorum will confirm the backup. It then replaces no other backup. */
  readonly isUnconfirmed?: boolean;
  /** Predicts the backup without writing it. */
  preview(): Promise<BackupPreview>;
  backUp(request: CopyRequest): Promise<BackupManifest>;
}

export interface BackupPreview {
  /** The manifest, without files. */
  readonly backup: BackupManifest;
  /** Whether a temporary server would load the backup. */
  readonly isLoaded: boolean;
}
