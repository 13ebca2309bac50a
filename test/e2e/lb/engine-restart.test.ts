/** Restarts a real engine under an agent, while a client sends requests through a balancer. */
// @module-tag gcc
// @module-tag root
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { httpServerImage } from '../../support/http-server.js';
import { usePrivateEngine } from '../../support/machines/private-engine.js';
import { docker, IMAGE, succeed, up, useEnsembles } from '../../support/scenario.js';
import { HAPROXY } from '../../support/scenarios/balanced-services.js';
import { startZkd } from '../../support/zkd.js';

const sharedEngine = { DOCKER_HOST: process.env['DOCKER_HOST'] };
const engine = usePrivateEngine();
const ensembles = useEnsembles();

/** Prints the name of the server that has responded to each request. */
const CLIENT = `setInterval(() => {
  fetch('http://127.0.0.1:8080', { signal: AbortSignal.timeout(5000) })
    .then((response) => (response.ok ? response.text() : 'failed'))
    .then((text) => console.log(text.trim()), () => console.log('failed'));
}, 50)`;

it('a service gets requests again after a restart of the engine, without waiting for a resync', async () => {
  await execa('docker', ['image', 'save', HAPROXY], { env: sharedEngine, buffer: false }).pipe('docker', [
    'image',
    'load',
  ]);
  const image = await httpServerImage();
  const cluster = ensembles.name();
  await up(cluster, '--image', IMAGE, '--heap', '64m', '--size', '1');
  const options = { env: { ZKD_CLUSTER: cluster } };
  const agent = startZkd(['containers', 'agent', '--explicit', '--resync', '1h'], options);
  onTestFinished(async () => {
    agent.kill('SIGKILL');
    await docker('rm', '--force', 'one', 'two', 'three', 'zkd-lb-web');
  });
  const run = ['containers', 'run', '--service', 'web', '--port', '80', '--restart', 'unless-stopped', '--wait', image];
  const serve = (name: string) => succeed([...run, '--name', name, '--env', `NAME=${name}`], options);
  await Promise.all([serve('one'), serve('two')]);
  await succeed(['lb', 'up', 'web', '--publish', '8080', '--image', HAPROXY], options);

  const responses: string[] = [];
  // The client ends with the engine's namespaces.
  const client = engine.inside([process.execPath, '--eval', CLIENT], { reject: false });
  createInterface({ input: client.stdout as Readable }).on('line', (line) => responses.push(line));
  const expectServers = (...names: string[]) =>
    expect.poll(() => new Set(responses.slice(-20)), { timeout: 60_000 }).toEqual(new Set(names));
  await expectServers('one', 'two');

  await engine.stop();
  await expectServers('failed');
  await engine.start();
  await succeed(['cluster', 'wait', cluster]);
  // Old records can outlive the restart. A new one shows that the agent has caught up.
  await serve('three');
  await expectServers('one', 'two', 'three');
  expect(await succeed(['containers', 'diff', '--explicit'], options)).toEqual({ drift: [] });
});
