/** `down` and `rm`: remove containers, the network and, only if requested, data volumes. */
import { isUp, type Engine } from '../../engine/index.js';
import { messageOf, ZkdError } from '../../errors.js';
import { endPartitions } from '../apply/partition.js';
import { chooseVolumes, removeVolumes } from '../apply/remove-volumes.js';
import { TEMPORARY_LABEL } from '../model/names.js';
import { chooseMembers } from '../observe/choose-members.js';
import { removeFilesContainer } from '../observe/files/volume-access.js';
import { noSuchEnsemble, observe, type ObservedEnsemble, type ObservedMember } from '../observe/observe.js';
import { findQuorumLoss } from '../plan/quorum-guard.js';
import {
  findExternalContainers,
  networkInUseError,
  NO_NETWORKS,
  removeNetworks,
  type ExternalContainer,
  type NetworkOutcome,
} from '../apply/remove-networks.js';
import { ensureRecordSaved } from '../apply/save-record.js';
import { stopImmediately } from '../apply/stop-container.js';
import { viewAfterElection } from '../health/await-election.js';
import { PROBE_TIMEOUT_MS } from '../health/view.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { executeChange, type ChangeOptions, type ChangePlan } from '../../runtime/change.js';
import { activePartition } from '../observe/faults.js';
import { describePartition } from '../model/fault.js';
import { saveProgress, type ProgressCheck } from '../health/checks/check-progress.js';
import type { MemberAction } from './member-actions.js';
import { checkShutdown } from './record-progress.js';
import type { ActionContext } from '../../action-context.js';

export interface RemovalResult {
  readonly cluster: string;
  readonly changed: boolean;
  readonly members: readonly MemberAction[];
  /** Names of the removed volumes. */
  readonly volumes: readonly string[];
  /** Names of the data volumes that were kept. */
  readonly kept: readonly string[];
  readonly dryRun: boolean;
  readonly tookMs: number;
}

export interface RemovalContext extends ActionContext {
  readonly show?: ChangeOptions['show'];
}

export interface DownRequest {
  readonly name: string;
  readonly volumes: boolean;
  /** Disconnects foreign containers from the ensemble's network, and gives up data that is only in memory. */
  readonly force: boolean;
  readonly dryRun?: boolean;
}

const NO_VOLUMES = { removed: [], failed: [] };

/** Limits the removal to temporary volumes: used unless the user asked to remove data volumes. */
const withoutDataVolumes = (observed: ObservedEnsemble): ObservedEnsemble => ({
  ...observed,
  volumes: new Map(),
  settingsVolumes: [],
  oldFiles: [],
  restore: undefined,
});

/** Stops and removes the whole ensemble. Succeeds without a change if it does not exist. Partial failure: exit 9. */
export async function takeDown(request: DownRequest, context: RemovalContext): Promise<RemovalResult> {
  const startedAt = performance.now();
  const { engine } = context;
  const observed = await observe(engine, request.name);
  const conflicts = await findExternalContainers(engine, observed);
  if (conflicts.length > 0 && !request.force) throw await networkInUseError(engine, request.name, conflicts);
  const all = [...observed.members.values(), ...observed.orphans];
  const withVolumes = request.volumes ? observed : withoutDataVolumes(observed);
  const check = await checkRemoval(request, observed, all, context);
  const plan: ChangePlan<RemovalResult> = {
    steps: describeNetworkSteps(observed, observed.networks, conflicts),
    preview: () =>
      previewRemoval(observed, all, chooseVolumes(withVolumes, undefined).volumeNames, observed.networks.length),
    async apply() {
      await saveProgress(engine, check);
      return buildRemovalResult({ ...(await removeAll(request, observed, conflicts, context)), startedAt });
    },
  };
  return executeChange(plan, { dryRun: request.dryRun ?? false, yes: false, show: context.show });
}

/** Checks the running members, unless their data is removed with them. */
async function checkRemoval(
  { volumes, force }: Pick<DownRequest, 'volumes' | 'force'>,
  observed: ObservedEnsemble,
  removed: readonly ObservedMember[],
  context: RemovalContext,
): Promise<ProgressCheck | undefined> {
  if (volumes || observed.record?.settings.ephemeral) return undefined;
  return checkShutdown(observed, { ids: removed.map(({ id }) => id), force }, context);
}

