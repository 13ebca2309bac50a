/** Commands and flags that people enter by habit. */
import { expect, it } from 'vitest';
import { findSimilarCommands } from '../../src/runtime/text/similar-words.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { FakeZooKeeper } from '../fakes/fake-session.js';
import { loadCommands } from '../support/commands.js';
import { runCommand } from '../support/run-command.js';
import { createWorld } from '../support/worlds/ensemble-world.js';

useFakeHostPorts();
const commands = [...(await loadCommands()).keys()].map((id) => id.replaceAll(':', ' '));

async function createPlace() {
  const world = { ...createWorld(), znodes: new FakeZooKeeper() };
  await world.up();
  const run = (line: string, env = {}) => {
    const [topic, verb, ...argv] = line.split(' ');
    return runCommand(`${topic}:${verb}`, argv, world, { env });
  };
  return { ...world, run };
}

it.each([
  ['ps', 'cluster ps'],
  ['logs', 'cluster logs'],
  ['up', 'cluster up'],
  ['get /a', 'znode get'],
  ['ls /', 'znode ls'],
])('zkd %s suggests zkd %s', (input, expected) => expect(findSimilarCommands(input, commands)[0]).toBe(expected));

it.each([
  'lock prune',
  'lock rm',
  'lock up',
  'cluster drop',
  'cluster cp',
  'cluster pack',
  'cluster merge',
  'config patch',
  'config unset',
  'containers prune',
  'leader prune',
  'znode start',
  'znode free',
  'znode reset',
  'lokc prune',
])('zkd %s suggests no command with another purpose', (input) =>
  expect(findSimilarCommands(input, commands)).toEqual([]),
);

it.each([
  ['vluster up', 'cluster up'],
  ['luster up', 'cluster up'],
  ['xnode ls', 'znode ls'],
  ['cluster atatus', 'cluster status'],
  ['cluster yp', 'cluster up'],
  ['config fet', 'config get'],
  ['lock tun', 'lock run'],
])('zkd %s, whose first letter is missing or next to the right key, suggests only zkd %s', (input, expected) =>
  expect(findSimilarCommands(input, commands)).toEqual([expected]),
);

it('suggests each command after a swapped, doubled or missing letter', () => {
  // Without its "r", `start` is the name of another command.
  for (const command of commands.filter((name) => /\w{5}$/.test(name) && !name.endsWith(' start'))) {
    const typos = ['$2$1$3', '$1$2$2$3', '$1$3'].map((typo) => command.replace(/(\w)(\w)(\w)$/, typo));
    for (const typo of typos) expect(findSimilarCommands(typo, commands), typo).toContain(command);
  }
});

it.each([
  'cluster down zk',
  'cluster down zk --volumes',
  'cluster rm zk --force --member 2 --volumes',
  'znode rm /config -r',
  'znode rm /config/a/b',
  'config rm a -r',
  'config rm a/b',
])('%s --dry-run changes nothing, and prints what the real command then does', async (line) => {
  const place = await createPlace();
  place.znodes.put('/config/a/b', { data: 'x' });
  const state = async () => [await place.inventory(), place.znodes.text('/config/a/b')];
  const before = await state();
  expect((await place.run(`${line} --dry-run`)).stdout).toContain('would');
  const {
    tookMs: _,
    version: __,
    dryRun: ___,
    ...planned
  } = JSON.parse((await place.run(`${line} --dry-run --json`)).stdout) as Record<string, unknown>;
  expect(await state()).toEqual(before);
  expect(JSON.parse((await place.run(`${line} --yes --json`)).stdout)).toMatchObject(planned);
  expect(await state()).not.toEqual(before);
});

it('--yes implies neither --force nor --volumes', async () => {
  const place = await createPlace();
  expect(await place.run('cluster rm zk --yes')).toMatchObject({ exitCode: 12 });
  await place.run('cluster down zk --yes');
  expect(await place.engine.listVolumes({})).toHaveLength(9);
});

it.each([
  'containers ls',
  'config ls',
  'config status',
  'lb ls',
  'lock ls',
  'lock inspect',
  'leader ls',
  'leader inspect',
])('an empty %s prints a reason and suggests a command', async (line) => {
  expect(await (await createPlace()).run(line)).toMatchObject({
    exitCode: 0,
    stderr: expect.stringMatching(/^\w.*\nnext: zkd /) as string,
  });
});
