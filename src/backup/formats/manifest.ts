/** The description of a backup, which is the last file in its archive: without it the archive is incomplete. */
import type { Settings } from '../../cluster/index.js';
import { ZkdError } from '../../errors.js';
import { newerFormatError, parseStoredObject } from '../../runtime/stored-format.js';

export const MANIFEST_NAME = 'manifest.json';
/** Only backups of secure ensembles have version 2: an older zkd would restore them as plain ones. */
const FORMAT_VERSION = 2;

export interface BackupFile {
  /** The path in the archive, such as `data/version-2/snapshot.100000000`. */
  readonly path: string;
  readonly sizeBytes: number;
  /** Without the zeros that ZooKeeper reserves at the end of a log. */
  readonly usedBytes: number;
  readonly sha256: string;
}

export interface BackupManifest {
  readonly version: number;
  /** ISO-8601, UTC. */
  readonly createdAt: string;
  /** Name of the ensemble. */
  readonly cluster: string;
  /** The version of ZooKeeper that wrote the data; null if unknown. */
  readonly zookeeper: string | null;
  /** The ensemble's settings, which contain no secrets. */
  readonly settings: Settings;
  /** The lowest client port of the ensemble. Unknown in backups of earlier versions and for data of other servers. */
  readonly firstPort?: number | undefined;
  /** Set if the logs may have the digests of a leader with other data, so that these cannot verify the tree. */
  readonly hasDisputedDigests?: true | undefined;
  /** The last change in the backup. */
  readonly zxid: string;
  readonly lastChangeAt: string | null;
  /** What a server says that has loaded the backup: null if it was not verified. */
  readonly znodes: number | null;
  readonly digest: string | null;
  readonly files: readonly BackupFile[];
}

export const formatManifest = (manifest: Omit<BackupManifest, 'version'>): Buffer =>
  Buffer.from(`${JSON.stringify({ version: manifest.settings.secure ? FORMAT_VERSION : 1, ...manifest }, null, 2)}\n`);

/** Rejects with `refused` if a newer zkd wrote it, and with `usage` if it is no manifest. */
export function parseManifest(text: Uint8Array, file: string): BackupManifest {
  const fields = parseStoredObject(text);
  const versionError =
    fields && newerFormatError(`Backup "${file}"`, { version: fields['version'], known: FORMAT_VERSION });
  if (versionError) throw versionError;
  if (typeof fields?.['cluster'] !== 'string' || !Array.isArray(fields['files'])) throw notABackupError(file);
  return fields as unknown as BackupManifest;
}

export const notABackupError = (file: string): ZkdError =>
  new ZkdError('usage', `"${file}" is not a backup made by "zkd cluster backup"`, {
    suggestions: ["If it has a server's files, unpack it, and give the folder with --from-dir"],
    details: { file },
  });
