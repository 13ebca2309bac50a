/** Keeps two projects that share a ZooKeeper from registering the same service. */
import { COMPOSE_LABEL, type Engine } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { listRegistrations, viewEngine } from '../../registry/index.js';
import type { Project } from '../project/index.js';

interface RegistryAccess {
  readonly engine: Engine;
  readonly session: ZooKeeperSession;
  readonly root: string;
}

/** Rejects with `conflict` if a container of another project on this engine is registered under one of the names. */
export async function rejectTakenNames(project: Project, { engine, session, root }: RegistryAccess): Promise<void> {
  const names = new Set(project.services.flatMap(({ registeredNames }) => registeredNames));
  if (names.size === 0) return;
  const viewing = viewEngine(engine);
  const reading = Array.from(names, (service) => listRegistrations(session, { root, service }, viewing));
  const [{ containers }, listings] = await Promise.all([viewing, Promise.all(reading)]);
  for (const { service, container } of listings.flatMap(({ registrations }) => registrations)) {
    const other = containers.find(({ id }) => id === container?.id)?.labels[COMPOSE_LABEL.project];
    if (other === undefined || other === project.name) continue;
    throw new ZkdError('conflict', `Compose project "${other}" has already registered the service "${service}"`, {
      suggestions: ['Change the label zkd.service, or give the project its own ensemble with x-zkd.cluster'],
      details: { service },
    });
  }
}
