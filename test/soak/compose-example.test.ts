/** The project in docs/examples/shop, unchanged, on a machine of its own. */
// @module-tag root
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { COMPOSE } from '../support/machines/machine.js';
import { commandsOn, useSwarmHosts } from '../support/machines/swarm-hosts.js';
import { useZkdImage } from '../support/machines/zkd-image.js';

const hosts = useSwarmHosts(['host1']);
const image = useZkdImage();
const { succeed, see } = commandsOn(hosts);
const PROJECT = fileURLToPath(new URL('../../docs/examples/shop', import.meta.url));
const REQUEST = `node -e 'fetch("http://127.0.0.1:8080/").then((answer) => answer.text()).then(console.log)'`;
const LOAD = `node -e 'setInterval(() => fetch("http://127.0.0.1:8080/", { method: "POST" }).then(({ status }) => console.log(status), () => console.log("failed")), 25)'`;

it('the example project serves, is updated without a failed request, and recovers from a power loss', async () => {
  for (const one of [image, 'zkd/haproxy:2.6']) await hosts.load('host1', one);
  // There is no image registry here, and the image of zkd has Node.
  await succeed(`printf 'FROM ${image}\\nENTRYPOINT []' | docker build --tag node:26-slim -`);
  await succeed('docker tag zkd/haproxy:2.6 haproxy:2.6');
  await succeed(`mkdir -p .docker/cli-plugins && ln -s ${COMPOSE} .docker/cli-plugins/ && cp -r ${PROJECT} .`);
  await succeed('cd shop && zkd compose up');
  expect(await succeed(REQUEST)).toContain('Hello from version 1');
  await succeed('cd shop && zkd compose status');

  await succeed(`${LOAD} >codes 2>&1 & trap "kill $!" EXIT; cd shop && VERSION=2 zkd compose up`);
  expect(await succeed('sort -u codes')).toBe('200');
  expect(await succeed(`${REQUEST}; ${REQUEST}`)).toMatch(/version 2\s+Hello from version 2/);

  await succeed('sync');
  await hosts.cutPower('host1');
  await hosts.start('host1');
  expect(await succeed('cd shop && VERSION=2 zkd compose up')).not.toContain('reconfigured');
  await succeed('cd shop && VERSION=2 zkd compose status');
  expect(await succeed(REQUEST)).toContain('Hello from version 2');

  await succeed('cd shop && sed -i s/Hello/Welcome/ config.yaml && VERSION=2 zkd compose up');
  await see(REQUEST, 'Welcome from version 2');
  await succeed('cd shop && zkd compose down --volumes');
  expect(await succeed('docker ps --all --quiet && docker volume ls --quiet')).toBe('');
});
