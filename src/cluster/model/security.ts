/** What the record of a secure ensemble says of TLS and users (docs/adr/0026). It has no private key. Pure. */
import { ZkdError } from '../../errors.js';

/**
 * The steps from a plain ensemble to a secure one. Members of two neighbouring steps work together.
 * - `prepared`: members accept TLS as well, from clients and from each other.
 * - `both`: they talk TLS to each other. Their ports still accept plain connections.
 * - `only`: nothing but TLS.
 */
export const TLS_STEPS = ['prepared', 'both', 'only'] as const;
export type TlsStep = (typeof TLS_STEPS)[number];

/** One certificate of a user, who has two while it is renewed. */
export interface UserCertificate {
  readonly name: string;
  readonly id: string;
  /** ISO-8601, UTC. */
  readonly expiresAt: string;
  /** The certificate that has signed this one and no other, as PEM. Members trust it. */
  readonly issuer: string;
  /** The last two generations of the keys for which the user's `ca.pem` was written; only the first one if absent. */
  readonly caGenerations?: readonly number[];
  /** The `--out` folder of a renewal, until its key has replaced the old one there. Members need not know it. */
  readonly pendingIn?: string;
}

/** How far the ensemble's own keys are rotated. */
export interface KeyState {
  /** The generation of the CA that signs the members' certificates. */
  readonly generation: number;
  /** The generation that members trust: during a rotation, first the previous one. */
  readonly trusted: number;
  /** A server that is no longer a member has the keys of `generation`. */
  readonly isExposed?: true;
}

export type User = Pick<UserCertificate, 'name' | 'id' | 'expiresAt'>;

export interface Security {
  readonly step: TlsStep;
  /** The step that the user has asked for. */
  readonly goal: TlsStep;
  /** The names under which zkd has reached the engine from other machines. Clients dial them too. */
  readonly engineNames: readonly string[];
  /** Oldest first. */
  readonly users: readonly UserCertificate[];
  /** Absent until the first rotation is due. */
  readonly keys?: KeyState;
  /** Removed certificates that a member may still trust. */
  readonly removed?: readonly User[];
}

type RecordWithSecurity = { readonly security?: Security | undefined } | undefined;

export const isTlsOnly = (record: RecordWithSecurity): boolean => record?.security?.step === 'only';

/** Whether every member accepts TLS, also one that is a step behind. Until then every member accepts plain clients. */
export const usesTls = (record: RecordWithSecurity): boolean => (record?.security?.step ?? 'prepared') !== 'prepared';

export const DAY_MS = 86_400_000;

export const isExpired = ({ expiresAt }: User): boolean => Date.parse(expiresAt) < Date.now();

/** Whether `up` renews a member's certificate that ends then. */
export const isRenewalDue = (expiresAt: string): boolean => Date.parse(expiresAt) - Date.now() < 365 * DAY_MS;

/** Describes a change of the users, for a plan. */
export function describeUserChanges(from: readonly UserCertificate[], to: readonly UserCertificate[]): string[] {
  const describeMissing = (users: typeof from, others: typeof to, verb: string): string[] =>
    users.filter(({ id }) => others.every((other) => other.id !== id)).map(({ name }) => `${verb} user ${name}`);
  return [...describeMissing(to, from, 'add'), ...describeMissing(from, to, 'remove')];
}

/** The name in the certificates of zkd and of the members. */
export const ZKD_USER = 'zkd';

/** A name is part of a certificate, of ACLs and of a path. Throws `usage`. */
export function parseUserName(input: string): string {
  if (input.toLowerCase() === ZKD_USER) throw new ZkdError('usage', `User name "${input}" is that of zkd itself`);
  if (/^[A-Za-z0-9][\w.@-]{0,63}$/.test(input)) return input;
  throw new ZkdError(
    'usage',
    `User name ${JSON.stringify(input)} is not valid: use up to 64 letters, digits, ".", "_", "@" and "-"`,
  );
}