async function removeAll(
  request: DownRequest,
  observed: ObservedEnsemble,
  conflicts: readonly ExternalContainer[],
  context: RemovalContext,
): Promise<Omit<RemovalOutcome, 'startedAt'>> {
  const { engine } = context;
  const all = [...observed.members.values(), ...observed.orphans];
  const withVolumes = request.volumes ? observed : withoutDataVolumes(observed);
  if (!request.volumes) await ensureRecordSaved(engine, observed);
  await endPartitions(engine, observed.partitionContainers);
  const removal = removeMembers(all, observed.networks, context);
  const networksGone = removal.allDetached.then((allDetached) =>
    allDetached && !context.signal.aborted ? removeNetworks(observed, conflicts, context) : NO_NETWORKS,
  );
  const [members, networks] = await Promise.all([removal.members, networksGone]);
  context.signal.throwIfAborted();
  const failures = members.filter(({ error }) => error !== null);
  if (request.volumes) await removeBackupContainers(engine, request.name);
  const volumes = failures.length > 0 ? NO_VOLUMES : await removeVolumes(withVolumes, undefined, engine);
  return { observed, members, volumes, networks };
}

/** Describes what a removal does besides removing containers and volumes, which its result lists. */
function describeNetworkSteps(
  observed: ObservedEnsemble,
  networks: ObservedEnsemble['networks'],
  conflicts: readonly ExternalContainer[],
): string[] {
  const cut = activePartition(observed);
  return [
    ...(cut ? [`end the ${describePartition(cut)}`] : []),
    ...conflicts.map(({ name }) => `disconnect container ${name}`),
    ...networks.map(({ name }) => `remove network ${name}`),
  ];
}

/** Removes the containers of killed backups, which have the data, too. */
async function removeBackupContainers(engine: Engine, name: string): Promise<void> {
  const containers = await engine.listContainers({ [TEMPORARY_LABEL]: name });
  await Promise.all(containers.map(({ id }) => engine.removeContainer(id, { force: true, anonymousVolumes: true })));
}

export interface RemoveContainersRequest {
  readonly name: string;
  /** Only these members; all when empty. */
  readonly members: readonly number[];
  readonly force: boolean;
  readonly volumes: boolean;
  readonly dryRun?: boolean;
}

/** Removes stopped containers, and running ones only with `force`. The network is removed with the last container. */
export async function removeContainers(
  request: RemoveContainersRequest,
  context: RemovalContext,
): Promise<RemovalResult> {
  const startedAt = performance.now();
  const { engine } = context;
  const observed = await observe(engine, request.name);
  if (!observed.record) throw noSuchEnsemble(request.name);
  const chosen = withOrphans(chooseMembers(observed, request.members), observed);
  const running = chosen.filter(({ container }) => isUp(container));
  if (running.length > 0 && !request.force) throw await explainRunningMembers(request, running, observed, context);
  const ids = request.members.length > 0 ? request.members : undefined;
  const isAll = chosen.length === observed.members.size + observed.orphans.length;
  const isNetworkUnused = isAll && (await findExternalContainers(engine, observed)).length === 0;
  const unused = isNetworkUnused ? observed.networks : [];
  const check = await checkRemoval(request, observed, chosen, context);
  const apply = async (): Promise<RemovalResult> => {
    await saveProgress(engine, check);
    if (!request.volumes) await ensureRecordSaved(engine, observed);
    await endPartitions(engine, observed.partitionContainers);
    const members = await removeMembers(chosen, [], context).members;
    const failed = members.some(({ error }) => error !== null);
    const networks = isNetworkUnused && !failed ? await removeNetworks(observed, [], context) : NO_NETWORKS;
    if (request.volumes) await removeFilesContainer(engine, request.name);
    const volumes = request.volumes && !failed ? await removeVolumes(observed, ids, engine) : NO_VOLUMES;
    return buildRemovalResult({ observed, members, volumes, networks, startedAt });
  };
  const preview = (): RemovalResult =>
    previewRemoval(observed, chosen, request.volumes ? chooseVolumes(observed, ids).volumeNames : [], unused.length);
  return executeChange(
    { steps: describeNetworkSteps(observed, unused, []), preview, apply },
    { dryRun: request.dryRun ?? false, yes: false, show: context.show },
  );
}

/** Returns the chosen members' containers, including leftover ones from an interrupted replacement. */
function withOrphans(chosen: readonly ObservedMember[], { orphans }: ObservedEnsemble): ObservedMember[] {
  return chosen.flatMap((member) => [member, ...orphans.filter(({ id }) => id === member.id)]);
}

/**
 * Exit 12 for running members. The message says that the quorum would be lost, if so, or else that they are running.
 */
