import { describe, expect, it } from 'vitest';
import { expectUpCompletes, nth, UP, upUntilEngineDies } from '../support/scenarios/killed-up.js';
import { usePrivateEngine } from '../support/machines/private-engine.js';
import { docker, IMAGE, createZnode, readFrom, status, up, useEnsembles, type Member } from '../support/scenario.js';

const engine = usePrivateEngine();
const ensembles = useEnsembles();

describe('an engine that is killed in the middle of up', () => {
  it.each([
    ['the network was created', nth(1, /^POST \/networks\/create$/)],
    ['two members were configured', nth(2, /^PUT \/containers\/\w+\/archive$/)],
    ['one member was started', nth(1, /^POST \/containers\/\w+\/start$/)],
  ])('when %s: exits with 5, and the next up creates one complete ensemble', async (_, isThePoint) => {
    const name = ensembles.name();
    await upUntilEngineDies(engine, name, isThePoint);
    await expectUpCompletes(name);
  });
});

it('an ensemble finishes growing after its engine was killed during the resize', async () => {
  const name = ensembles.name();
  await up(name, ...UP, '--image', IMAGE);
  const bigger = UP.map((word) => (word === '3' ? '5' : word));
  await upUntilEngineDies(engine, name, nth(1, /^POST \/containers\/\w+\/start$/), bigger);
  const { cluster } = await up(name, ...bigger);
  expect(cluster.members.map(({ id }) => id)).toEqual([1, 2, 3, 4, 5]);
  expect(await status(name)).toMatchObject({ healthy: true, causes: [] });
});

it('an ensemble survives a power failure of its engine, and a kill after its members were stopped manually', async () => {
  const name = ensembles.name();
  const { cluster } = await up(name, '--image', IMAGE, '--heap', '64m');
  await createZnode(cluster, '/kept', 'before-the-fall');
  for (const isStopped of [false, true]) {
    if (isStopped) await docker('stop', ...cluster.members.map(({ container }) => container));
    await (isStopped ? engine.kill() : engine.cutPower());
    await engine.start();
    // After a power failure, the members come back on their own once the engine is started.
    if (!isStopped)
      await expect.poll(async () => (await status(name)).healthy, { timeout: 60_000, interval: 200 }).toBe(true);
    const { plan, cluster: seen } = await up(name);
    expect(plan).toEqual(isStopped ? [1, 2, 3].map((id) => `start member ${id}: exited with code 143`) : []);
    expect(seen.members.map(({ containerId }) => containerId)).toEqual(
      cluster.members.map(({ containerId }) => containerId),
    );
    expect(await status(name)).toMatchObject({ healthy: true, causes: [] });
    expect(await readFrom(cluster.members[1] as Member, '/kept')).toBe('before-the-fall');
  }
});
