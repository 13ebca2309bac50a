/** A file for a service is due in the instances that live now, whichever have had it before. */
import { networkName, parseContainerName } from '../../cluster/index.js';
import { isUp, type ContainerSummary, type Labels } from '../../engine/index.js';
import {
  isOfOtherEnsemble,
  labelledService,
  agentLeasePath,
  listRegistrations,
  OWNER_LABEL,
  readAgentCluster,
  RUN_LABEL,
  SERVICE_LABEL,
  type EngineView,
} from '../../registry/index.js';
import { compare } from '../../runtime/compare.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { TargetRecord } from './delivery-records.js';

export const listRunningInstances = (service: string, { containers }: EngineView): ContainerSummary[] =>
  containers.filter(({ labels, state }) => state === 'running' && labelledService(labels) === service);

/** Running containers that the agent registers when they are ready. Without one, they may be of another registry. */
export async function findCandidates(
  session: ZooKeeperSession,
  root: string,
  service: string,
  view: EngineView,
): Promise<ContainerSummary[]> {
  const labelled = listRunningInstances(service, view);
  const path = agentLeasePath(view.engine.id, root);
  if (labelled.length === 0 || !(await session.exists(path))) return [];
  const cluster = await readAgentCluster(session, path);
  return labelled.filter(
    ({ labels }) => !isOfOtherEnsemble(labels, cluster) && !isOnOtherNetwork(labels, cluster, view),
  );
}

/** Whether an earlier release, which recorded no ensemble, has run the container on the network of another one. */
function isOnOtherNetwork(labels: Labels, cluster: string | undefined, { containers }: EngineView): boolean {
  if (cluster === undefined || !(RUN_LABEL in labels) || OWNER_LABEL.cluster in labels) return false;
  const ensembles = containers.flatMap(({ name }) => parseContainerName(name)?.cluster ?? []);
  return ensembles.some((other) => other !== cluster && labels[SERVICE_LABEL.network] === networkName(other));
}

interface InstanceChanges {
  readonly departed: readonly TargetRecord[];
  /** For instances without a record. */
  readonly unrecorded: readonly TargetRecord[];
}

export async function compareWithRunningInstances(
  session: ZooKeeperSession,
  records: readonly TargetRecord[],
  view: EngineView | undefined,
): Promise<InstanceChanges> {
  const keyOf = ({ registry, service, path }: TargetRecord): string => JSON.stringify([registry, service, path]);
  const byAge = records.toSorted((a, b) => compare(a.applied?.at ?? '', b.applied?.at ?? ''));
  const latest = new Map(byAge.map((record) => [keyOf(record), record]));
  const found = await Promise.all(
    Array.from(latest, async ([key, latestRecord]): Promise<InstanceChanges> => {
      const { registry: root, service, path } = latestRecord;
      if (service === null) return { departed: [], unrecorded: [] };
      const { registrations, denied } = await listRegistrations(session, { root, service }, Promise.resolve(view));
      const candidates = view
        ? (await findCandidates(session, root, service, view)).map(({ id, name }) => ({
            id,
            name,
            host: view.engine.name,
          }))
        : [];
      const all = [
        ...candidates,
        ...registrations.flatMap(({ container, stale }) => (container && !stale ? [container] : [])),
      ];
      const running = [...new Map(all.map((instance) => [instance.id, instance])).values()];
      const belongsTo = (record: TargetRecord, { name, host }: (typeof all)[number]): boolean =>
        record.container === name && record.engine.name === host;
      const isRunning = (record: TargetRecord): boolean =>
        record.engine.id === view?.engine.id
          ? view.containers.some((instance) => instance.name === record.container && isUp(instance))
          : denied.length > 0 || running.some((instance) => belongsTo(record, instance));
      return {
        departed: records.filter((record) => keyOf(record) === key && !isRunning(record)),
        unrecorded: running
          .filter((instance) => !records.some((record) => record.path === path && belongsTo(record, instance)))
          .map(({ name, host }) => ({
            ...latestRecord,
            container: name,
            engine: { id: '', name: host },
            applied: null,
          })),
      };
    }),
  );
  return {
    departed: found.flatMap(({ departed }) => departed),
    unrecorded: found.flatMap(({ unrecorded }) => unrecorded),
  };
}
