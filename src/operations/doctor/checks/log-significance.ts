/** Decides what a finding in a log means for the conclusion. Pure. */
import type { LogAnalysis, LogFinding } from '../../../servers/server-log/index.js';
import type { Facts } from '../facts.js';
import { OUTAGE_SYMPTOMS, ranked, STALL_SYMPTOMS, type Finding, type Significance } from '../finding.js';
import { findMember, isHostOf, isResponding, labelOf, readMemberLines } from '../members.js';
import { hasFreeSpace } from '../overrule-log.js';
import type { ServerFacts } from '../server-facts.js';
import { suggestProtectingSurvivor } from '../unreachable.js';
import type { LogGroup } from '../../../servers/server-log/catalog/index.js';
import type { EnsembleHistory } from '../../../servers/server-log/elections/index.js';
import type { FindingName } from '../ids.js';

const SYMPTOM_KINDS: readonly LogFinding['kind'][] = ['sync-timeout', 'init-timeout', 'peer-unreachable', 'exception'];
const PEER_SYMPTOMS: readonly FindingName[] = ['quorum', 'containers', ...STALL_SYMPTOMS];

export const CHECK_NETWORK =
  'Look for a firewall rule or a network fault between these members, on both ports of the server.N lines';

export function weighLogFinding({ kind, scope, explainsOutage }: LogFinding): Significance {
  if (SYMPTOM_KINDS.includes(kind)) return { kind, rank: 'symptom' };
  if (kind === 'slow-fsync' || kind === 'jvm-pause') return { kind, rank: 'log', explains: STALL_SYMPTOMS };
  if (!explainsOutage) return { kind, rank: 'log' };
  return { kind, rank: 'log', explains: scope === 'peer' ? PEER_SYMPTOMS : OUTAGE_SYMPTOMS };
}

/** Returns whether a measurement shows that a logged fault is over. A restart alone does not show that. */
export const isOver = ({ kind }: LogFinding, server: ServerFacts): boolean =>
  kind === 'disk-full' && server.hasCommitted && hasFreeSpace(server);

/** Adds what zkd knows about the other member to a fault between two members. */
export function relateToPeer(finding: Finding, fault: LogFinding, server: ServerFacts, facts: Facts): Finding {
  const peer = fault.peer === undefined ? undefined : findMember(facts, fault.peer);
  const suspects = peer ? [peer] : facts.servers.filter(({ hasCommitted }) => !hasCommitted);
  const related = ranked(finding, { peers: suspects.map(({ name }) => name) });
  if (!peer && (fault.kind === 'peer-unreachable' || fault.kind === 'unresolved-name'))
    return { ...related, cures: [...suggestProtectingSurvivor(server, facts), ...related.cures] };
  if (!peer || !isResponding(peer) || facts.statusFixes.length > 0) return related;
  const fix = suggestForRunningPeer(fault, server, peer);
  if (fix === undefined) return related;
  const cause = `${fault.cause}, although ${labelOf(peer)} is running`;
  return ranked(
    { ...related, cures: [fix] },
    { rank: 'log', cause, explains: fault.explainsOutage ? PEER_SYMPTOMS : [] },
  );
}

function suggestForRunningPeer(
  { kind, peer: id }: LogFinding,
  server: ServerFacts,
  peer: ServerFacts,
): string | undefined {
  const line = readMemberLines(server).find((candidate) => candidate.id === id);
  if (!line) return undefined;
  const ownLine = readMemberLines(peer).find((candidate) => candidate.id === id);
  const correct = `Correct server.${id} in the configuration of ${labelOf(server)}`;
  if (kind === 'unresolved-name' && peer.runtime?.container && !isHostOf(peer, line.host))
    return `${correct}: replace ${line.host} with ${labelOf(peer)}, and restart it with that configuration`;
  if (kind !== 'peer-unreachable') return undefined;
  if (ownLine && ownLine.electionPort !== line.electionPort)
    return `${correct}: the election port of ${labelOf(peer)} is ${ownLine.electionPort}`;

  return isHostOf(peer, line.host)
    ? CHECK_NETWORK
    : `Check that ${line.host} in server.${id} is the address of ${labelOf(peer)}, and that no firewall blocks it`;
}

const TIMEOUT_KINDS: readonly LogFinding['kind'][] = ['sync-timeout', 'init-timeout'];

/** Adds to each timeout between members the cause that any member's log shows. Raising a limit would only hide it. */
export function explainTimeouts(analysis: LogAnalysis, history: EnsembleHistory): LogAnalysis {
  const findings = analysis.findings.flatMap((finding) => {
    const reason = TIMEOUT_KINDS.includes(finding.kind) ? history.explainTimeout(finding.entry.timeMs) : undefined;
    // A restart explains a single timeout, but not a lasting outage.
    if (!reason || (finding.explainsOutage && reason.fix === undefined)) return finding;
    if (reason.fix === undefined) return [];
    const fix = { general: reason.fix };
    return { ...finding, cause: `${finding.cause}, when ${reason.cause}`, fix };
  });
  return { ...analysis, findings };
}

/** Marks the timeouts during the restart of a peer as harmless. A pod's address can vanish before its sockets close. */
export const excuseRestarts = (groups: readonly LogGroup[], history: EnsembleHistory): LogGroup[] =>
  groups.map((group) => {
    if (group.nature !== 'symptom' || !group.exception?.includes('Read timed out')) return group;
    const isPlanned = [group.firstMs, group.lastMs].every(
      (timeMs) => history.explainTimeout(timeMs)?.kind === 'restart',
    );
    return isPlanned ? { ...group, nature: 'harmless', hasFinding: false } : group;
  });
