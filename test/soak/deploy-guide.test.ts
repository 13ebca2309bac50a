/** The commands of docs/services.md from the start of a service to its removal, unchanged, on a machine of its own. */
// @module-tag root
import { expect, it } from 'vitest';
import { httpServerImage } from '../support/http-server.js';
import { commandsOn, useSwarmHosts } from '../support/machines/swarm-hosts.js';
import { useZkdImage } from '../support/machines/zkd-image.js';
import { readManual } from '../support/scenarios/manual-section.js';
import { readSteps } from '../support/scenarios/manual-steps.js';

const hosts = useSwarmHosts(['host1']);
const zkdImage = useZkdImage();
const { succeed, see } = commandsOn(hosts);
const GUIDE = 'docs/services.md';
const REQUEST = `node -e 'fetch("http://127.0.0.1:8080/").then(({ status }) => console.log("status " + status))'`;

it('the service of the guide serves again after a power loss, and the rest of the guide works', async () => {
  const server = await httpServerImage();
  for (const image of [zkdImage, server, 'zkd/haproxy:2.6']) await hosts.load('host1', image);
  // There is no image registry here, so another web server stands in for nginx.
  await succeed(
    `docker tag ${zkdImage} zkd && docker tag zkd/haproxy:2.6 haproxy:2.6 && docker tag ${server} nginx:1.27`,
  );
  await succeed(`docker commit "$(docker create ${server})" nginx:1.28`);
  await succeed('zkd cluster up zk');
  const agent = readManual(GUIDE, 'Run the agent in a container');
  const [lifecycle = ''] = readManual(GUIDE).split('\n## Balance the load\n');
  const commands = readSteps(agent + lifecycle).map(({ command }) => command);
  const firstRollout = commands.findIndex((command) => command.includes('rollout'));
  for (const command of commands.slice(0, firstRollout)) await succeed(command);
  await see(REQUEST, 'status 200');

  await succeed('sync');
  await hosts.cutPower('host1');
  await hosts.start('host1');
  await see(REQUEST, 'status 200');
  await see('zkd containers resolve shop --all | wc -l', '3');
  await see('zkd containers diff --explicit && echo consistent', 'consistent');

  // The stand-in has no program to run, so exec exits with 127 once it has entered a replica.
  const allowMissingProgram = (command: string): string =>
    command.includes('containers exec') ? `${command}; test $? = 127` : command;
  for (const command of commands.slice(firstRollout)) await succeed(allowMissingProgram(command));
  expect(await succeed('docker ps --all --format "{{.Names}}"')).not.toMatch(/shop/);
});
