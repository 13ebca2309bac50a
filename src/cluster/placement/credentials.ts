/** Reads the super user's credential from running members. */
import type { Engine, ContainerSummary } from '../../engine/index.js';
import { hasReason } from '../../errors.js';
import { CREDENTIAL_FILE } from '../member/secrets.js';
import { readRecord, type EnsembleRecord } from '../model/record.js';
import { readSwarmSecret } from '../topology/swarm-secrets.js';
import { SECRET_PATH, superSecretName } from './placed-container.js';
import type { CredentialCache } from './placement.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';

/** Reads the credential of each member from a file in its container, for an ensemble on one engine. */
export function readFileCredentials(
  engine: Engine,
  containers: readonly ContainerSummary[],
): Promise<(string | undefined)[]> {
  return Promise.all(containers.map(({ id }) => readCredentialFile(engine, id, CREDENTIAL_FILE)));
}

/**
 * Reads the credentials of members on a swarm. Prefers the file in a member on this host, because reading a swarm
 * secret requires running a job.
 */
export async function readSecretCredentials(
  engine: Engine,
  record: EnsembleRecord,
  containers: readonly ContainerSummary[],
  cache: CredentialCache,
): Promise<(string | undefined)[]> {
  const inFiles = await Promise.all(containers.map(({ id }) => readCredentialFile(engine, id, SECRET_PATH)));
  const names = containers.map(({ labels }) => superSecretName(readRecord(labels) ?? record));
  for (const [index, name] of names.entries()) {
    if (inFiles[index] !== undefined) cache.set(name, inFiles[index]);
  }
  for (const name of names) {
    if (cache.has(name)) continue;
    const secret = await readSwarmSecret(engine, record, name);
    cache.set(name, firstLine(secret));
  }
  return names.map((name) => cache.get(name));
}

/** Reads a credential from a file. Returns undefined if the container is removed, stopped or on another host. */
async function readCredentialFile(engine: Engine, containerId: string, path: string): Promise<string | undefined> {
  try {
    const content = await engine.readFile(containerId, path);
    return firstLine(content?.toString());
  } catch (error) {
    if (!hasReason(error, 'no-such-container', 'on-another-host', 'not-running')) throw error;
    logIgnoredError('The credential can be read from another member or from a secret', error);
    return undefined;
  }
}

const firstLine = (text: string | undefined): string | undefined => text?.split('\n')[0]?.trim() || undefined;
