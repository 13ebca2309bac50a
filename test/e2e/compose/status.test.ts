// @module-tag compose
import { describe, expect, it } from 'vitest';
import type { ProjectStatusDocument } from '../../../src/cli/render/compose/status.js';
import { createProject, type TestProject } from '../../support/compose-project.js';
import { httpServerImage } from '../../support/http-server.js';
import { HAPROXY } from '../../support/scenarios/balanced-services.js';
import { docker, IMAGE, useEnsembles } from '../../support/scenario.js';

const ensembles = useEnsembles();

async function readStatus(project: TestProject): Promise<ProjectStatusDocument> {
  const { exitCode, stdout, stderr } = await project.zkd(['compose', 'status', '--json']);
  const document = JSON.parse(stdout) as ProjectStatusDocument;
  expect(exitCode, stderr).toBe(document.healthy ? 0 : 10);
  return document;
}

const messagesOf = ({ differences }: ProjectStatusDocument): string[] => differences.map(({ message }) => message);

describe('compose status', () => {
  it('exits with 0 only while the project runs as its file says', { timeout: 240_000 }, async () => {
    const image = await httpServerImage();
    const api = {
      image,
      environment: { GRACE_MS: '0', TOKEN: 'first-value' },
      labels: { 'zkd.service': 'api', 'zkd.port': '80' },
      'x-zkd': { balancer: { image: HAPROXY, checkPath: '/' } },
    };
    const cluster = { size: 1, image: IMAGE, clientPort: 'auto', tickTime: '1s' };
    const extension = { cluster, config: 'keys.yaml' };
    const job = { image, command: 'check' };
    const project = await createProject(ensembles, { 'x-zkd': extension, services: { api, job } });
    await project.write({ api: { color: 'red' } }, 'keys.yaml');
    const before = await readStatus(project);
    expect(before).toMatchObject({ healthy: false, zookeeper: null, services: null });
    expect(messagesOf(before)).toContain('api: the number of containers is 0, not 1');

    expect(await project.zkd(['compose', 'up', '--timeout', '120s'])).toMatchObject({ exitCode: 0 });
    const deployed = await readStatus(project);
    expect(deployed).toMatchObject({ healthy: true, services: [{ name: 'api', ready: 1, balancers: [{ up: 1 }] }] });

    const other = ['--name', `${project.name}-other`, '--label=zkd.service=other', '--label=zkd.port=80'];
    await docker('create', ...other, '--network', `${project.name}_default`, image);
    const table = await project.zkd(['compose', 'status']);
    expect(table).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^api +1\/1 /m) as string });
    expect(table.stdout).not.toContain('other');

    api.environment.TOKEN = 'second-value';
    api['x-zkd'].balancer.checkPath = '/health';
    cluster.tickTime = '2s';
    await project.write({ 'x-zkd': extension, services: { api } });
    await project.write({ api: { color: 'blue' } }, 'keys.yaml');
    const changed = await readStatus(project);
    expect(changed).toMatchObject({ healthy: false, problems: [] });
    expect(messagesOf(changed)).toEqual([
      expect.stringContaining('x-zkd.cluster'),
      'api: its definition has changed',
      'the service "job" has left the file',
      expect.stringMatching(/x-zkd\.config .*color/),
      expect.stringContaining('x-zkd.balancer'),
    ]);
    expect(JSON.stringify(changed)).not.toMatch(/(first|second)-value/);

    await docker('kill', `${project.name}-api-1`, deployed.zookeeper?.cluster.members[0]?.container ?? '');
    const killed = await readStatus(project);
    expect(killed).toMatchObject({ zookeeper: { healthy: false }, services: null });
    expect(killed.zookeeper?.suggestions.join()).toContain('zkd compose up');
    expect(messagesOf(killed)).toContain(`api: ${project.name}-api-1 has exited with 137`);
  });
});
