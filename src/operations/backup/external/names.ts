/** Names the backups of a ZooKeeper that zkd does not manage. Pure. */
import { createHash } from 'node:crypto';

export interface ExternalNames {
  /** A short text by which the user recognises the ZooKeeper. It need not be unique. */
  readonly label: string;
  /** The name in messages and in the manifest. */
  readonly description: string;
  /** Everything that distinguishes this ZooKeeper from others. Only a hash of it is stored. */
  readonly identity: readonly (string | undefined)[];
}

const MAX_LABEL_LENGTH = 60;
const HASH_LENGTH = 10;
/** The name of an ensemble has at most 32 characters, which include the suffix. */
const MAX_COPY_LABEL_LENGTH = 27;

function toSlug(label: string, maxLength: number): string {
  const dashed = label.toLowerCase().replaceAll(/[^a-z0-9]+/g, '-');
  return dashed.slice(0, maxLength).replaceAll(/^-|-$/g, '') || 'zookeeper';
}

/** Returns the start of generated file names. The name of a managed ensemble never has the dot that it contains. */
export function seriesOf({ label, identity }: ExternalNames): string {
  const hash = createHash('sha256').update(JSON.stringify([label, ...identity]));
  return `${toSlug(label, MAX_LABEL_LENGTH)}.${hash.digest('hex').slice(0, HASH_LENGTH)}`;
}

/** Returns the default name of a restored ensemble. The suffix keeps it from being the name of the remote. */
export const copyNameOf = (label: string): string => `${toSlug(label, MAX_COPY_LABEL_LENGTH)}-copy`;
