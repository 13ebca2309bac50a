/** A container without a network of its own publishes no ports. The private engine keeps them off this machine. */
// @module-tag root
import { expect, it, onTestFinished } from 'vitest';
import { usePrivateEngine } from '../support/machines/private-engine.js';
import { docker, IMAGE, succeed } from '../support/scenario.js';
import { readDoctorFindings } from '../support/scenarios/plain-servers.js';

usePrivateEngine();

async function checkOpenAccess(network: string, host: string): Promise<string | undefined> {
  const member = `ZOO_SERVERS=server.1=localhost:2888:3888;${host}:2181`;
  const variables = ['--env', member, '--env', 'ZOO_ADMINSERVER_ENABLED=false'];
  await docker('run', '--detach', '--name', 'server', '--network', network, ...variables, IMAGE);
  onTestFinished(async () => {
    await docker('rm', '--force', '--volumes', 'server');
  });
  await succeed(['cluster', 'wait', '--docker', 'server', '--timeout', '100s']);
  return (await readDoctorFindings(['--docker', 'server']))['open-access'];
}

it.each([
  ['0.0.0.0', /^warn: every machine that reaches its port can write.*Close the port with a firewall/],
  ['127.0.0.1', /^pass/],
])("judges a server on the host's network by its address %s", async (host, expected) => {
  expect(await checkOpenAccess('host', host)).toMatch(expected);
});

it('does not call a port closed that another container may publish', async () => {
  await docker('run', '--detach', '--name', 'holder', '--publish', '2181', '--entrypoint', 'sleep', IMAGE, 'infinity');
  expect(await checkOpenAccess('container:holder', '0.0.0.0')).toMatch(/^unknown: any client can write/);
});
