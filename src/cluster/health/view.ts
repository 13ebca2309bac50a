/**
 * Combines what the engine and the servers report about an ensemble. `status`, the wait for readiness and all result
 * documents are based on this.
 */
import type { Engine } from '../../engine/index.js';
import type { ServerProbe } from '../../zookeeper/index.js';
import { notAsked, probeMember } from '../observe/servers/probe-member.js';
import { networkName } from '../model/names.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { outOfReach } from '../observe/reach.js';
import type { MemberView } from './member-view.js';
import { membershipOf, wantedMember, wantedMembers, type MemberEntry, type WantedMember } from '../model/members.js';
import { reachFrom, addressOf } from '../observe/addresses.js';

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
