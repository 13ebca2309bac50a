import { expect } from 'vitest';
import type { UpContext } from '../../../src/cluster/index.js';
import { interceptEngine, isReadOnlyCall } from '../../fakes/intercepted-engine.js';
import { isSoak } from '../run/long-forms.js';
import type { World } from './ensemble-world.js';
import { abandonTemporaryContainers } from './process-owners.js';

export const contextOf = ({ engine, zooKeeper, observer }: World): UpContext => ({
  engine,
  probe: zooKeeper.probe,
  observer,
  signal: new AbortController().signal,
});

/** The stride for work that restarts all members more than once. It still kills each restart, at varying steps. */
export const LONG_STRIDE = 7;

/**
 * Kills the work before each of its changes in turn, each time in a new world. Outside the soak run, it takes one
 * change in `stride`.
 */
export async function killAtEachStep(
  prepare: () => Promise<World>,
  work: (context: UpContext) => Promise<unknown>,
  check: (world: World, where: string) => Promise<void>,
  stride = 5,
): Promise<void> {
  for (let change = 1; ; change += isSoak ? 1 : stride) {
    const world = await prepare();
    let changes = 0;
    const isKilled = await new Promise((resolve, reject) => {
      const engine = interceptEngine(world.engine, ({ method }) => {
        if (!isReadOnlyCall(method)) changes += 1;
        return changes < change ? undefined : new Promise<void>(() => resolve(true));
      });
      work({ ...contextOf(world), engine }).then(() => resolve(false), reject);
    });
    if (!isKilled) {
      expect(change).toBeGreaterThan(2 * stride);
      return;
    }
    await abandonTemporaryContainers(world.engine);
    await check(world, `killed before change ${change}`);
  }
}
