/** Chooses between a replacement, a recreation and smaller changes, and describes the choice. */
import { isUp, type ContainerDetails } from '../../../engine/index.js';
import { formatCount } from '../../../runtime/text/plural.js';
import type { DeploymentContext } from '../../deployment/index.js';
import { describeRelease, listAbandonedDrains } from '../../serving/index.js';
import { listServices } from '../../registry/index.js';
import type { ObservedProject, ProjectService } from '../project/index.js';
import { findInterruptionCause } from './interruption.js';
import type { ServiceInput, ServicePlan, ServiceRun } from './plan.js';
import { buildSchedule, selectExcess, type Schedule } from './schedule.js';
import { isRegistered, numberOf, readState, willBeRegistered, type ServiceState } from './state.js';
import { findDataFolder, needsNewVolumes } from './volumes.js';

type Method =
  | { readonly kind: 'schedule'; readonly schedule: Schedule }
  | { readonly kind: 'recreation'; readonly renewsVolumes: boolean };

export interface Decision {
  readonly plan: ServicePlan;
  readonly method: Method;
}

/**
 * Plans the changes to a service, and changes nothing. Rejects with `refused` if a volume would hide files of the new
 * image. Without a context, because ZooKeeper does not serve yet, it does not read volumes or drains.
 */
export async function planService(
  service: ProjectService,
  { observed, ...input }: ServiceInput & { readonly observed: ObservedProject },
  context: DeploymentContext | undefined,
): Promise<ServicePlan> {
  const state = await readState(service, observed, context);
  const { plan } = await decide(service, state, context && { ...input, service, context });
  return plan;
}

export async function decide(
  service: ProjectService,
  state: ServiceState,
  run: ServiceRun | undefined,
): Promise<Decision> {
  const { containers, outdated } = state;
  const hasPair = new Set(containers.map(numberOf)).size < containers.length;
  const isChanged = outdated.length > 0 && service.replicas > 0;
  if (!isChanged && !hasPair) return decideOnSchedule(service, state, run);
  if (!outdated.every(isRegistered)) return toRecreation(service, state, undefined, false);
  const cause = hasPair ? 'compose has started to recreate it' : await findCause(service, state, run);
  if (cause === undefined && containers.some(isUp)) return decideOnSchedule(service, state, run);
  const renewsVolumes = run !== undefined && (await needsNewVolumes(run, state));
  return toRecreation(service, state, cause, renewsVolumes);
}

async function findCause(
  service: ProjectService,
  { containers, outdated }: ServiceState,
  run: ServiceRun | undefined,
): Promise<string | undefined> {
  const cause = findInterruptionCause(service, { containers, outdated });
  if (cause !== undefined || !run) return cause;
  if (!(await willBeRegistered(service, run.context.engine))) return 'it is no longer registered';
  const folder = await findDataFolder(run, outdated);
  return folder === undefined ? undefined : `it has data in an anonymous volume at ${folder}`;
}

const describeRemoval = (container: ContainerDetails): string =>
  `${isUp(container) && isRegistered(container) ? 'drain and remove' : 'remove'} ${container.name}`;

function toRecreation(
  service: ProjectService,
  state: ServiceState,
  cause: string | undefined,
  renewsVolumes: boolean,
): Decision {
  const excess = selectExcess(service.replicas, state);
  const recreated = state.outdated.filter((container) => !excess.includes(container));
  const drained = recreated.filter((container) => isUp(container) && isRegistered(container));
  const addedCount = service.replicas - (state.containers.length - excess.length);
  const steps = [
    ...excess.map(describeRemoval),
    ...drained.map(({ name }) => `drain ${name}`),
    ...recreated.map(({ name }) =>
      renewsVolumes ? `recreate ${name} with new anonymous volumes` : `recreate ${name}`,
    ),
    ...describeAddition(service, addedCount),
  ];
  const reason = [state.outdatedReason, cause].filter((clause) => clause !== undefined).join(', and ');
  const plan = { service: service.name, action: 'recreate', reason, isInterrupted: drained.length > 0, steps } as const;
  return { plan, method: { kind: 'recreation', renewsVolumes } };
}

const describeAddition = ({ name }: ProjectService, count: number): string[] =>
  count > 0 ? [`create and start ${formatCount(count, 'container')} of ${name}`] : [];

async function decideOnSchedule(
  service: ProjectService,
  state: ServiceState,
  run: ServiceRun | undefined,
): Promise<Decision> {
  const schedule = buildSchedule(service, state);
  const { discarded, restored, started, replaced, addedCount, surplus } = schedule;
  const names = state.containers.flatMap((container) => listServices(container));
  const abandoned = run && state.marks.size > 0 ? await listAbandonedDrains(names, run.context) : [];
  const steps = [
    ...abandoned.map(describeRelease),
    ...discarded.map(describeRemoval),
    ...started.map((container) => (restored.includes(container) ? describeRelease : describeStart)(container.name)),
    ...replaced.map(({ name }) => `replace ${name}`),
    ...describeAddition(service, addedCount),
    ...surplus.map(describeRemoval),
  ];
  const summary = summarize(service, state, steps.length > 0);
  const plan = { service: service.name, ...summary, isInterrupted: false, steps };
  return { plan, method: { kind: 'schedule', schedule } };
}

const describeStart = (name: string): string => `start ${name}`;

function summarize(
  { replicas }: ProjectService,
  { containers, outdatedReason }: ServiceState,
  hasSteps: boolean,
): Pick<ServicePlan, 'action' | 'reason'> {
  if (!hasSteps) return { action: 'none', reason: 'it is up to date' };
  if (containers.length === 0) return { action: 'create', reason: 'it has no container' };
  if (outdatedReason !== undefined && replicas > 0) return { action: 'replace', reason: outdatedReason };
  if (containers.length !== replicas)
    return { action: 'scale', reason: `it has ${formatCount(containers.length, 'container')}, and needs ${replicas}` };
  if (containers.every(({ state }) => state === 'running'))
    return { action: 'start', reason: 'an interrupted command has left it drained' };
  return { action: 'start', reason: containers.some(isUp) ? 'not all of its containers run' : 'it is not running' };
}
