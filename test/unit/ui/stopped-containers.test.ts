import { expect, it, vi } from 'vitest';
import { StoppedContainers } from '../../../src/ui/feeds/stopped-containers.js';
import { FakeEngine } from '../../fakes/fake-engine.js';

it('a stopped container is inspected again only after it has changed, and a running one always', async () => {
  const engine = new FakeEngine();
  engine.addImage('web:1');
  await engine.createContainer({ name: 'web', image: 'web:1' });
  const inspect = vi.spyOn(engine, 'findContainer');
  const stopped = new StoppedContainers();
  const poll = async () => {
    const containers = await engine.listContainers({});
    const details = await stopped.remember(engine, containers).findContainer(containers[0]?.id ?? '');
    return details?.state;
  };
  expect([await poll(), await poll()]).toEqual(['created', 'created']);
  expect(inspect).toHaveBeenCalledTimes(1);
  await engine.startContainer('web');
  inspect.mockClear();
  expect([await poll(), await poll()]).toEqual(['running', 'running']);
  expect(inspect).toHaveBeenCalledTimes(2);
});
