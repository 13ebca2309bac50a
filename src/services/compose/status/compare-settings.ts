/** Compares the ensemble, the keys and the balancers of a project with its file, by planning what `up` would do. */
import type { ActionContext } from '../../../action-context.js';
import { bringUp } from '../../../cluster/index.js';
import { hasCode, messageOf } from '../../../errors.js';
import type { Project, ProjectService } from '../project/index.js';
import { planKeys, planServiceBalancer, type BalancerContext, type KeysRequest } from '../up/index.js';
import { buildEnsembleRequest, type ProjectZooKeeper } from '../zookeeper/index.js';
import type { ProjectDifference } from './compare-services.js';

/** Call this only for a healthy ensemble, because the plan for any other also has its repair. */
export function compareEnsemble(
  project: Project,
  timeoutMs: number,
  context: ActionContext,
): Promise<ProjectDifference[]> {
  const request = buildEnsembleRequest(project, { timeoutMs, dryRun: true, yes: false, pull: 'missing' });
  return toDifferences(null, 'the ensemble differs from x-zkd.cluster', async () => {
    const { changed, plan } = await bringUp(request, context);
    return changed ? plan : [];
  });
}

export function compareKeys(request: KeysRequest, context: BalancerContext): Promise<ProjectDifference[]> {
  return toDifferences(null, 'the keys differ from x-zkd.config', async () => {
    const { changed } = await planKeys(request, context);
    return changed.map(({ key }) => key);
  });
}

export function compareBalancer(
  service: ProjectService,
  { project, zookeeper }: { readonly project: Project; readonly zookeeper: ProjectZooKeeper },
  context: BalancerContext,
): Promise<ProjectDifference[]> {
  return toDifferences(service.name, `${service.name}: the balancer differs from x-zkd.balancer`, async () => {
    const plan = await planServiceBalancer(service, { project, zookeeper, pull: 'missing' }, context);
    const preview = await plan?.preview();
    return preview?.plan ?? [];
  });
}

const MAX_DETAILS = 3;

/** A change that `up` would reject is a difference too. */
async function toDifferences(
  service: string | null,
  summary: string,
  listChanges: () => Promise<readonly string[]>,
): Promise<ProjectDifference[]> {
  const changes = await listChanges().catch((error: unknown) => {
    if (!hasCode(error, 'refused', 'conflict', 'not-found', 'usage')) throw error;
    return messageOf(error).split('\n', 1);
  });
  if (changes.length === 0) return [];
  const omitted = changes.length > MAX_DETAILS ? [`and ${changes.length - MAX_DETAILS} more`] : [];
  return [{ service, message: `${summary} (${[...changes.slice(0, MAX_DETAILS), ...omitted].join('; ')})` }];
}
