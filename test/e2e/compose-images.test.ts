/** `--docker` on containers whose layout zkd does not know. test/soak/image-layouts.test.ts has more of them. */
// @module-tag compose
import { expect, it } from 'vitest';
import { officialService } from '../support/machines/compose-project.js';
import { defineModel, JAVA, MODELS, script } from '../support/machines/image-models.js';
import { docker, IMAGE, useEnsembles } from '../support/scenario.js';
import { read, run, useProject, waitFor } from '../support/scenarios/compose-commands.js';
import { followZkd } from '../support/zkd.js';

const ensembles = useEnsembles();

it("finds the port of another user's process, and sends nothing to any other process", async () => {
  const environment = { ZK_HOST: 'store:9181', ZOOCFGDIR: '' };
  const project = await useProject(ensembles, {
    store: await defineModel(ensembles, MODELS.keeper),
    client: { image: IMAGE, entrypoint: 'nc -lk -p 2181', network_mode: 'service:store', environment },
  });
  await waitFor(project);
  const { cluster } = await read(`cluster status ${project.target}`);
  expect(cluster.members.map(({ address }) => address)).toEqual([`${project.name}-store-1:9181`]);
  expect(await run(`znode history / ${project.target}`, 2)).toContain('runs ClickHouse Keeper');
  await run(`znode ls / ${project.target}/client`, 3);
  expect(await docker('logs', `${project.name}-client-1`)).toBe('');
  expect(await docker('top', `${project.name}-client-1`)).toContain('nc -lk');

  for (const programs of [['dd', 'cat'], ['bash']]) {
    await docker('exec', `${project.name}-store-1`, 'rm', ...programs.map((program) => `/usr/bin/${program}`));
    const output = await run(`doctor ${project.target}`, 6);
    expect(output).toContain('zkd cannot run its relay');
    expect(output).not.toContain('Down');
  }
});

it('lists the servers of one container, and reads the files of the chosen one', async () => {
  const files = { '/start.sh': script(`${JAVA} 2001 /tmp/one &`, `${JAVA} 2002 /tmp/two`) };
  const { name, target } = await useProject(ensembles, {
    both: await defineModel(ensembles, { command: ['/start.sh'], files }),
  });
  for (const port of [2001, 2002]) await run(`cluster wait ${target}:${port} --timeout 150s`);
  const choices = (await run(`znode create /app ${target}`, 2)).match(/--docker \S+/g) ?? [];
  expect(choices).toEqual([`--docker ${name}/both:2001`, `--docker ${name}/both:2002`]);
  await run(`znode create /app ${choices[1]}`);
  await run(`znode get /app ${choices[0]}`, 3);
  expect(await run(`znode history /app ${choices[1]}`)).toContain('created');
});

it('reads a stopped server with relative paths and a linked configuration, but no huge one', async () => {
  const install =
    'mv /pulsar/conf/zookeeper.conf /etc && ln -s /etc/zookeeper.conf /pulsar/conf && truncate -s 3M /huge';
  const project = await useProject(ensembles, { store: await defineModel(ensembles, { ...MODELS.pulsar, install }) });
  const history = `znode history /app ${project.target}`;
  await waitFor(project);
  await run(`znode create /app ${project.target}`);
  expect(await run(`${history} --server-config /huge`, 2)).toContain('too large');
  await project.compose('stop', '--timeout', '0');
  expect(await run(history, 9)).toContain('created');
  const rejection = await run(`${history} --server-config /huge`, 6);
  expect(rejection).toContain('size limit');
  expect(rejection).not.toContain('--server-config PATH');
});

it('names the cause of a crash loop while it waits', async () => {
  const { target } = await useProject(ensembles, {
    zk: { ...officialService({ ZOO_TICK_TIME: 'abc' }), restart: 'always' },
  });
  const wait = followZkd(`cluster wait ${target} --timeout 150s`.split(' '));
  await wait.waitForOutput('and is restarting: its configuration is not valid');
});
