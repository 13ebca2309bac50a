/** The doctor on services whose recent lines do not reach back to their start. They replay client logs. */
// @module-tag compose
import { expect, it } from 'vitest';
import { readClientSample } from '../support/logs/client-samples.js';
import { officialService } from '../support/machines/compose-project.js';
import { docker, IMAGE, useEnsembles } from '../support/scenario.js';
import { run, useProject, waitFor } from '../support/scenarios/compose-commands.js';

const ensembles = useEnsembles();

const logged = (text: string): string => `[2030-01-01 00:00:00,000] ${text} (org.apache.zookeeper.ClientCnxn)`;
const unresolved = (host: string): string =>
  `${logged(`WARN Session 0x0 for server ${host}:2181, Closing socket connection.`)}\njava.net.UnknownHostException: ${host} open-sesame`;
const replay = (start: string, end: string, environment = {}) => ({
  image: IMAGE,
  entrypoint: ['bash', '-c', 'echo "$$0"; seq 2500; echo "$$1"; exit 1', start.replaceAll('$', ''), end],
  environment,
});

it("finds a session and a loss at the start of a log, and hides the container's secrets", async () => {
  const session = logged('INFO Session establishment complete on server elsewhere:2181, session id = 0x1001');
  const project = await useProject(ensembles, {
    zk: officialService(),
    foreign: replay(session, unresolved('elsewhere')),
    mistyped: replay('', unresolved('zkk'), { APP_PASS: 'open-sesame' }),
    solr: replay(readClientSample('solr-core-deleted').replaceAll(/^\S+ +\| /gm, ''), '', { ZK_HOST: 'zk:2181' }),
  });
  await waitFor(project);
  await docker('wait', ...['foreign', 'mistyped', 'solr'].map((service) => `${project.name}-${service}-1`));
  const report = await run(`doctor --all ${project.target}`);
  expect(report).toContain('it dials zkk:2181');
  expect(report).not.toMatch(/the service foreign|open-sesame/);
  expect(report).toContain('lost_shard1_replica_n1');
});
