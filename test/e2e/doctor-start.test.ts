/** The doctor checks whether a stopped container can start before it advises that. */
// @module-tag compose
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { freePort } from '../support/free-port.js';
import { defineServers, officialService } from '../support/machines/compose-project.js';
import { itInSoak } from '../support/run/long-forms.js';
import { docker, IMAGE, useEnsembles } from '../support/scenario.js';
import { run, useProject, waitFor } from '../support/scenarios/compose-commands.js';

const ensembles = useEnsembles();

async function listSteps({ target }: { target: string }): Promise<string[]> {
  const report = JSON.parse(await run(`doctor --json ${target}`, 10)) as { conclusion: { nextSteps: string[] } };
  return report.conclusion.nextSteps;
}

it('names a port and a folder that were taken while the server was stopped', async () => {
  const port = await freePort();
  const ports = [`127.0.0.1:${port}:2181`];
  const project = await useProject(ensembles, { zk: { ...officialService(), user: 'zookeeper', ports } });
  const server = `${project.name}-zk-1`;
  await waitFor(project);
  await run(`znode create /kept ${project.target}`);
  await project.compose('stop');
  expect(await listSteps(project)).toEqual([`docker start ${server}`]);

  const other = await useProject(ensembles, { app: { image: IMAGE, entrypoint: 'sleep infinity', ports } });
  await docker('run', '--rm', '--volumes-from', server, '--entrypoint', 'chown', IMAGE, '-R', '0:0', '/datalog');
  const [stop, ...commands] = await listSteps(project);
  expect(stop).toContain(`Stop ${other.name}-app-1`);
  await other.compose('kill');
  for (const step of commands) await execa('sh', ['-c', step.slice(step.indexOf('docker '))]);
  await waitFor(project);
  await run(`znode get /kept ${project.target}`);
});

async function startWithOneWrite() {
  const project = await useProject(ensembles, await defineServers(ensembles, 'official', 3));
  const [first = '', second = '', third = ''] = [1, 2, 3].map((id) => `${project.name}-zk${id}-1`);
  await waitFor(project);
  await run(`znode create /early ${project.target}`);
  return { ...project, others: [first, second], survivor: third };
}

const onVolumes = (container: string, script: string) =>
  docker('run', '--rm', '--volumes-from', container, '--entrypoint', 'sh', IMAGE, '-ec', script);

itInSoak('keeps the last writes if two disks go back, and the complete copy starts late', async () => {
  const project = await startWithOneWrite();
  const { others, survivor, target } = project;
  for (const name of others) await onVolumes(name, 'cp -a /datalog/version-2 /datalog/old');
  await run(`znode create /late ${target}`);
  await waitFor(project);
  await project.compose('kill');
  for (const name of others) await onVolumes(name, 'cd /datalog; rm -r version-2; mv old version-2');
  const [leading, ...rest] = (await listSteps(project)).at(-1)?.split(' ').slice(2) ?? [];
  expect(leading).toBe(survivor);
  await docker('start', ...rest);
  await run(`znode create /too-early --timeout 10s ${target}`, 6);
  await docker('start', survivor);
  await run(`znode get /late --timeout 60s ${target}`);
});

itInSoak('leads to a runbook that knows the ids of wiped services', async () => {
  const project = await startWithOneWrite();
  await project.compose('stop');
  for (const name of project.others) await onVolumes(name, 'rm -r /data/* /datalog/*');
  await run(`cluster backup --allow-unconfirmed --no-verify --member 3 ${project.target}`);
  await run(String((await listSteps(project)).at(-1)).replace(/^.*?(?=cluster rescue)/, ''));
  await execa('bash', ['recover.sh'], { input: 'yes\nyes\n' });
  await run(`znode get /early ${project.target}`);
});
