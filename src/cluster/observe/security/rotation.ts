/** Determines the progress of a key rotation, and warns about what the old keys still allow. */
import { X509Certificate } from 'node:crypto';
import type { Engine } from '../../../engine/index.js';
import { advice, type Advice } from '../../../runtime/text/suggestion.js';
import { usersWithOldCa } from '../../model/ca-files.js';
import { trustedCaCertificate, type Keys } from '../../model/keys.js';
import { TLS_FILE } from '../../model/names.js';
import { memberIds } from '../../model/members.js';
import { formatUsers, suggestNewFiles } from '../../model/lockouts.js';
import { readRecord } from '../../model/record.js';
import { isRotationDue, describeKeyChanges, keyStateOf } from '../../model/rotation.js';
import type { Security } from '../../model/security.js';
import { loadKeys } from './keys.js';
import type { ObservedEnsemble } from '../observe.js';

/**
 * Returns the members that have not completed the latest step of a rotation. This is normally read from their labels.
 * The members of an ephemeral ensemble keep their containers and labels during a rotation, so their files are read
 * instead.
 */
export async function findMembersWithOldKeys(engine: Engine, observed: ObservedEnsemble): Promise<number[]> {
  const { record } = observed;
  const security = record?.security;
  if (!security?.keys || !record) return [];
  const keys = record.settings.ephemeral && (await loadKeys(engine, observed));
  const members = memberIds(record).flatMap((id) => observed.members.get(id) ?? []);
  const results = members.map(async ({ id, container }) => {
    const isCurrent = keys
      ? await hasKeyFiles(engine, container.id, keys, security)
      : describeKeyChanges(keyStateOf(readRecord(container.labels)?.security), keyStateOf(security)).length === 0;
    return isCurrent ? [] : [id];
  });
  return (await Promise.all(results)).flat();
}

async function hasKeyFiles(engine: Engine, container: string, keys: Keys, security: Security): Promise<boolean> {
  const [certificate, trusted] = await Promise.all(
    [TLS_FILE.member, TLS_FILE.ca].map((path) => engine.readFile(container, path)),
  );
  if (!certificate || trusted?.toString() !== trustedCaCertificate(keys, security)) return false;
  return new X509Certificate(certificate).verify(new X509Certificate(keys.authority.certificate).publicKey);
}

/** Returns whether a member still trusts a CA that is being replaced or needs to be replaced. */
export async function isRotationUnfinished(engine: Engine, observed: ObservedEnsemble): Promise<boolean> {
  return isRotationDue(observed.record?.security) || (await findMembersWithOldKeys(engine, observed)).length > 0;
}

/** Warns of users whose latest `ca.pem` works, but is older than this generation of the keys. */
export function oldCaWarnings(name: string, security: Security, generation: number): Advice[] {
  const users = usersWithOldCa(security, generation);
  if (users.length === 0) return [];
  return [
    advice`The latest files of ${formatUsers(users)} keep working, but trust the old CA, so anyone with its key can impersonate a member to these clients. Update the files and distribute them again: ${suggestNewFiles(name, users)}`,
  ];
}
