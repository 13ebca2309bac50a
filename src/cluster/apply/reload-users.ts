/**
 * Adds users to a running member, and verifies that its server has loaded them. zkd does not have the users' keys, so
 * it adds a temporary certificate along with them, and connects with that.
 */
import { ZkdError } from '../../errors.js';
import { retryUntil } from '../../runtime/async/retry-until.js';
import { replaceTrustStore } from '../member/trust-store.js';
import { TLS_FILE, type Identity } from '../model/keys.js';
import type { DesiredMember } from '../model/members.js';
import { ZKD_USER } from '../model/security.js';
import { addToTrustStore } from '../model/trust-store.js';
import { isServing } from '../../servers/health/index.js';
import { addressOf } from '../observe/addresses.js';
import type { Operation } from '../plan/operations.js';
import type { ApplyContext } from './apply-context.js';
import { concurrentChangeError } from './name-reservation.js';

/** A server usually reloads within milliseconds. */
const RELOAD_TIMEOUT_MS = 15_000;
const PROBE_CERTIFICATE_VALIDITY_MS = 3_600_000;

/** Returns the pause between polls. It grows, because each rejected connection adds a stack trace to the server log. */
const pollIntervalMs = (waitedMs: number): number => (waitedMs < 1000 ? 100 : 1000);

/**
 * Adds the users to the member's trust store. Rejects with the reason `not-reloaded` if the server ignores the file, so
 * that the next plan restarts the member.
 */
export async function reloadUsers(
  { member, trustStore }: Extract<Operation, { kind: 'reload-users' }>,
  context: ApplyContext,
): Promise<void> {
  const { engine, plan, observer } = context;
  const { cluster, security } = plan.record;
  const { issueUser } = await import('../member/certificates.js');
  const probe = await issueUser(ZKD_USER, PROBE_CERTIFICATE_VALIDITY_MS);
  const { unverified, verified, ignored } = addToTrustStore(trustStore, security?.users ?? [], probe.user.issuer);
  const replace = (from: string, to: string): Promise<boolean> =>
    replaceTrustStore(engine, member.container, { from, to });
  if (!(await replace(trustStore, unverified))) throw concurrentChangeError(cluster);
  if (await waitUntilAccepted(member, probe.identity, unverified, context)) {
    // If another zkd process has rewritten the file since, that process has kept these users and verifies them itself.
    await replace(unverified, verified);
    return;
  }
  if (!(await replace(unverified, ignored))) throw concurrentChangeError(cluster);
  const message = `member ${member.id} has not reloaded its trust store`;
  observer.warn(`${message}, so it has to restart`);
  throw new ZkdError('timeout', `In ensemble "${cluster}", ${message}`, {
    details: { reason: 'not-reloaded', cluster, member: member.id },
  });
}

/**
 * Returns whether the server accepts the identity in time. Gives up if its trust store is no longer equal to `written`.
 */
async function waitUntilAccepted(
  member: DesiredMember,
  { key, certificate }: Identity,
  written: string,
  { engine, observed, probe, signal }: ApplyContext,
): Promise<boolean> {
  if (!probe) throw new Error('A plan that reloads users needs to know how to query the members');
  const memberAddress = await addressOf(engine, observed, member);
  const address = memberAddress && {
    ...memberAddress,
    tls: { ...memberAddress.tls, key: Buffer.from(key), cert: Buffer.from(certificate) },
  };
  const check = async (): Promise<boolean | undefined> => {
    // A handshake is not enough, because the server then checks the certificate again against what it has loaded.
    if (await isServing(address, { probe, timeoutMs: RELOAD_TIMEOUT_MS, signal })) return true;
    const current = await engine.readFile(member.container, TLS_FILE.users);
    return current?.toString() === written ? undefined : false;
  };
  return (await retryUntil(check, { timeoutMs: RELOAD_TIMEOUT_MS, intervalMs: pollIntervalMs, signal })) ?? false;
}
