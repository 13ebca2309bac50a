/** The keys that all members of a secure ensemble have, and the files in which they have them. Pure. */
import { findPemBlocks } from '../../runtime/text/pem.js';
import type { EnsembleRecord } from './record.js';
import { FIRST_GENERATION, keyStateOf } from './rotation.js';
import type { Security } from './security.js';

/** Both as PEM. */
export interface Identity {
  readonly key: string;
  readonly certificate: string;
}

/** A CA of an earlier generation. */
export interface FormerCa extends Identity {
  readonly generation: number;
  /** The certificate with which it vouches for the CA before it in the list, or for the current one. */
  readonly link: string;
}

export interface Keys {
  readonly generation: number;
  /** Signs the certificates of the members and of zkd, and none of a user. Its subject never changes. */
  readonly authority: Identity;
  /** With this zkd connects. */
  readonly client: Identity;
  /** The previous CA, and then the older ones that users may still trust. */
  readonly former: readonly FormerCa[];
}

export const TLS_FILE = {
  keys: '/conf/zkd-keys',
  /** The keys of a rotation, from before the record names them until the member's own file has them. */
  nextKeys: '/conf/zkd-next-keys',
  member: '/conf/member.pem',
  ca: '/conf/ca.pem',
  users: '/conf/users.pem',
  zkCli: '/conf/zkcli.cfg',
} as const;

/** On a swarm: the secret that keeps the keys while there is no member. */
export const keysSecretName = ({ cluster, ensemble }: EnsembleRecord, generation: number): string =>
  `zkd-${cluster}-keys-${ensemble}${generation === FIRST_GENERATION ? '' : `-${generation}`}`;

export const formatIdentity = ({ key, certificate }: Identity): string => `${key}${certificate}`;

/** The first generation keeps the format that earlier releases read. */
export function formatKeys({ generation, authority, client, former }: Keys): string {
  if (generation === FIRST_GENERATION) return [authority, client].map(formatIdentity).join('');
  return `${JSON.stringify({ generation, authority, client, former })}\n`;
}

/** Undefined unless they are complete. */
export function parseKeys(text = ''): Keys | undefined {
  if (text.startsWith('{')) return text.endsWith('}\n') ? (JSON.parse(text) as Keys) : undefined;
  const certificates = findPemBlocks(text, 'CERTIFICATE');
  const [authority, client] = findPemBlocks(text, 'PRIVATE KEY').map((key, index) => ({
    key,
    certificate: certificates[index] ?? '',
  }));
  return authority && client?.certificate ? { generation: FIRST_GENERATION, authority, client, former: [] } : undefined;
}

/** Returns the certificate of the CA that members trust. They trust only one, as Java keeps one for each subject. */
export function trustedCaCertificate({ authority, former }: Keys, security: Security | undefined): string {
  const { trusted } = keyStateOf(security);
  return (former.find(({ generation }) => generation === trusted) ?? authority).certificate;
}

/** What members trust of clients. */
export const formatTrustStore = (keys: Keys, security: Security): string =>
  [trustedCaCertificate(keys, security), ...security.users.map(({ issuer }) => issuer)].join('');
