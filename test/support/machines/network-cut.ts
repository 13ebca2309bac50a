/** Partitions a container from other addresses, as `cluster fault` does. */
import { endPartition, startPartition } from '../../../src/cluster/apply/partition.js';
import { openEngine } from '../../../src/engine/index.js';
import { docker } from '../scenario.js';

/** Starts a partition that lasts until the returned function is called. The container needs perl. */
export async function cutOff(name: string, ...addresses: string[]): Promise<() => Promise<unknown>> {
  const engine = await openEngine();
  const container = await engine.findContainer(name);
  if (!container) throw new Error(`There is no container ${name}`);
  const id = await startPartition(engine, container, { addresses, forMs: 300_000, labels: {} });
  return async () => {
    await endPartition(engine, id);
    await engine.close();
  };
}

export const addressOf = (container: string): Promise<string> =>
  docker('inspect', '--format', '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}', container);
