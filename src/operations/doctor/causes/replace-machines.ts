/** The steps that replace hosts and nodes which are lost for good. Pure. */
import { formatList, pluralize } from '../../../runtime/text/plural.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { isWildcardHost } from '../../../zookeeper/index.js';
import type { Facts } from '../facts.js';
import { findActualId, isHostOf, readMemberLines } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import { MAY_MISS_WRITES, RESCUE, RESTORE, type Replacement } from '../unreachable.js';
import { manualPage } from '../../../runtime/manual.js';
import type { PodPlacement } from '../../../servers/access/index.js';

const ifLost = (count: number): string => `If ${pluralize(count, 'it is', 'they are')} lost for good`;

const describeCondition = ({ length }: readonly ServerFacts[]): string =>
  `${ifLost(length)}, make sure that ${pluralize(length, 'it', 'they')} cannot return`;

const describePreparation = (lost: readonly ServerFacts[]): string =>
  `${describeCondition(lost)}, and install ${pluralize(lost.length, 'a replacement without starting it', 'replacements without starting them')}. Put any new address into the server.N lines of all members, and into --connect`;

/** Returns the id of the only line with a server's host. The id in the status of such a server may be a guess. */
function findListedId(server: ServerFacts, { servers }: Facts): number | undefined {
  const lines = servers.flatMap(readMemberLines).filter(({ host }) => isHostOf(server, host));
  const [id, other] = new Set(lines.map((line) => line.id));
  return other === undefined ? id : undefined;
}

/** Returns the step for hosts that no member lists, whose names may be mistyped or outdated. */
export function suggestCheckingNames(lost: readonly ServerFacts[], { servers }: Facts): string[] {
  const lines = servers.flatMap(readMemberLines).filter(({ host }) => !isWildcardHost(host));
  const unlisted = lost.filter((server) => !server.runtime && !lines.some(({ host }) => isHostOf(server, host)));
  const found = servers
    .filter((server) => !unlisted.includes(server))
    .map((server) => findActualId(server) ?? server.id);
  if (unlisted.length === 0 || lines.length === 0) return [];
  const missing = new Set(
    lines.filter(({ id }) => !found.includes(id)).map(({ id, host }) => `member ${id} at ${host}`),
  );
  const listing = missing.size > 0 ? `the members list ${formatList(missing)}` : 'all members are at other addresses';
  return [
    `In --connect, check that ${formatList(unlisted.map(({ name }) => name))} ${pluralize(unlisted.length, 'is', 'are')} correct, because ${listing}`,
  ];
}

export const HOST_REPLACEMENT: Replacement = {
  withQuorum(lost, facts) {
    const [id] = lost.length === 1 ? lost.map((server) => findListedId(server, facts)) : [];
    const replacement = pluralize(lost.length, 'a replacement', 'one replacement at a time,');
    const myId = id === undefined ? 'the same myid' : `myid ${id}`;
    return [
      `${describeCondition(lost)}. Install ${replacement} with ${myId} and no data, and put any new address into server.${id ?? 'N'} on all members`,
      'Start the replacement. If its address is new, wait until it serves, and then restart the others one at a time, the leader last',
    ];
  },
  withoutQuorum: (lost) => [advice`${describePreparation(lost)}. ${MAY_MISS_WRITES}. To continue from it: ${RESCUE}`],
  withoutSurvivor: (lost) => [advice`${describePreparation(lost)}. Then run: ${RESTORE}`],
};

const KEEP_CLAIMS = 'Delete no claim before the runbook has stopped all pods and tells you to';
const BY_HAND = 'a new pod would start empty at once, so delete no pod or node. See "Recover by hand"';

const listPods = (lost: readonly ServerFacts[]): PodPlacement[] =>
  lost.flatMap(({ runtime }) => runtime?.pod?.placement ?? []);

const describeSwitchOff = (pods: readonly PodPlacement[]): string =>
  `${ifLost(pods.length)}, make sure that ${pluralize(pods.length, 'it stays', 'they stay')} switched off`;

/** A node that does not respond never confirms the end of its pods. */
function suggestRemoval(pods: readonly PodPlacement[]): Suggestion | undefined {
  const names = pods.filter(({ isScheduled }) => isScheduled).map(({ name }) => name);
  const command = pods[0]?.suggestKubectl(['delete', 'pod', ...names, '--force']);
  if (names.length === 0 || command === undefined) return undefined;
  return advice`${describeSwitchOff(pods)}, and delete only the ${pluralize(names.length, 'pod')}: ${command}`;
}

function suggestEmptyVolume(pod: PodPlacement): Suggestion {
  const { name, claims, isLossConfirmed } = pod;
  const command = pod.suggestKubectl(['delete', ...claims.map((claim) => `pvc/${claim}`), `pod/${name}`]);
  const condition = isLossConfirmed
    ? `If the disk of ${name} is lost for good`
    : `zkd cannot read nodes and volumes. If an administrator confirms that the disk of ${name} is lost for good`;
  return advice`${condition}, give it an empty volume, which the quorum fills: ${command}`;
}

function suggestRunbook(lost: readonly ServerFacts[], runbook: Suggestion): Suggestion[] {
  const pods = listPods(lost);
  if (pods.some(({ claims }) => claims.length === 0))
    return [`${ifLost(pods.length)}, ${BY_HAND} in ${manualPage('runbooks.md')}`];
  const removal = suggestRemoval(pods);
  if (removal === undefined) return [advice`${describeSwitchOff(pods)}. ${KEEP_CLAIMS}. ${runbook}`];
  return [removal, advice`A new pod stays pending if its volume is lost too. ${KEEP_CLAIMS}. ${runbook}`];
}

/**
 * Deleting a pod is harmless, because its successor takes the volume along or waits for it. Deleting its claim starts
 * an empty server at once, so without a quorum, that has to wait until a runbook has scaled the StatefulSet to 0.
 */
export const NODE_REPLACEMENT: Replacement = {
  withQuorum(lost) {
    const pods = listPods(lost);
    const removal = suggestRemoval(pods);
    if (removal === undefined) return pods.slice(0, 1).map(suggestEmptyVolume);
    return [removal, advice`A new pod stays pending if its volume is lost too. In that case, run: ${cmd`zkd doctor`}`];
  },
  withoutQuorum: (lost) => suggestRunbook(lost, advice`${MAY_MISS_WRITES}. To continue from it: ${RESCUE}`),
  withoutSurvivor: (lost) => suggestRunbook(lost, advice`To continue from a backup: ${RESTORE}`),
};
