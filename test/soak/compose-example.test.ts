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

it('the example project serves, deploys without a failed request, and recovers from a restart of its engine', async () => {
  for (const one of [image, 'zkd/haproxy:2.6']) await hosts.load('host1', one);
  // There is no image registry here, and the image of zkd has Node.
  await succeed(`docker tag ${image} zkd && docker tag ${image} node:26 && docker tag zkd/haproxy:2.6 haproxy:2.6`);
  await succeed(`mkdir -p .docker/cli-plugins && ln -s ${COMPOSE} .docker/cli-plugins/ && cp -r ${PROJECT} .`);
  await succeed('zkd cluster up zk && cd shop && docker compose up --detach');
  await see(REQUEST, 'Hello from version 1');
  expect(await succeed('zkd lb up web --name astray && zkd lb rm astray --force')).toContain('--network shop_front');

  await succeed(`${LOAD} >codes 2>&1 & trap "kill $!" EXIT; cd shop && VERSION=2 ./deploy.sh`);
  expect(await succeed('sort -u codes')).toBe('200');
  expect(await succeed(`${REQUEST}; ${REQUEST}`)).toMatch(/version 2\s+Hello from version 2/);

  await succeed('sync');
  await hosts.cutPower('host1');
  await hosts.start('host1');
  await see(REQUEST, 'Hello from version 2');
  await succeed('zkd cluster wait zk --for ready && zkd config set shop/greeting Welcome');
  await see(REQUEST, 'Welcome from version 2');
  await see('cd shop && docker compose top job | grep -c "[0-9]  *sleep 10"', '1');

  // With --restart, the watcher restarts each new container while the script waits for it.
  await succeed('cd shop && sed -i "s/--watch/--watch --restart/" compose.yaml && docker compose up --detach delivery');
  await see('cd shop && docker compose logs delivery | grep -c delivered', '2');
  await succeed('cd shop && VERSION=3 ./deploy.sh');
  await see(REQUEST, 'Welcome from version 3');
  await succeed('zkd lb rm web --force && cd shop && docker compose down');
});
