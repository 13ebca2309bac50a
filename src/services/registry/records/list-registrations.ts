/** Lists registrations together with the state of their containers. */
import type { Engine } from '../../../engine/index.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { joinContainers, type EngineView, type Registration } from './join-containers.js';
import { readRegistry } from './read-registry.js';

export interface Registrations {
  /** The registrations, sorted by service and then by id. */
  readonly registrations: readonly Registration[];
  /** Paths of the Curator records that Dubbo 3 has written. */
  readonly dubboPaths: readonly string[];
  /** Paths that this session may not read. */
  readonly denied: readonly string[];
  readonly warnings: readonly string[];
}

export interface RegistryQuery {
  readonly root: string;
  readonly service?: string;
}

/** Reads an engine's identity and containers. This takes two requests, regardless of the number of containers. */
export async function viewEngine(engine: Engine): Promise<EngineView> {
  const [identity, containers] = await Promise.all([engine.identify(), engine.listContainers({})]);
  return { engine: identity, containers };
}

/**
 * Lists the registrations. `view` has the containers that an engine reports. It is undefined if no engine could be
 * queried, and the state of the containers is then unknown.
 */
export async function listRegistrations(
  session: ZooKeeperSession,
  query: RegistryQuery,
  view: Promise<EngineView | undefined>,
): Promise<Registrations> {
  const [{ instances, denied, warnings }, engineView] = await Promise.all([readRegistry(session, query), view]);
  const dubboPaths = instances.filter(({ record }) => record.hasDubboPayload).map(({ path }) => path);
  return { registrations: joinContainers(instances, engineView), dubboPaths, denied, warnings };
}
