/** Checks what the servers say of themselves: with a write through each, and by comparing their data afterwards. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Engine } from '../../../engine/index.js';
import { formatServer, type Address, type RoundTrip, type RoundTripOptions } from '../../../zookeeper/index.js';
import { desiredMember } from '../../model/members.js';
import { withDigests } from './common-digest.js';
import { gatherEvidence, mayBeAtConnectionLimit } from './evidence.js';
import { markFreshCopies } from './fresh-copies.js';
import { probeMember } from '../../observe/servers/probe-member.js';
import { findClaimedLeader } from '../leader.js';
import { hasRoundTrip, type MemberView } from '../member-view.js';
import { evaluateReadiness } from '../readiness.js';
import type { EnsembleView, ViewOptions } from '../view.js';
import { addressOf } from '../../observe/addresses.js';
import { writeInTurns } from '../../observe/servers/write-in-turns.js';

export interface VerifyOptions extends ViewOptions {
  /** An earlier proof. Members that it covers only show that they still reach their leader, and nothing is written. */
  readonly after?: Pick<EnsembleView, 'members'> | undefined;
}

/** A write waits for the disks of a majority, so it gets more time than a four-letter word. */
export const WRITE_TIMEOUT_FACTOR = 2.5;
/** Time for a server to finish a transaction that it is applying. */
const SETTLE_MS = 100;

type Step = (member: MemberView, address: Address) => Promise<MemberView>;
type RoundTripResult = Required<Pick<MemberView, 'address' | 'roundTrip'>>;

interface Target {
  readonly id: number;
  readonly address: Address;
  readonly after: RoundTrip['session'];
}

export async function verifyMembers(
  engine: Engine,
  { observed, members }: EnsembleView,
  options: VerifyOptions,
): Promise<EnsembleView> {
  const { record } = observed;
  const comparesDigests = !Object.entries(record?.settings.set ?? {}).some(
    ([key, value]) => key.endsWith('digest.enabled') && value !== 'true',
  );
  const resolveAddress = async ({ health }: MemberView) =>
    record && addressOf(engine, observed, desiredMember(record, health));
  const verified = await verifyServers(members, resolveAddress, { ...options, comparesDigests });
  const view = await gatherEvidence(engine, { observed, members: verified }, (member) =>
    mayBeAtConnectionLimit(observed, member),
  );
  return evaluateReadiness(verified).dispute ? markFreshCopies(engine, view) : view;
}

export async function verifyServers(
  asked: readonly MemberView[],
  resolveAddress: (member: MemberView) => Promise<Address | undefined>,
  options: VerifyOptions & { readonly comparesDigests: boolean },
): Promise<readonly MemberView[]> {
  const { probe: ask, signal, after, comparesDigests } = options;
  const how = { timeoutMs: options.timeoutMs * WRITE_TIMEOUT_FACTOR, signal };
  const probe = { probe: ask, timeoutMs: how.timeoutMs, ...(signal && { signal }) };
  const earlier = ({ id }: MemberView): MemberView | undefined => after?.members.find((one) => one.id === id);
  let members = asked;
  const forEach = async (isMeant: (member: MemberView) => boolean, step: Step): Promise<void> => {
    members = await Promise.all(
      members.map(async (member) => {
        const address = await resolveAddress(member);
        return address && isMeant(member) ? step(member, address) : member;
      }),
    );
  };
  const refresh: Step = async (member, address) => {
    const { servers, serversVersion, serverId, id, role } = member.health;
    const now = await probeMember({ id, role, address }, options, ['mntr']);
    return { ...member, health: { ...member.health, ...now, servers, serversVersion, serverId } };
  };

  const sessionOf = (member: MemberView): RoundTrip['session'] => earlier(member)?.roundTrip?.session;
  const isServing = ({ health }: MemberView): boolean =>
    Boolean(health.status?.mode) || health.probeFailure === 'not-whitelisted';
  const results = await sendRoundTrips(members.filter(isServing), resolveAddress, sessionOf, { probe: ask, ...how });
  members = members.map((member) => ({ ...member, ...results.get(member.id) }));
  await forEach(hasRoundTrip, refresh);

  const isCompared = (member: MemberView): boolean =>
    comparesDigests && hasRoundTrip(member) && member.health.mismatches !== null;
  const hasNewMismatches = (member: MemberView): boolean =>
    Boolean(member.health.mismatches) && earlier(member)?.health.mismatches !== member.health.mismatches;
  const suspects = members.filter(isCompared).filter(hasNewMismatches);
  const repeated = await sendRoundTrips(suspects, resolveAddress, () => undefined, { probe: ask, ...how });
  await forEach(isCompared, async (member, address) => {
    const { mismatches } = member.health;
    if (!mismatches) return { ...member, isMismatching: false };
    if (!hasNewMismatches(member)) return { ...member, isMismatching: earlier(member)?.isMismatching === true };
    const again = await refresh({ ...member, ...repeated.get(member.id) }, address);
    return { ...again, isMismatching: (again.health.mismatches ?? 0) > mismatches };
  });
  members = await withDigests(members, resolveAddress, after?.members, probe);

  // A server reads its zxid and its number of znodes one after the other. So a difference counts only if it lasts.
  const countOf = ({ health }: MemberView): number | undefined => health.status?.nodeCount ?? undefined;
  const verified = members.filter(hasRoundTrip);
  const isInDoubt = new Set(verified.map(countOf)).size > 1 || verified.some(({ isMismatching }) => isMismatching);
  await forEach(hasRoundTrip, async (member, address) => {
    const later = (one: MemberView): Promise<MemberView> => sleep(SETTLE_MS).then(() => refresh(one, address));
    const first = isInDoubt ? await later(member) : member;
    const second = isInDoubt ? await later(first) : member;
    const znodes = countOf(second);
    const isSteady = znodes === countOf(first) && second.health.status?.zxid === first.health.status?.zxid;
    return isSteady && znodes !== undefined ? { ...second, znodes } : second;
  });
  return members;
}

/** Returns the results by member id. A member with a session from `sessionOf` needs no write. */
async function sendRoundTrips(
  members: readonly MemberView[],
  resolveAddress: (member: MemberView) => Promise<Address | undefined>,
  sessionOf: (member: MemberView) => RoundTrip['session'],
  { probe: ask, ...limits }: Pick<ViewOptions, 'probe'> & Pick<RoundTripOptions, 'timeoutMs' | 'signal'>,
): Promise<Map<number, RoundTripResult>> {
  const leader = findClaimedLeader(members);
  const ordered = members.toSorted((a, b) => Number(b === leader) - Number(a === leader));
  const addresses = await Promise.all(ordered.map(resolveAddress));
  const targets = ordered.flatMap((member, index): Target[] => {
    const address = addresses[index];
    return address ? [{ id: member.id, address, after: sessionOf(member) }] : [];
  });
  const results = new Map<number, RoundTripResult>();
  const send = async ({ id, address, after }: Target): Promise<RoundTrip> => {
    const roundTrip = await ask.roundTrip(address, { ...limits, after });
    results.set(id, { address: formatServer(address), roundTrip });
    return roundTrip;
  };
  const writing = targets.filter(({ after }) => !after);
  await Promise.all([writeInTurns(writing, send), ...targets.filter(({ after }) => after).map(send)]);
  return results;
}
