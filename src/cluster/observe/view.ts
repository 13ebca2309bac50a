/**
 * Combines what the engine and the servers report about an ensemble. `status`, the wait for readiness and all result
 * documents are based on this.
 */
import type { Engine } from '../../engine/index.js';
import type { Address, ServerProbe } from '../../zookeeper/index.js';
import { speaksTls } from '../model/security.js';
import { notAsked, probeMember } from './health.js';
import { networkName } from '../model/names.js';
import { keysOf } from './keys.js';
import type { ObservedEnsemble, ObservedMember } from './observe.js';
import { hostOf, outOfReach, portOf, publishedBy, reachOf, unreachable, type Reach } from './reach.js';
import type { MemberView } from './member-view.js';
import { portsInUse, readRecord, type EnsembleRecord } from '../model/record.js';
import { membershipOf, wantedMember, wantedMembers, type MemberEntry, type WantedMember } from '../model/members.js';
import { DEFAULT_SETTINGS } from '../model/settings.js';

/** Timeout for the answer to a four-letter word. */
export const PROBE_TIMEOUT_MS = 2000;
/**
 * The same for a member that does not run as far as the swarm knows, for example because its host is lost. It may serve
 * nevertheless, so it is asked, but nothing waits long for it.
 */
const LOST_TIMEOUT_MS = 500;

export interface EnsembleView {
  readonly observed: ObservedEnsemble;
  readonly members: readonly MemberView[];
}

export interface ViewOptions {
  readonly probe: ServerProbe;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
}

/** Determines how zkd reaches an ensemble. Without a record, assumes the default settings. */
export function reachFrom(
  { endpoint }: Pick<Engine, 'endpoint'>,
  { name, record, ownContainer }: ObservedEnsemble,
): Reach {
  return reachOf({ endpoint, ownContainer }, publishedBy(name, record?.settings ?? DEFAULT_SETTINGS));
}

/**
 * Returns the address at which zkd reaches a member, or undefined if it cannot. Uses the labels of the member's own
 * container, because a settings change may not have reached it yet.
 */
export async function addressOf(
  engine: Engine,
  observed: ObservedEnsemble,
  member: WantedMember,
): Promise<Address | undefined> {
  const { id } = member;
  const record = readRecord(observed.members.get(id)?.container.labels ?? {}) ?? observed.record;
  const reach = reachFrom(engine, { ...observed, record });
  if (reach.kind === 'none') return undefined;
  const address = { host: hostOf(reach, member), port: record ? portOf(reach, record, id) : member.port };
  // Without keys the handshake fails, which is then the member's cause.
  return speaksTls(observed.record) ? { ...address, tls: (await keysOf(engine, observed))?.tls ?? {} } : address;
}

/** Exit 6 if zkd cannot reach the members, for commands that must query them before changing anything. */
export function refuseBlind(engine: Pick<Engine, 'endpoint'>, observed: ObservedEnsemble): void {
  const reach = reachFrom(engine, observed);
  if (reach.kind === 'none') throw unreachable(observed.name, reach);
}

/** The record with the ports at which the members can be reached now: a settings change may not have reached all. */
export const recordInUse = ({ record, members }: ObservedEnsemble): EnsembleRecord | undefined =>
  record && {
    ...record,
    ports: portsInUse(
      record,
      Array.from(members.values(), ({ container }) => container),
    ),
  };

/**
 * Returns the record that determines a member's addresses now. A member listens on the port of the aliases only after
 * its container has been replaced.
 */
export function recordOfMember(inUse: EnsembleRecord, member: ObservedMember | undefined): EnsembleRecord {
  const own = member && readRecord(member.container.labels);
  return own ? { ...inUse, settings: { ...inUse.settings, alias: own.settings.alias } } : inUse;
}

/** Returns the members the ensemble should have according to its record. */
export function membersOf(observed: ObservedEnsemble): WantedMember[] {
  return observed.record ? wantedMembers(observed.record) : [];
}

type Probed = WantedMember & Pick<MemberView, 'change'>;

/** The members, and running ones that an unfinished change of the ensemble's size adds or removes. */
function membersToProbe(observed: ObservedEnsemble): Probed[] {
  const { record } = observed;
  if (!record) return [];
  const members = wantedMembers(record);
  const { joining, leaving } = membershipOf(record);
  const apart = (entries: readonly MemberEntry[], change: 'joining' | 'leaving'): Probed[] =>
    entries
      .filter(({ id }) => observed.members.get(id)?.container.state === 'running')
      .filter(({ id }) => members.every((member) => member.id !== id))
      .map((entry) => ({ ...wantedMember(record, entry), change }));
  return [...members, ...apart(joining, 'joining'), ...apart(leaving, 'leaving')];
}

/** Asks every member whose container is running and reachable what it says of itself. `proveMembers` checks that. */
export async function viewMembers(
  engine: Engine,
  observed: ObservedEnsemble,
  probe: ViewOptions,
): Promise<EnsembleView> {
  const network = observed.record?.settings.network ?? networkName(observed.name);
  const missed = outOfReach(reachFrom(engine, observed));
  const ask = async ({ change, ...member }: Probed): Promise<MemberView> => {
    const there = observed.members.get(member.id);
    const isAttached = there?.container.networks.some(({ name }) => name === network) ?? false;
    const address =
      there?.container.state === 'running' && isAttached ? await addressOf(engine, observed, member) : undefined;
    const timeoutMs = there?.container.trouble === undefined ? probe.timeoutMs : LOST_TIMEOUT_MS;
    const health = address
      ? await probeMember({ id: member.id, role: member.role, address }, { ...probe, timeoutMs }, ['conf'])
      : notAsked(member.id, member.role);
    const otherNetworks = (there?.container.networks ?? []).map(({ name }) => name).filter((name) => name !== network);
    return {
      id: member.id,
      health,
      observed: there,
      isAttached,
      otherNetworks,
      outOfReach: missed,
      ...(change && { change }),
    };
  };
  return { observed, members: await Promise.all(membersToProbe(observed).map(ask)) };
}
