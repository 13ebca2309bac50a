/** Collects the input for a resize: the members in the server list, and the ports and hosts for new members. */
import type { Engine } from '../../engine/index.js';
import { membershipOf, type MemberEntry } from '../model/members.js';
import type { EnsembleRecord } from '../model/record.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { viewMembers } from '../health/view.js';
import { PROBE_TIMEOUT_MS } from '../../servers/health/index.js';
import { placementOf } from '../placement/placement-of.js';
import {
  findMemberToReplace,
  findStartedReplacement,
  planReplacement,
  type HostReplacement,
} from '../plan/replace-host.js';
import { changeMembership } from '../plan/resize-plan.js';
import { findListedIds, buildResize, type Resize } from '../plan/resize-stage.js';
import type { UpRequest } from '../plan/up-request.js';
import type { EarlierChoices } from './up-context.js';
import type { ActionContext } from '../../action-context.js';

/** Plans the resize. Returns undefined if the ensemble already has the desired members. */
export async function prepareResize(
  { explicitSettings, replaceHost }: UpRequest,
  observed: ObservedEnsemble,
  record: EnsembleRecord,
  { engine, probe, signal }: ActionContext,
  { refusedPorts }: EarlierChoices,
): Promise<Resize | undefined> {
  const { members, leaving } = membershipOf(record);
  const replaced = replaceHost && (await gatherReplacement(engine, record, replaceHost));
  const recordedIds = new Set([...members, ...leaving].map(({ id }) => id));
  if (!replaced && !changeMembership(record, explicitSettings, recordedIds)) return undefined;
  const view = await viewMembers(engine, { ...observed, record }, { probe, timeoutMs: PROBE_TIMEOUT_MS, signal });
  // A leaving member whose container has been removed cannot be brought back.
  const isLost = (id: number): boolean => !observed.members.has(id) && leaving.some((member) => member.id === id);
  const serverIds = findListedIds(view) ?? recordedIds;
  const listed = new Set([...serverIds].filter((id) => !isLost(id)));
  const next = replaced?.next ?? changeMembership(record, explicitSettings, listed);
  if (!next) return undefined;
  // A container that was started once is started again, and keeps its port.
  const hasPort = ({ id }: MemberEntry): boolean =>
    (observed.members.get(id)?.container.state ?? 'created') !== 'created';
  const unpublished = next.joining.filter((member) => !hasPort(member)).map(({ id }) => id);
  let locations = replaced?.locations ?? { ports: {} };
  if (!replaced && unpublished.length > 0)
    locations = await placementOf(engine, record.settings).placeAdditional(record, unpublished, refusedPorts);
  return buildResize({ observed, record, next, locations, listed }, view, replaceHost);
}

/**
 * Plans the replacement of a lost host. Returns undefined if the host has already been replaced. The swarm's hosts are
 * listed only if the replacement has not started yet.
 */
async function gatherReplacement(
  engine: Engine,
  record: EnsembleRecord,
  replaceHost: NonNullable<UpRequest['replaceHost']>,
): Promise<HostReplacement | undefined> {
  const old = findMemberToReplace(record, replaceHost);
  if (!old) return undefined;
  const started = findStartedReplacement(record, replaceHost.to);
  if (started) return started;
  const swarmHosts = await engine.swarm.listHosts();
  return planReplacement(record, old, replaceHost.to, swarmHosts);
}
