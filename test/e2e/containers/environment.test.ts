/** Stops, starts and removes the services of an ensemble, beside another ensemble that has the same service. */
// @module-tag gcc
import { beforeAll, describe, expect, it } from 'vitest';
import type { Registration } from '../../../src/services/registry/index.js';
import { removeContainers } from '../../support/app-containers.js';
import { freePort } from '../../support/free-port.js';
import { httpServerImage } from '../../support/http-server.js';
import { docker, expectNothingLeft, IMAGE, run, succeed, up, useEnsembles } from '../../support/scenario.js';
import { HAPROXY } from '../../support/scenarios/balanced-services.js';
import { removeVolumes } from '../../support/volumes.js';

const ensembles = useEnsembles();
const AGENT = 'containers agent --explicit --detach';

type Environment = Awaited<ReturnType<typeof createEnvironment>>;

async function createImageWithVolume(): Promise<string> {
  const image = ensembles.name();
  const id = await docker('create', await httpServerImage());
  await docker('commit', '--change', 'VOLUME /scratch', id, image);
  ensembles.defer(() => docker('rmi', image));
  await docker('rm', id);
  return image;
}

/** Starts an ensemble with an agent, two replicas of the service `web` and a balancer. */
async function createEnvironment(image: string) {
  const name = ensembles.name();
  const options = { env: { ZKD_CLUSTER: name } };
  const zkd = <Document>(line: string) => succeed<Document>(line.split(' '), options);
  const port = await freePort();
  ensembles.defer(() => removeContainers(`${name}-`).then(() => removeVolumes(`${name}-data`)));
  await up(name, '--image', IMAGE, '--heap', '64m', '--size', '1');
  const agent = await zkd<{ pid: number }>(AGENT);
  ensembles.defer(() => zkd('containers agent --stop'));
  const settings = `--env NAME=${name} --env GRACE_MS=0 --volume ${name}-data:/data`;
  await zkd(`containers run --service web --name ${name}-web --replicas 2 --wait ${settings} ${image}`);
  await zkd(`lb up web --name ${name}-lb --publish ${port} --image ${HAPROXY}`);
  return { name, options, zkd, port, agent };
}

async function listContainers({ name }: Environment, state?: string): Promise<string[]> {
  const filters = ['--filter', `name=^${name}-`, ...(state ? ['--filter', `status=${state}`] : [])];
  const names = await docker('ps', '--all', '--format', '{{.Names}}', ...filters);
  return names.replaceAll(`${name}-`, '').split('\n').filter(Boolean).sort();
}

async function expectResponses({ name, port }: Environment): Promise<void> {
  for (let request = 0; request < 4; request += 1) {
    const response = await fetch(`http://127.0.0.1:${port}`, { headers: { connection: 'close' } });
    expect((await response.text()).trim()).toBe(name);
  }
}

/** Describes the runs of the containers, and the records with the sessions that own them. */
async function takeSnapshot({ name, zkd }: Environment): Promise<unknown> {
  const names = [`${name}-web-1`, `${name}-web-2`, `${name}-lb`, `zkd-${name}-1`];
  const runs = await docker('inspect', '--format', '{{.Id}} {{.State.StartedAt}} {{.State.Status}}', ...names);
  const { containers } = await zkd<{ containers: Registration[] }>('containers ls web');
  return { runs, records: containers.map(({ id, session }) => ({ id, session })) };
}

describe('an environment beside another one', () => {
  let image: string;
  let own: Environment;
  let bystander: Environment;
  let snapshot: unknown;
  beforeAll(async () => {
    image = await createImageWithVolume();
    [own, bystander] = await Promise.all([createEnvironment(image), createEnvironment(image)]);
    snapshot = await takeSnapshot(bystander);
  });

  async function expectBystanderUnchanged(): Promise<void> {
    expect(await takeSnapshot(bystander)).toEqual(snapshot);
    expect(await bystander.zkd(AGENT)).toMatchObject({ pid: bystander.agent.pid });
    await expectResponses(bystander);
  }

  it('keeps serving while one container stops, and wakes only what was running', async () => {
    const { name, zkd } = own;
    const stop = { isDone: false };
    const stopping = zkd(`containers stop ${name}-web-2`).finally(() => (stop.isDone = true));
    while (!stop.isDone) await expectResponses(own);
    await stopping;

    await zkd(`cluster stop ${name} --services`);
    expect(await listContainers(own, 'running')).toEqual([]);
    expect(await zkd(`cluster start ${name} --services`)).toMatchObject({
      services: { started: [`${name}-web-1`, `${name}-lb`], leftStopped: [`${name}-web-2`] },
    });
    await expectResponses(own);
    await expectBystanderUnchanged();
  });

  it('starts the same containers again after cluster down and up', async () => {
    const { name, zkd } = own;
    const inspect = () => docker('inspect', '--format', '{{.Id}}', `${name}-web-1`, `${name}-web-2`, `${name}-lb`);
    const ids = await inspect();
    for (const line of ['stop --services', 'down', 'up']) await zkd(`cluster ${line}`);
    await zkd(AGENT);
    await zkd(`containers start ${name}-web-2`);
    await zkd(`cluster start ${name} --services`);
    expect(await listContainers(own, 'running')).toEqual(['lb', 'web-1', 'web-2']);
    expect(await inspect()).toBe(ids);
    await expectResponses(own);
    await expectBystanderUnchanged();
  });

  it('is removed with its anonymous volumes, but not while another container uses its network', async () => {
    const { name, zkd, options } = own;
    const format = '{{range .Mounts}}{{if eq .Destination "/scratch"}}{{.Name}}{{end}}{{end}}';
    const anonymous = await docker('inspect', '--format', format, `${name}-web-1`);
    await docker('run', '--detach', '--name', `${name}-manual`, '--network', `zkd-${name}`, image);
    const before = await listContainers(own, 'running');
    expect(await run(['cluster', 'down', '--services', '--volumes'], options)).toMatchObject({
      exitCode: 12,
      document: { error: { details: { containers: [`${name}-manual`] } } },
    });
    expect(await listContainers(own, 'running')).toEqual(before);

    await docker('rm', '--force', `${name}-manual`);
    await zkd('cluster down --services --volumes');
    expect(await listContainers(own)).toEqual([]);
    await expectNothingLeft(name);
    const volumes = (await docker('volume', 'ls', '--quiet')).split('\n');
    expect(volumes).toContain(`${name}-data`);
    expect(volumes).not.toContain(anonymous);
    await expectBystanderUnchanged();
  });
});
