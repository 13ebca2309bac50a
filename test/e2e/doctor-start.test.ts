/** The doctor checks whether a stopped container can start before it advises that. */
// @module-tag compose
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { freePort } from '../support/free-port.js';
import { officialService } from '../support/machines/compose-project.js';
import { docker, IMAGE, useEnsembles } from '../support/scenario.js';
import { run, useProject, waitFor } from '../support/scenarios/compose-commands.js';

const ensembles = useEnsembles();

it('names a port and a folder that were taken while the server was stopped', async () => {
  const port = await freePort();
  const ports = [`127.0.0.1:${port}:2181`];
  const project = await useProject(ensembles, { zk: { ...officialService(), user: 'zookeeper', ports } });
  const server = `${project.name}-zk-1`;
  const diagnose = async () =>
    (JSON.parse(await run(`doctor --json ${project.target}`, 10)) as { conclusion: { nextSteps: string[] } })
      .conclusion;
  await waitFor(project);
  await run(`znode create /kept ${project.target}`);
  await project.compose('stop');
  expect((await diagnose()).nextSteps).toEqual([`docker start ${server}`]);

  const other = await useProject(ensembles, { app: { image: IMAGE, entrypoint: 'sleep infinity', ports } });
  await docker('run', '--rm', '--volumes-from', server, '--entrypoint', 'chown', IMAGE, '-R', '0:0', '/datalog');
  const [stop, ...commands] = (await diagnose()).nextSteps;
  expect(stop).toContain(`Stop ${other.name}-app-1`);
  await other.compose('kill');
  for (const step of commands) await execa('sh', ['-c', step.slice(step.indexOf('docker '))]);
  await waitFor(project);
  await run(`znode get /kept ${project.target}`);
});
