/**
 * Adds users to a running member, and verifies that its server has loaded them. zkd does not have the users' keys, so
 * it adds a temporary certificate along with them, and connects with that.
 */
import { ZkdError } from '../../errors.js';
import { retryUntil } from '../../runtime/async/retry-until.js';
import { replaceTrustStore } from '../member/trust-store.js';
import { type Identity } from '../model/keys.js';
import { TLS_FILE } from '../model/names.js';
import type { DesiredMember } from '../model/members.js';
import { ZKD_USER } from '../model/security.js';
import { addToTrustStore } from '../model/trust-store.js';
import { isServing, PROBE_TIMEOUT_MS } from '../../servers/health/index.js';
import { addressOf } from '../observe/addresses.js';
import type { Operation } from '../plan/operations.js';
import type { ApplyContext } from './apply-context.js';
import { concurrentChangeError } from './name-reservation.js';
import { cmd } from '../../runtime/text/suggestion.js';

/** A server usually reloads within milliseconds. */
const RELOAD_TIMEOUT_MS = 15_000;
/** A server that manages fewer polls in that time has stalled, and may not have got to the reload yet. */
const MIN_REJECTIONS = 5;
const MAX_STALLS = 5;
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
  if (await verifyReload(member, probe.identity, unverified, context)) {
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

/** Returns whether the server accepts the identity. The time in which it serves nobody does not count against it. */
async function verifyReload(
  member: DesiredMember,
  identity: Identity,
  written: string,
  context: ApplyContext,
): Promise<boolean> {
  const {
    waits,
    plan: { record },
  } = context;
  if (!waits) throw new Error('A plan that reloads users needs to know how to wait for the members');
  for (let stalls = 0; stalls < MAX_STALLS; stalls += 1) {
    const outcome = await waitUntilAccepted(member, identity, written, context);
    if (outcome !== 'unknown') return outcome === 'accepted';
    await waits.awaitMember(member.id);
  }
  throw new ZkdError(
    'timeout',
    `Member ${member.id} of ensemble "${record.cluster}" responds too rarely to verify its users`,
    {
      suggestions: [cmd`zkd cluster up ${record.cluster}`],
      details: { cluster: record.cluster, member: member.id },
    },
  );
}

type ReloadOutcome = 'accepted' | 'rejected' | 'unknown';

/** Polls the server with the identity. Gives up if its trust store is no longer equal to `written`. */
async function waitUntilAccepted(
  member: DesiredMember,
  { key, certificate }: Identity,
  written: string,
  { engine, observed, probe, signal }: ApplyContext,
): Promise<ReloadOutcome> {
  if (!probe) throw new Error('A plan that reloads users needs to know how to query the members');
  const memberAddress = await addressOf(engine, observed, member);
  const address = memberAddress && {
    ...memberAddress,
    tls: { ...memberAddress.tls, key: Buffer.from(key), cert: Buffer.from(certificate) },
  };
  const options = { probe, timeoutMs: PROBE_TIMEOUT_MS, signal };
  let rejections = 0;
  const check = async (): Promise<ReloadOutcome | undefined> => {
    if (!(await isServing(memberAddress, options))) return 'unknown';
    // A handshake is not enough, because the server then checks the certificate again against what it has loaded.
    if (await isServing(address, { ...options, timeoutMs: RELOAD_TIMEOUT_MS })) return 'accepted';
    rejections += 1;
    const current = await engine.readFile(member.container, TLS_FILE.users);
    return current?.toString() === written ? undefined : 'rejected';
  };
  const outcome = await retryUntil(check, { timeoutMs: RELOAD_TIMEOUT_MS, intervalMs: pollIntervalMs, signal });
  return outcome ?? (rejections >= MIN_REJECTIONS ? 'rejected' : 'unknown');
}
