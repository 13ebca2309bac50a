/** Chooses the words that `containers ls -q` prints, so that other commands act on exactly the listed containers. */
import type { ContainerSummary, Engine } from '../../engine/index.js';
import { inspectAll } from '../../servers/access/index.js';
import {
  isInstanceOf,
  readRegistry,
  SERVICE_LABEL,
  viewEngine,
  type ContainerRow,
} from '../../services/registry/index.js';
import { MIN_ID_LENGTH } from '../../services/registry/replicas/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';

interface OperandContext {
  readonly session: ZooKeeperSession;
  readonly root: string;
  readonly engine: Engine;
  readonly findOwnName: (name: string) => Promise<string>;
}

/**
 * Returns one word for each container on this engine. That is its name, or its id if the name also selects another
 * container or instance, because a service wins over a container with the same name.
 */
export async function listContainerOperands(rows: readonly ContainerRow[], context: OperandContext): Promise<string[]> {
  const { session, root, engine, findOwnName } = context;
  // Only the containers on this engine have a state, and one may have several records.
  const names = new Set(rows.flatMap(({ container }) => (container?.state ? [container.name] : [])));
  const [{ containers }, { instances }] = await Promise.all([viewEngine(engine), readRegistry(session, { root })]);
  // Without the label, a variable or the image can name the service.
  const unlabelled = containers.filter(({ labels }) => !labels[SERVICE_LABEL.service]);
  const inspected = await inspectAll(engine, unlabelled);
  const selectsOthers = async ({ id, name }: ContainerSummary): Promise<boolean> =>
    containers.some((other) => other.id !== id && other.labels[SERVICE_LABEL.service] === name) ||
    inspected.some((other) => other.id !== id && isInstanceOf(other, name)) ||
    instances.some(({ service, record }) => service === name && record.containerId !== id) ||
    (await findOwnName(name)) !== name;
  const toOperand = async (container: ContainerSummary): Promise<string> =>
    (await selectsOthers(container)) ? container.id.slice(0, MIN_ID_LENGTH) : container.name;
  const listed = [...names].flatMap((name) => containers.find((container) => container.name === name) ?? []);
  return Promise.all(listed.map(toOperand));
}
