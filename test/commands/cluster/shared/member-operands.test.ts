/** The members after NAME, by their number or the name of their container. */
import { describe, expect, it } from 'vitest';
import { running, useRunningEnsemble, world } from '../../../support/fixtures/running-ensemble.js';
import { runCommand, runJson, type RunOptions } from '../../../support/run-command.js';

useRunningEnsemble();

/** Returns the members on which a line such as `stop zk 2` has acted. */
async function actOn(line: string, options?: RunOptions): Promise<unknown> {
  const [verb, ...argv] = line.split(' ');
  const { document } = await runJson(`cluster:${verb}`, argv, world, options);
  return (document['members'] as { container: string }[] | undefined)?.map(({ container }) => container) ?? document;
}

describe('a member as an operand', () => {
  it.each([
    'stop zk 2',
    'stop zk zkd-zk-2',
    'stop zkd-zk-2',
    'stop --cluster zk 2',
    'stop zk 2 --member 2',
    'restart zk 2',
    'start zkd-zk-2',
    'rm zkd-zk-2 --force',
  ])('is selected by "%s"', async (line) => expect(await actOn(line)).toEqual(['zkd-zk-2']));

  it('is added to those of --member, and keeps the guard of the quorum', async () => {
    expect(await actOn('stop zk 1 --member 2')).toMatchObject({ error: { exitCode: 12 } });
    expect(await actOn('stop zkd-zk-1 zkd-zk-3 --force')).toEqual(['zkd-zk-1', 'zkd-zk-3']);
  });

  it('selects its ensemble instead of ZKD_CLUSTER', async () => {
    expect(await actOn('stop zkd-zk-2', { env: { ZKD_CLUSTER: 'other' } })).toEqual(['zkd-zk-2']);
  });

  it('limits the logs', async () => {
    for (const id of [1, 2]) world.engine.log(`zkd-zk-${id}`, 'started');
    expect((await runCommand('cluster:logs', ['zkd-zk-2'], world)).stdout).toBe('member-2 | started\n');
  });

  it.each([
    ['zk other', 2],
    ['zk 0', 2],
    ['zk 1 zkd-other-2', 2],
    ['zkd-zk-2 --cluster other', 2],
    ['zk 7', 3],
    ['2', 3],
  ])('in "stop %s" exits with %i, and stops nothing', async (words, exitCode) => {
    expect(await actOn(`stop ${words}`)).toMatchObject({ error: { exitCode } });
    expect(await running()).toBe(3);
  });
});

it("an ensemble with the name of a member's container needs --cluster only while that member exists", async () => {
  await runCommand('cluster:up', ['zkd-zk-2', '--size', '1', '--client-port', '3181'], world);
  expect(await actOn('stop zkd-zk-2')).toMatchObject({ error: { exitCode: 2 } });
  expect(await actOn('stop --cluster zkd-zk-2')).toEqual(['zkd-zkd-zk-2-1']);
  await actOn('rm zk 2 --force');
  expect(await actOn('start zkd-zk-2')).toEqual(['zkd-zkd-zk-2-1']);
});
