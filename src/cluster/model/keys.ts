/** Defines the keys that all members of a secure ensemble share, and the files that store them. Pure. */
import { findPemBlocks } from '../../runtime/text/pem.js';
import type { EnsembleRecord } from './record.js';
import { FIRST_GENERATION, keyStateOf } from './rotation.js';
import type { Security } from './security.js';

/** A private key and its certificate, both in PEM format. */
export interface Identity {
  readonly key: string;
  readonly certificate: string;
}

/** A CA of an earlier generation. */
export interface FormerCa extends Identity {
  readonly generation: number;
  /** The certificate with which this CA cross-signs the next newer one. */
  readonly link: string;
}

export interface Keys {
  readonly generation: number;
  /** The CA that signs the certificates of the members and of zkd, but not of users. Its subject never changes. */
  readonly authority: Identity;
  /** The identity with which zkd connects. */
  readonly client: Identity;
  /** The CAs of earlier generations, newest first, as far as the members' certificate chain can link to them. */
  readonly former: readonly FormerCa[];
}

/** Returns the name of the swarm secret that stores the keys even while the ensemble has no members. */
export const keysSecretName = ({ cluster, ensemble }: EnsembleRecord, generation: number): string =>
  `zkd-${cluster}-keys-${ensemble}${generation === FIRST_GENERATION ? '' : `-${generation}`}`;

export const formatIdentity = ({ key, certificate }: Identity): string => `${key}${certificate}`;

/** Formats the keys file. The first generation is stored as PEM, and later ones as JSON. */
export function formatKeys({ generation, authority, client, former }: Keys): string {
  if (generation === FIRST_GENERATION) return [authority, client].map(formatIdentity).join('');
  return `${JSON.stringify({ generation, authority, client, former })}\n`;
}

/** Parses the keys file. Returns undefined if it is incomplete. */
export function parseKeys(text = ''): Keys | undefined {
  if (text.startsWith('{')) return text.endsWith('}\n') ? (JSON.parse(text) as Keys) : undefined;
  const certificates = findPemBlocks(text, 'CERTIFICATE');
  const [authority, client] = findPemBlocks(text, 'PRIVATE KEY').map((key, index) => ({
    key,
    certificate: certificates[index] ?? '',
  }));
  return authority && client?.certificate ? { generation: FIRST_GENERATION, authority, client, former: [] } : undefined;
}

/**
 * Returns the certificate of the CA that members trust. Members trust only one generation of the CA, because all
 * generations have the same subject, and Java keeps only one certificate for each subject.
 */
export function trustedCaCertificate({ authority, former }: Keys, security: Security | undefined): string {
  const { trusted } = keyStateOf(security);
  return (former.find(({ generation }) => generation === trusted) ?? authority).certificate;
}

/** Formats the trust store for client connections: the ensemble's CA and the issuer of each user. */
export const formatTrustStore = (keys: Keys, security: Security): string =>
  [trustedCaCertificate(keys, security), ...security.users.map(({ issuer }) => issuer)].join('');
