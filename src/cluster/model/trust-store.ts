/**
 * Reads and edits a member's trust store, `users.pem` (ADR 26). While a server is running, zkd adds users to
 * that file but never removes any. So the file always lists every user who may be connected to the server. Pure.
 */
import { X509Certificate } from 'node:crypto';
import { findPemBlocks } from '../../runtime/text/pem.js';
import type { UserCertificate } from './security.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';

/** Precedes the certificates that the server is not yet known to have loaded. */
const UNVERIFIED_MARKER = '# zkd: not verified\n';
/**
 * Precedes a temporary certificate that belongs to no user. zkd connects with that certificate to verify that the
 * server has reloaded the file.
 */
const PROBE_MARKER = '# zkd: probe\n';
/** Records that the server did not load the unverified certificates, so it has to be restarted. */
const IGNORED_MARKER = '# zkd: not reloaded\n';

const USER_SUBJECT = /^CN=zkd user ([\da-f]+)$/;

/** The users in a trust store, by the ids of their certificates. */
export interface TrustedUsers {
  /** The users that the server may accept, or that may still be connected to it. */
  readonly listed: readonly string[];
  /** The listed users that the server is known to accept. */
  readonly loaded: readonly string[];
}

const textBefore = (line: string, text: string): string => text.split(line)[0] ?? '';

/** Returns the certificates of a trust store except the temporary one, each with a final newline. */
const certificatesIn = (text: string): string[] =>
  findPemBlocks(textBefore(PROBE_MARKER, text), 'CERTIFICATE').map((block) => `${block.trim()}\n`);

function subjectOf(certificate: string): string | undefined {
  try {
    return new X509Certificate(certificate).subject;
  } catch (error) {
    logIgnoredError('An unreadable certificate belongs to no user', error);
    return undefined;
  }
}

interface Entry {
  readonly certificate: string;
  /**
   * The id of the user's certificate. Undefined for the ensemble's CA, and for certificates that were added by hand.
   */
  readonly userId: string | undefined;
}

function entriesOf(text: string): Entry[] {
  const certificates = certificatesIn(text);
  const subjects = certificates.map(subjectOf);
  // The ensemble's CA is the first certificate. It is excluded explicitly, because in an ensemble called "user", its
  // subject looks like the subject of a user's issuer.
  const [caSubject] = subjects;
  return certificates.map((certificate, index) => {
    const subject = subjects[index] ?? '';
    return { certificate, userId: subject === caSubject ? undefined : USER_SUBJECT.exec(subject)?.[1] };
  });
}

const userIdsIn = (text: string): string[] => entriesOf(text).flatMap(({ userId }) => userId ?? []);

export const parseTrustStore = (text: string): TrustedUsers => ({
  listed: userIdsIn(text),
  loaded: userIdsIn(textBefore(UNVERIFIED_MARKER, text)),
});

export const hasIgnoredReload = (text: string): boolean => text.includes(IGNORED_MARKER);

/** The possible contents of a running member's trust store while users are added to it. */
export interface TrustStoreAddition {
  readonly unverified: string;
  readonly verified: string;
  readonly ignored: string;
}

/** Adds the missing users to a trust store, and removes none. `probe` is the issuer of a temporary certificate. */
export function addToTrustStore(text: string, users: readonly UserCertificate[], probe: string): TrustStoreAddition {
  const { listed } = parseTrustStore(text);
  const loaded = textBefore(UNVERIFIED_MARKER, text);
  const earlier = certificatesIn(text.slice(loaded.length));
  const missing = users.filter(({ id }) => !listed.includes(id)).map(({ issuer }) => issuer);
  const added = [...earlier, ...missing].join('');
  return {
    unverified: `${loaded}${UNVERIFIED_MARKER}${added}${PROBE_MARKER}${probe}`,
    verified: `${loaded}${added}`,
    ignored: `${loaded}${UNVERIFIED_MARKER}${added}${IGNORED_MARKER}`,
  };
}

/**
 * Returns the trust store with exactly these users, for a stopped member. Certificates that belong to no user, such as
 * the ensemble's CA, are kept.
 */
export function withOnlyUsers(text: string, users: readonly UserCertificate[]): string {
  const caEntries = entriesOf(text).filter(({ userId }) => userId === undefined);
  return [...caEntries.map(({ certificate }) => certificate), ...users.map(({ issuer }) => issuer)].join('');
}
