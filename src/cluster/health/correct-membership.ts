/**
 * Corrects the members in an ensemble's record, based on the list of servers that the leader uses. The record and the
 * list differ after a manual `reconfig`. They can also differ after `docker volume prune`: up to Docker 22, that
 * command removes the volume in which zkd records a resize.
 */
import type { Engine } from '../../engine/index.js';
import { membershipOf, desiredMember, type MemberEntry } from '../model/members.js';
import { findLeader, type ViewOptions } from '../../servers/health/index.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { viewMembersOnce } from './view.js';
import { topologyOf } from '../topology/topology-of.js';

/**
 * Returns the ensemble with a corrected record. A member counts as leaving if it has no container and is not in the
 * leader's list, or if it is in that list but not in the record. Without a leader, nothing is corrected.
 */
export async function correctMembership(
  engine: Engine,
  observed: ObservedEnsemble,
  probe: ViewOptions,
): Promise<ObservedEnsemble> {
  const { record, members: containers } = observed;
  if (!record || !topologyOf(record.settings).canLoseRecord) return observed;
  const { members, joining, leaving, nextId } = membershipOf(record);
  const isGone = ({ id }: MemberEntry): boolean => !containers.has(id);
  if (!record.membership && !members.some(isGone)) return observed;
  const view = await viewMembersOnce(engine, observed, probe);
  const leaderServers = findLeader(view.members)?.health.servers;
  if (!leaderServers) return observed;
  const recordedIds = new Set([...members, ...joining, ...leaving].map(({ id }) => id));
  const unrecorded = [...leaderServers]
    .map(([id, { role, host }]) => ({ entry: { id, role }, host }))
    .filter(({ entry, host }) => !recordedIds.has(entry.id) && host === desiredMember(record, entry).container)
    .map(({ entry }) => entry);
  const departed = members.filter((member) => isGone(member) && !leaderServers.has(member.id));
  if (unrecorded.length + departed.length === 0) return observed;
  const staying = members.filter((member) => !departed.includes(member));
  const count = (role: MemberEntry['role']): number => staying.filter((member) => member.role === role).length;
  const membership = {
    members: staying,
    joining,
    leaving: [...leaving, ...departed, ...unrecorded],
    nextId: Math.max(nextId, ...unrecorded.map(({ id }) => id + 1)),
  };
  const settings = { ...record.settings, size: count('participant'), observers: count('observer') };
  return { ...observed, record: { ...record, settings, membership } };
}
