/** Predicts what `compose up` does with each service. */
import type { ChangedKey, StartFile } from '../../configuration/index.js';
import type { ObservedProject, ProjectService } from '../project/index.js';
import type { ServicePlan } from '../replicas/index.js';
import type { ProjectUpContext, ProjectUpRequest } from './context.js';
import { describeDelivery, describeJob, describeRestart, isJob } from './describe.js';
import { ServiceFiles } from './files.js';
import { listDueRestarts } from './restarts.js';
import { toServiceChange, withSteps, type ServiceChange } from './result.js';

export interface PlannedServices {
  readonly observed: ObservedProject;
  readonly plans: readonly (readonly [ProjectService, ServicePlan])[];
}

const replacesContainers = ({ action }: ServicePlan): boolean => action === 'replace' || action === 'recreate';

/** Without a context, ZooKeeper does not serve, so the files cannot be compared. */
export function previewServices(
  { observed, plans }: PlannedServices,
  changedKeys: readonly ChangedKey[],
  request: ProjectUpRequest,
  context: ProjectUpContext | undefined,
): Promise<ServiceChange[]> {
  const replaced = plans.filter(([, plan]) => replacesContainers(plan)).map(([{ name }]) => name);
  const preview = async (service: ProjectService, plan: ServicePlan): Promise<ServiceChange> => {
    if (isJob(service)) return describeJob(service);
    const change = toServiceChange(plan);
    const running = observed.containers.get(service.name)?.filter(({ state }) => state === 'running') ?? [];
    if (replacesContainers(plan) || running.length === 0) return change;
    const paths: string[] = [];
    for (const file of service.configFiles) {
      const files = context && new ServiceFiles(service, request, context);
      if (hasChangedKey(file, changedKeys) || (await files?.isOutdated(file, running))) paths.push(file.path);
    }
    const follows = service.dependencies.some((one) => one.restarts && replaced.includes(one.service));
    const due = follows ? running : listDueRestarts(service, observed);
    return withSteps(withSteps(change, describeDelivery(paths)), describeRestart(due));
  };
  return Promise.all(plans.map(([service, plan]) => preview(service, plan)));
}

const hasChangedKey = ({ prefix }: StartFile, changed: readonly ChangedKey[]): boolean =>
  changed.some(({ key }) => key === prefix || key.startsWith(`${prefix}/`));
