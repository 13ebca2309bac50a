/** The default settings of an ensemble, and the files of settings that users have written, keep their meaning. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { createWorld } from '../support/worlds/ensemble-world.js';
import { runJson } from '../support/run-command.js';

useFakeHostPorts();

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
