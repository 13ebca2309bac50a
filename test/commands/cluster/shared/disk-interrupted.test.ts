import { setTimeout } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { run, useMemberDisks, world } from '../../../support/fixtures/member-disks.js';
import { signalsFromNow } from '../../../support/signals.js';

useMemberDisks();

it.each(['df', 'purge'])('an interrupted %s exits only after all its temporary containers are gone', async (verb) => {
  const { engine } = world;
  for (const id of [1, 2, 3]) await engine.stopContainer(`zkd-zk-${id}`);
  const send = signalsFromNow();
  const start = engine.startContainer.bind(engine);
  let starts = 0;
  engine.startContainer = async (id) => {
    starts += 1;
    // The engine takes longer for the other containers.
    if (starts === 1) send('SIGINT');
    else await setTimeout(300);
    return start(id);
  };
  expect(await run(verb, [])).toMatchObject({ exitCode: 130 });
  expect([starts, await engine.listContainers({ 'zkd.used-by': true })]).toEqual([3, []]);
});
