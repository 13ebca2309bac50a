/** Finds out which users each member of a secure ensemble lets in. */
import { posix } from 'node:path';
import type { Engine } from '../../../engine/index.js';
import { hasReason } from '../../../errors.js';
import { TLS_FILE } from '../../model/keys.js';
import { readRecord } from '../../model/record.js';
import type { Security, User } from '../../model/security.js';
import { hasIgnoredReload, parseTrustStore, type TrustedUsers } from '../../model/trust-store.js';
import { lostHosts } from '../lost-hosts.js';
import type { ObservedEnsemble, ObservedMember } from '../observe.js';

export interface MemberTrust extends TrustedUsers {
  readonly id: number;
  /** The content of its trust store, if its configuration tells the server to reload that file. */
  readonly reloadable?: string;
}

const CONF = posix.dirname(TLS_FILE.users);
const RELOAD_SETTING = /^client\.certReload=true$/m;

/**
 * Returns the users of each member that has a container. On one engine they are read from the members' files, because
 * labels cannot change. On a swarm, the files are part of the service, so its labels describe them. What runs on a lost
 * host may be older than its service: see {@link unreachableMembers}.
 */
export async function readTrust(engine: Engine, observed: ObservedEnsemble): Promise<MemberTrust[]> {
  const members = [...observed.members.values()];
  if (observed.record?.hosts) return members.map(trustByLabels);
  const found = await Promise.all(members.map((member) => trustByFiles(engine, member)));
  return found.flatMap((trust) => trust ?? []);
}

/** Returns the members whose users differ from those of `security`. */
export async function findOtherUsers(
  engine: Engine,
  observed: ObservedEnsemble,
  security: Security,
): Promise<MemberTrust[]> {
  const found = await readTrust(engine, observed);
  return found.filter((trust) => !hasUsersOf(security, trust));
}

const hasUsersOf = (security: Security, trust: TrustedUsers): boolean =>
  missingUsers(security, trust).length === 0 && removedIds(security, trust).length === 0;

/** Returns the users of the record that a member is not known to let in. */
export const missingUsers = ({ users }: Security, { loaded }: TrustedUsers): User[] =>
  users.filter(({ id }) => !loaded.includes(id));

/** Returns the certificates that a member still trusts, although the record does not have them. */
export const removedIds = ({ users }: Security, { listed }: TrustedUsers): string[] =>
  listed.filter((id) => users.every((user) => user.id !== id));

/** Returns the members on lost hosts. zkd cannot know whether their servers run, or with which users. */
export const unreachableMembers = (observed: ObservedEnsemble): number[] =>
  lostHosts(observed).map(({ member }) => member.id);

/** Finds the user of a certificate, also of a removed one. Earlier releases kept those only in the members' labels. */
export function findCertificate({ record, members }: ObservedEnsemble, id: string): User | undefined {
  const records = [record, ...Array.from(members.values(), ({ container }) => readRecord(container.labels))];
  const known = records.flatMap((one) => [...(one?.security?.users ?? []), ...(one?.security?.removed ?? [])]);
  return known.find((user) => user.id === id);
}

function trustByLabels({ id, container }: ObservedMember): MemberTrust {
  const ids = (readRecord(container.labels)?.security?.users ?? []).map((user) => user.id);
  return { id, listed: ids, loaded: ids };
}

/** Undefined if the container has just been removed. */
async function trustByFiles(engine: Engine, { id, container }: ObservedMember): Promise<MemberTrust | undefined> {
  try {
    // Reading a folder takes the engine no longer than reading one file.
    const files = await engine.readFiles(container.id, CONF);
    const text = files.get(TLS_FILE.users)?.toString() ?? '';
    const zooCfg = files.get(`${CONF}/zoo.cfg`)?.toString() ?? '';
    const reloads = RELOAD_SETTING.test(zooCfg) && !hasIgnoredReload(text);
    return { id, ...parseTrustStore(text), ...(reloads && { reloadable: text }) };
  } catch (error) {
    if (hasReason(error, 'no-such-container')) return undefined;
    throw error;
  }
}
