/**
 * Defines the TLS state and users in the record of a secure ensemble (ADR 26). The record holds no private keys.
 * Pure.
 */
import { invalidValue, ZkdError } from '../../errors.js';

/**
 * The steps from a plain ensemble to a secure one. Members at two adjacent steps can work together.
 * - `prepared`: members also accept TLS, from clients and from each other.
 * - `both`: members use TLS with each other, but their ports still accept plain connections.
 * - `only`: members accept only TLS.
 */
export const TLS_STEPS = ['prepared', 'both', 'only'] as const;
export type TlsStep = (typeof TLS_STEPS)[number];

/** One certificate of a user. A user has two during a renewal. */
export interface UserCertificate {
  readonly name: string;
  readonly id: string;
  /** The expiry time, in ISO 8601 format and UTC. */
  readonly expiresAt: string;
  /**
   * The certificate of the user's issuing CA, in PEM format. That CA has signed only this user certificate, and the
   * members trust it.
   */
  readonly issuer: string;
  /**
   * The key generations for which the user's `ca.pem` was written, oldest first, without those that have stopped
   * working. The default is the first generation.
   */
  readonly caGenerations?: readonly number[];
  /**
   * The `--out` folder of a renewal. Set until the new key has replaced the old key in that folder. The members do not
   * need this field.
   */
  readonly pendingIn?: string;
}

/** The rotation state of the ensemble's own keys. */
export interface KeyState {
  /** The generation of the CA that signs the members' certificates. */
  readonly generation: number;
  /** The generation that members trust. In the first step of a rotation, this is still the previous one. */
  readonly trusted: number;
  /** Set if a server that is no longer a member has the keys of `generation`. */
  readonly isExposed?: true;
}

export type User = Pick<UserCertificate, 'name' | 'id' | 'expiresAt'>;

export interface Security {
  readonly step: TlsStep;
  /** The step that the user requested. */
  readonly goal: TlsStep;
  /** The names by which zkd has reached the engine from other machines. Clients connect to these names too. */
  readonly engineNames: readonly string[];
  /** The users' certificates, oldest first. */
  readonly users: readonly UserCertificate[];
  /** The rotation state, which is absent until the first rotation is due. */
  readonly keys?: KeyState;
  /** Removed certificates that a member may still trust. */
  readonly removed?: readonly User[];
}

type RecordWithSecurity = { readonly security?: Security } | undefined;

export const isTlsOnly = (record: RecordWithSecurity): boolean => record?.security?.step === 'only';

/**
 * Returns whether zkd connects with TLS. That is the case from the step `both` on, when every member accepts TLS even
 * if it is a step behind. Before that step, all members accept plain clients.
 */
export const usesTls = (record: RecordWithSecurity): boolean => (record?.security?.step ?? 'prepared') !== 'prepared';

export const DAY_MS = 86_400_000;

export const isExpired = ({ expiresAt }: User): boolean => Date.parse(expiresAt) < Date.now();

/** Returns whether `up` renews a member's certificate with this expiry time. */
export const isRenewalDue = (expiresAt: string): boolean => Date.parse(expiresAt) - Date.now() < 365 * DAY_MS;

/** Describes a change of the users, for a plan. */
export function describeUserChanges(from: readonly UserCertificate[], to: readonly UserCertificate[]): string[] {
  const describeMissing = (users: typeof from, others: typeof to, verb: string): string[] =>
    users.filter(({ id }) => others.every((other) => other.id !== id)).map(({ name }) => `${verb} user ${name}`);
  return [...describeMissing(to, from, 'add'), ...describeMissing(from, to, 'remove')];
}

/** The name in the certificates of zkd and of the members. */
export const ZKD_USER = 'zkd';

/** Returns the name if it can be used in a certificate, an ACL and a path. Throws `usage` otherwise. */
export function parseUserName(input: string): string {
  if (input.toLowerCase() === ZKD_USER) throw new ZkdError('usage', `User name "${input}" is reserved for zkd itself`);
  if (/^[A-Za-z0-9][\w.@-]{0,63}$/.test(input)) return input;
  throw invalidValue('User name', input, 'up to 64 letters, digits, ".", "_", "@" and "-"');
}
