/** Commands, arguments, flags, variables and exit codes of all releases keep working. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished } from 'vitest';
import { EXIT_CODES } from '../../src/exit-codes.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { findVariableBreaks } from '../released/new-variables.js';
import { LATEST_RELEASE, RELEASES } from '../released/releases.js';
import { expectNoBreaks } from '../released/surface-breaks.js';
import { findSurfaceBreaks } from '../released/surface-comparison.js';
import { describeSurface, readReleasedSurface, variablesIn } from '../released/surface.js';
import { loadCommands } from '../support/commands.js';
import { createWorld } from '../support/worlds/ensemble-world.js';
import { runJson } from '../support/run-command.js';

useFakeHostPorts();

const SOURCES = fileURLToPath(new URL('../../src/', import.meta.url));
const current = await describeSurface(await loadCommands(), EXIT_CODES, [...variablesIn(SOURCES).used]);

it.each(RELEASES)('every command line of %s is still accepted, and has the same meaning', (release) => {
  const released = readReleasedSurface(release);
  expect(Object.keys(released.commands).length).toBeGreaterThanOrEqual(74);
  expectNoBreaks(findSurfaceBreaks(released, current), `${release}/surface.json`);
});

describe('a new flag', () => {
  const latest = readReleasedSurface(LATEST_RELEASE);

  it('reads no variable, except that --dry-run reads ZKD_DRY_RUN', () => {
    expect(findVariableBreaks(latest, current)).toEqual([]);
  });

  it.each([
    ['cluster up', 'flavour', undefined, 0],
    ['cluster up', 'flavour', 'ZKD_FLAVOUR', 1],
    ['cluster status', 'connect', 'ZKD_CONNECT', 1],
    ['cluster down', 'volumes', 'ZKD_ALL_VOLUMES', 1],
    ['cluster down', 'dry-run', 'ZKD_DRY_RUN', 0],
    ['cluster down', 'dry-run', undefined, 1],
    ['cluster start', 'dry-run', 'ZKD_DRY_RUN', 0],
    ['new command', 'dry-run', 'ZKD_DRY_RUN', 0],
    ['new command', 'dry-run', undefined, 1],
    ['new command', 'flavour', 'ZKD_FLAVOUR', 1],
    ['new command', 'port', 'ZKD_PORT', 1],
    ['new command', 'server', 'ZKD_CONNECT', 1],
    ['new command', 'connect', 'ZKD_CONNECT', 0],
    ['new command', 'root', 'ZKD_ROOT', 1],
    ['config new', 'root', 'ZKD_ROOT', 0],
  ])('"%s --%s" with the variable %s counts as %i breaks', (words, name, variable, count) => {
    const flag = variable === undefined ? {} : { variable };
    const command = { arguments: [], exits: [], runsCommand: false, aliases: [], flags: { [name]: flag } };
    expect(findVariableBreaks(latest, { ...latest, commands: { [words]: command } })).toHaveLength(count);
  });
});

it('an ensemble with default settings is the same as in the first release', async () => {
  const world = createWorld();
  const { document } = await runJson('cluster:up', ['--no-wait'], world);
  const addresses = ['127.0.0.1:2181', '127.0.0.1:2182', '127.0.0.1:2183'];
  const members = addresses.map((address, index) => ({
    id: index + 1,
    container: `zkd-zk-${index + 1}`,
    role: 'participant',
    address,
  }));
  expect(document['cluster']).toMatchObject({
    name: 'zk',
    size: 3,
    image: 'zookeeper:3.9',
    network: 'zkd-zk',
    members,
  });
});

it('a zkd.yaml with every key of the first release is still read', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-released-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const file = join(folder, 'zkd.yaml');
  const place =
    'name: filed\nsize: 1\nobservers: 1\nimage: other:1\nclientPort: 12181\nbind: 0.0.0.0\nnetwork: shared\n';
  const limits = 'heap: 128m\nmemory: 400m\ncpus: 0.5\ntickTime: 500ms\nset: { snapCount: 1000 }\n';
  await writeFile(file, `${place}${limits}restart: no\ngrowable: true\nephemeral: true\n`);
  const world = createWorld();
  await world.engine.createNetwork({ name: 'shared' });
  world.engine.addImage('other:1');
  const { document, exitCode } = await runJson('cluster:up', ['--file', file, '--no-wait'], world);
  const cluster = {
    name: 'filed',
    size: 1,
    image: 'other:1',
    network: 'shared',
    members: [{ role: 'participant' }, { role: 'observer' }],
  };
  expect({ document, exitCode }).toMatchObject({ exitCode: 0, document: { cluster } });
  // No subnet can be chosen for an existing network.
  await writeFile(file, 'subnet: 10.9.0.0/24\n');
  expect(await runJson('cluster:up', ['--file', file, '--dry-run'], world)).toMatchObject({ exitCode: 0 });
});
