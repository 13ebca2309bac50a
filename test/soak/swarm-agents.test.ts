/** Tests the agents from the swarm manual: one on each host registers that host's containers. */
import { expect, it } from 'vitest';
import { retryUntil } from '../../src/runtime/async/retry-until.js';
import { useSwarmHosts } from '../support/machines/swarm-hosts.js';
import { MANUAL_HOSTS, readSwarmManual, runManual } from '../support/scenarios/swarm-manual.js';
import { useZkdImage } from '../support/machines/zkd-image.js';

const hosts = useSwarmHosts(MANUAL_HOSTS);
const image = useZkdImage();

it('the agents register the containers of all hosts', async () => {
  const { ensemble, agents, stack } = await readSwarmManual();
  for (const host of ['host1', 'host2', 'host4']) {
    await hosts.load(host, image);
    await hosts.run(host, `docker tag ${image} zkd`);
  }
  await runManual(hosts, ensemble);
  await hosts.run('host1', `cat >agents.yaml <<'EOF'\n${stack}EOF`);
  await runManual(hosts, agents);

  const start = 'docker run --detach --label zkd.service=web --publish 8080:80 --entrypoint sleep zkd 600';
  expect((await hosts.run('host2', start)).exitCode).toBe(0);
  const isRegistered = async (): Promise<true | undefined> =>
    (await hosts.run('host1', 'zkd containers resolve web --cluster zk')).all.includes('host2:8080') || undefined;
  expect(await retryUntil(isRegistered, { timeoutMs: 60_000, intervalMs: 500 })).toBe(true);

  const down = await hosts.run('host1', 'docker stack rm zkd && zkd cluster down zk --volumes --force');
  expect(down.exitCode, down.all).toBe(0);
  expect((await hosts.run('host1', 'docker config ls --quiet; docker secret ls --quiet')).all).toBe('');
});
