/** Selects the delivered files of a service from those of `config status`. Pure. */
import type { DeliveryStatus, TargetStatus } from '../configuration/index.js';
import type { DescribedReplica } from './replicas.js';
import type { ServiceStatus } from './status.js';

export interface FileFacts {
  readonly state: ServiceStatus['config'];
  readonly outdated: readonly TargetStatus[];
  /** The files, as `container:path`, whose records the session may not read. */
  readonly denied: readonly string[];
}

export function selectFiles(
  service: string,
  replicas: readonly DescribedReplica[],
  deliveries: DeliveryStatus,
  localHost: string,
): FileFacts {
  const hostOf = ({ local, records }: DescribedReplica): string | undefined =>
    local ? localHost : records[0]?.container?.host;
  const isOwn = (target: TargetStatus): boolean =>
    (target.service ?? service) === service &&
    replicas.some((replica) => replica.status.name === target.container && hostOf(replica) === target.host);
  const targets = deliveries.targets.filter(isOwn);
  const outdated = targets.filter(({ inStep }) => !inStep);
  const denied = deliveries.denied.filter((file) => replicas.some(({ status }) => file.startsWith(`${status.name}:`)));
  if (outdated.length > 0) return { state: 'outdated', outdated, denied };
  if (denied.length > 0 || deliveries.newer.length > 0) return { state: 'unknown', outdated, denied };
  return { state: targets.length > 0 ? 'current' : null, outdated, denied };
}