async function explainRunningMembers(
  { name, members: ids, volumes }: RemoveContainersRequest,
  running: readonly ObservedMember[],
  observed: ObservedEnsemble,
  { engine, probe, observer, signal }: RemovalContext,
): Promise<ZkdError> {
  if (ids.length > 0) {
    const { members } = await viewAfterElection(engine, observed, {
      probe,
      timeoutMs: PROBE_TIMEOUT_MS,
      signal,
      observer,
    });
    const loss = findQuorumLoss({ name, members, affected: ids, command: 'rm' });
    if (loss) return loss;
  }
  const flags = [...new Set(ids)].flatMap((id) => ['--member', id]);
  const forced = volumes ? ['--volumes', '--force'] : ['--force'];
  const isOne = running.length === 1;
  return new ZkdError(
    'refused',
    `Member${isOne ? '' : 's'} ${running.map(({ id }) => id).join(', ')} of ensemble "${name}" still run${isOne ? 's' : ''}`,
    {
      suggestions: [cmd`zkd cluster stop ${name} ${flags}`, cmd`zkd cluster rm ${name} ${flags} ${forced}`],
      details: { running: running.map(({ id }) => id), override: '--force' },
    },
  );
}

interface PendingRemoval {
  /** Resolves when no container is connected to the networks any more; to false if one may still be. Never rejects. */
  readonly allDetached: Promise<boolean>;
  /** Rejects with the reason of an abort. */
  readonly members: Promise<MemberAction[]>;
}

/**
 * Removes members in parallel; a failure of one does not stop the others. Disconnects them from `networks`, which are
 * removed as well, while their servers are still stopping: disconnecting accounts for half of the time a stop takes,
 * and the engine does it for one container at a time.
 */
function removeMembers(
  members: readonly ObservedMember[],
  networks: readonly { readonly id: string }[],
  { engine, observer, signal }: RemovalContext,
): PendingRemoval {
  const each = members.map(({ id, container }) => {
    const step = `remove member ${id} (${container.name})`;
    observer.start(step);
    const stopped = (async (): Promise<void> => {
      signal.throwIfAborted();
      if (isUp(container)) await stopImmediately(engine, container, signal);
    })();
    // The server has been asked to stop by now. If disconnecting fails, the container leaves the network when it has
    // stopped.
    const leaves = container.state === 'running' && !signal.aborted;
    const removed = (async (): Promise<MemberAction> => {
      try {
        await stopped;
        await engine.removeContainer(container.id, { force: true, anonymousVolumes: true });
        observer.end(step, 'done');
        return { id, container: container.name, action: 'removed', error: null };
      } catch (error) {
        if (signal.aborted) throw signal.reason;
        observer.end(step, 'failed', messageOf(error));
        return { id, container: container.name, action: 'unchanged', error: messageOf(error) };
      }
    })();
    // Docker lets a network go when its containers have stopped, podman when they are removed.
    const gone = removed.then(({ error }) => {
      if (error !== null) throw new Error(error);
    });
    gone.catch(() => undefined);
    const detached = leaves
      ? Promise.all(networks.map(({ id: network }) => engine.disconnectNetwork(network, container.id))).then(
          () => undefined,
          () => gone,
        )
      : gone;
    return { detached, removed };
  });
  return {
    allDetached: Promise.all(each.map(({ detached }) => detached)).then(
      () => true,
      () => false,
    ),
    members: Promise.all(each.map(({ removed }) => removed)),
  };
}

interface RemovalOutcome {
  readonly observed: ObservedEnsemble;
  readonly members: readonly MemberAction[];
  readonly volumes: { readonly removed: readonly string[]; readonly failed: readonly string[] };
  readonly networks: NetworkOutcome;
  readonly startedAt: number;
}

/** The result that the removal would have. */
const previewRemoval = (
  observed: ObservedEnsemble,
  chosen: readonly ObservedMember[],
  removed: readonly string[],
  networks: number,
): RemovalResult => ({
  ...buildRemovalResult({
    observed,
    members: chosen.map(({ id, container }) => ({ id, container: container.name, action: 'removed', error: null })),
    volumes: { removed, failed: [] },
    networks: { removed: networks, failed: [] },
    startedAt: performance.now(),
  }),
  dryRun: true,
});

function buildRemovalResult({ observed, members, volumes, networks, startedAt }: RemovalOutcome): RemovalResult {
  const result: RemovalResult = {
    cluster: observed.name,
    changed: members.some(({ action }) => action !== 'unchanged') || volumes.removed.length > 0 || networks.removed > 0,
    members,
    volumes: volumes.removed,
    kept: [...observed.volumes.values()].map(({ name }) => name).filter((name) => !volumes.removed.includes(name)),
    dryRun: false,
    tookMs: Math.round(performance.now() - startedAt),
  };
  const failures = [
    ...members.flatMap(({ container, error }) => (error === null ? [] : [`${container}: ${error}`])),
    ...networks.failed,
    ...volumes.failed,
  ];
  if (failures.length === 0) return result;
  throw new ZkdError(
    'partial',
    `Not everything of ensemble "${observed.name}" could be removed: ${failures.join('; ')}`,
    {
      suggestions: [cmd`zkd cluster ps ${observed.name}`, 'Run the same command again'],
      details: { ...result, failures },
    },
  );
}
