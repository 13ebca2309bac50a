/** The secrets that all members of an ensemble share. The first writer determines them. */
import { createHmac, randomBytes } from 'node:crypto';
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { Lazy } from '../../runtime/async/lazy.js';
import type { Keys } from '../model/keys.js';
import type { EnsembleRecord } from '../model/record.js';
import { FIRST_GENERATION, keyStateOf } from '../model/rotation.js';
import { findKeys } from '../observe/security/keys.js';
import { superCredential } from './zoo-cfg.js';

export const CREDENTIAL_FILE = '/conf/zkd-super';
const CREDENTIAL_BYTES = 24;

/** Each is read or created at its first use, and then stays the same. */
export interface Secrets {
  /** That of the super user. */
  readonly credential: () => Promise<string>;
  /** Undefined for a plain ensemble. */
  readonly keys: () => Promise<Keys | undefined>;
  /** Whether `keys` has created them, because no member had any. */
  readonly hasNewKeys?: () => boolean;
}

export interface SecretSources {
  /** The containers that may have the keys already. */
  readonly keyContainers: () => readonly string[];
  /** The containers that may have the credential already. */
  readonly credentialContainers: () => readonly string[];
  /** Stores new keys, and returns those that count. */
  readonly storeKeys?: (keys: Keys) => Promise<Keys>;
}

/** Reads each secret from the first container that has it, or else creates it. */
export function createSecrets(engine: Engine, record: EnsembleRecord, sources: SecretSources): Secrets {
  const knownKeys = new Lazy<Keys>();
  const knownCredential = new Lazy<string>();
  let isIssued = false;
  const findOrIssue = async (): Promise<Keys> => {
    const found = await findCurrentKeys(engine, record, sources.keyContainers());
    if (found) return found;
    isIssued = true;
    const { issueKeys } = await import('./certificates.js');
    const issued = await issueKeys(record.cluster, keyStateOf(record.security).generation);
    return sources.storeKeys ? sources.storeKeys(issued) : issued;
  };
  const keys: Secrets['keys'] = async () => record.security && knownKeys.get(findOrIssue);
  const findCredential = async (): Promise<string> => {
    const rotated = keyStateOf(record.security).generation > FIRST_GENERATION && (await keys());
    return rotated ? deriveCredential(rotated) : readOrCreateCredential(engine, sources.credentialContainers());
  };
  return { keys, credential: () => knownCredential.get(findCredential), hasNewKeys: () => isIssued };
}

async function readOrCreateCredential(engine: Engine, containers: readonly string[]): Promise<string> {
  for (const id of containers) {
    const found = (await engine.readFile(id, CREDENTIAL_FILE))?.toString('utf8').trim();
    if (found) return found;
  }
  return superCredential(randomBytes(CREDENTIAL_BYTES));
}

/** After a rotation the credential follows from the CA's key, so that both change in one step. */
const deriveCredential = ({ authority }: Keys): string =>
  superCredential(createHmac('sha256', authority.key).update('super').digest().subarray(0, CREDENTIAL_BYTES));

/** Rejects with `conflict` if the members have newer keys than the record. */
async function findCurrentKeys(
  engine: Engine,
  record: EnsembleRecord,
  containers: readonly string[],
): Promise<Keys | undefined> {
  const { cluster, security } = record;
  const found = await findKeys(engine, record, containers);
  if (!found || found.generation === keyStateOf(security).generation) return found;
  throw new ZkdError('conflict', `The keys of ensemble "${cluster}" were rotated after this change was planned`, {
    suggestions: ['Run the same command again'],
    details: { cluster },
  });
}
