/**
 * Provides the secrets that all members of an ensemble share. If several zkd processes create secrets, those that are
 * written first are used.
 */
import { createHmac, randomBytes } from 'node:crypto';
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { Lazy } from '../../runtime/async/lazy.js';
import type { Keys } from '../model/keys.js';
import type { PrivateValues } from '../model/private-values.js';
import type { EnsembleRecord } from '../model/record.js';
import { FIRST_GENERATION, keyStateOf } from '../model/rotation.js';
import { findKeys } from '../observe/security/keys.js';
import { requirePrivateValues } from './private-files.js';
import { superCredential } from './zoo-cfg.js';

export const CREDENTIAL_FILE = '/conf/zkd-super';
const CREDENTIAL_BYTES = 24;

/** The secrets of an ensemble. Each one is read or created on first use, and then stays the same. */
export interface Secrets {
  /** Returns the super user's credential. */
  readonly credential: () => Promise<string>;
  /** Returns the TLS keys, or undefined for a plain ensemble. */
  readonly keys: () => Promise<Keys | undefined>;
  /**
   * Returns the values to which the settings of a record refer. That record may be an earlier one of the ensemble.
   * Rejects with `refused` if a value is lost.
   */
  readonly privateValues: (record: EnsembleRecord) => Promise<PrivateValues>;
  /** Returns whether `keys` created new keys because no member had any. */
  readonly hasNewKeys?: () => boolean;
}

export interface SecretSources {
  /** Returns the containers that may already have the keys. */
  readonly keyContainers: () => readonly string[];
  /** Returns the containers that may already have the credential. */
  readonly credentialContainers: () => readonly string[];
  /** Returns the private values of a record that can be found. */
  readonly readPrivateValues: (record: EnsembleRecord) => Promise<PrivateValues>;
  /** Stores new keys, and returns the stored ones, which differ if another process stored its keys first. */
  readonly storeKeys?: (keys: Keys) => Promise<Keys>;
}

/** Reads each secret from the first container that has it, or else creates it. */
export function createSecrets(engine: Engine, record: EnsembleRecord, sources: SecretSources): Secrets {
  const knownKeys = new Lazy<Keys>();
  const knownCredential = new Lazy<string>();
  let isIssued = false;
  const findOrIssue = async (): Promise<Keys> => {
    const existing = await findCurrentKeys(engine, record, sources.keyContainers());
    if (existing) return existing;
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
  let knownValues: PrivateValues = record.privateValues ?? new Map();
  const privateValues: Secrets['privateValues'] = async (owner) => {
    const carried = new Map([...knownValues, ...(owner.privateValues ?? [])]);
    const values = await sources.readPrivateValues({ ...owner, privateValues: carried });
    requirePrivateValues(owner, values);
    knownValues = new Map([...values, ...knownValues]);
    return values;
  };
  return { keys, credential: () => knownCredential.get(findCredential), privateValues, hasNewKeys: () => isIssued };
}

async function readOrCreateCredential(engine: Engine, containers: readonly string[]): Promise<string> {
  for (const id of containers) {
    const existing = (await engine.readFile(id, CREDENTIAL_FILE))?.toString('utf8').trim();
    if (existing) return existing;
  }
  return superCredential(randomBytes(CREDENTIAL_BYTES));
}

/** Derives the credential from the CA's key, so that a rotation changes both in one step. */
const deriveCredential = ({ authority }: Keys): string =>
  superCredential(createHmac('sha256', authority.key).update('super').digest().subarray(0, CREDENTIAL_BYTES));

/** Reads the keys from the members. Rejects with `conflict` if they are newer than the record. */
async function findCurrentKeys(
  engine: Engine,
  record: EnsembleRecord,
  containers: readonly string[],
): Promise<Keys | undefined> {
  const { cluster, security } = record;
  const existing = await findKeys(engine, record, containers);
  if (!existing || existing.generation === keyStateOf(security).generation) return existing;
  throw new ZkdError('conflict', `The keys of ensemble "${cluster}" were rotated after this change was planned`, {
    suggestions: ['Run the same command again'],
    details: { cluster },
  });
}
