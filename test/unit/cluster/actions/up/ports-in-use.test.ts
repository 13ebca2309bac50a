/** A change of ports that was interrupted: some containers still publish the old ones. */
import { expect, it } from 'vitest';
import { useFakeHostPorts } from '../../../../fakes/fake-host-ports.js';
import { createWorld } from '../../../../support/worlds/ensemble-world.js';
import { useQuickTime } from '../../../../support/run/quick-time.js';

useFakeHostPorts();
useQuickTime();

it('a restart leaves members at the ports that they publish, and up finishes the change', async () => {
  const world = createWorld();
  await world.up();
  const portsOf = async (): Promise<(number | undefined)[]> =>
    Promise.all(
      [1, 2, 3].map(async (id) => (await world.engine.findContainer(`zkd-zk-${id}`))?.ports[0]?.containerPort),
    );
  const reconfigured: string[] = [];
  const { onExec } = world.engine;
  world.engine.onExec = (container, options) => {
    reconfigured.push(...(/server\.\d+/.exec(String(options.stdin)) ?? []));
    return onExec?.(container, options) ?? {};
  };
  const abort = new AbortController();
  const original = world.engine.renameContainer.bind(world.engine);
  world.engine.renameContainer = async (id, name) => {
    await original(id, name);
    if (name === 'zkd-zk-1') abort.abort(new Error('interrupted'));
  };
  await expect(world.up({ explicitSettings: { clientPort: 3181 } }, abort.signal)).rejects.toThrow();
  expect(await portsOf()).toEqual([3181, 2182, 2183]);
  world.engine.renameContainer = original;
  reconfigured.length = 0;
  await world.restart({ timeoutMs: 5000 });
  expect(reconfigured).toEqual([]);
  await world.up({ timeoutMs: 5000 });
  expect(await portsOf()).toEqual([3181, 3182, 3183]);
});
