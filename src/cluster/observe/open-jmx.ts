/** Finds members whose containers were created by an earlier release with an unintended JMX port. Pure. */
import type { ContainerDetails } from '../../engine/index.js';
import { advice, cmd, type Advice } from '../../runtime/text/suggestion.js';
import { formatMemberIds } from '../../runtime/text/member-ids.js';
import { readRecord, type EnsembleRecord } from '../model/record.js';
import type { Settings } from '../model/settings.js';
import { MIB } from '../../runtime/bytes.js';

/** The heap size up to which earlier releases disabled JMX. */
const MAX_HEAP_WITHOUT_JMX = 1024 * MIB;

interface InspectedMember {
  readonly id: number;
  readonly details?: Pick<ContainerDetails, 'env' | 'labels'>;
}

/** Returns whether a container with these settings may have the JMX port, and so has to be inspected. */
export const mayHaveOpenJmx = ({ heapBytes }: Settings): boolean => heapBytes > MAX_HEAP_WITHOUT_JMX;

/**
 * Returns whether a member has an open JMX port. Without JMXDISABLE, zkServer.sh opens a random JMX port to other
 * hosts.
 */
function hasOpenJmx({ details }: InspectedMember): boolean {
  const record = details && readRecord(details.labels);
  if (!record || !mayHaveOpenJmx(record.settings)) return false;
  return ['', 'false'].includes(details.env['JMXDISABLE'] ?? '');
}

/**
 * Returns a warning if any of these members has an open JMX port. The warning includes a command that closes the port.
 */
export function openJmxWarnings(record: EnsembleRecord, members: readonly InspectedMember[]): Advice[] {
  const ids = members.filter(hasOpenJmx).map(({ id }) => id);
  if (ids.length === 0) return [];
  const problem = `Other containers can reach a JMX port of ${formatMemberIds(ids)}`;
  return [advice`${problem}. A restart leaves it open. ${suggestReplacement(record)}`];
}

/** Suggests the smallest change of a setting that replaces all containers. */
function suggestReplacement({ cluster, settings }: EnsembleRecord): Advice {
  // The heap is made smaller, because a larger heap might not fit into the memory limit.
  const otherHeapMib = Math.floor(settings.heapBytes / MIB) - 1;
  const flags = ['--heap', `${otherHeapMib}m`];
  if (settings.ephemeral && settings.size === 1) {
    const command = cmd`zkd cluster up ${cluster} ${flags} --accept-data-loss`;
    return advice`Changing any setting closes the port, but loses the data of this ephemeral ensemble: ${command}`;
  }
  return advice`Changing any setting closes the port: ${cmd`zkd cluster up ${cluster} ${flags}`}`;
}
