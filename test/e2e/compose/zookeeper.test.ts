/** Tests which ZooKeeper a compose project gets, and what `compose down` removes. */
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { createProject, type TestProject } from '../../support/compose-project.js';
import { itInSoak } from '../../support/run/long-forms.js';
import { docker, failureOf, IMAGE, useEnsembles, type FailureDocument } from '../../support/scenario.js';

const ensembles = useEnsembles();

const CLUSTER = { size: 1, image: IMAGE, clientPort: 'auto' };
const IDLE = { image: IMAGE, entrypoint: ['sleep', 'infinity'], init: true };
const worker = (service: string) => ({ ...IDLE, labels: { 'zkd.service': service, 'zkd.port': 'none' } });
const SERVER = { image: IMAGE, init: true, environment: { ZOO_ADMINSERVER_ENABLED: 'false' } };
const LISTENER = {
  ...IDLE,
  image: 'zkd/haproxy:2.6',
  entrypoint: [
    'perl',
    '-MIO::Socket',
    '-e',
    '$s = IO::Socket::INET->new(LocalPort => 8080, Listen => 99); 1 while $s->accept'.replaceAll('$', '$$$$'),
  ],
  stop_signal: 'SIGTERM',
  labels: { 'zkd.service': 'shared', 'zkd.port': '8080' },
  'x-zkd': { balancer: { mode: 'tcp', image: 'zkd/haproxy:2.6' } },
};

/** Runs a command line that has to succeed. */
async function run(project: TestProject, line: string): Promise<{ stdout: string; stderr: string }> {
  const result = await project.zkd(line.split(' '));
  expect(result.exitCode, `${line}\n${result.stderr}`).toBe(0);
  return result;
}

const fail = async (project: TestProject, line: string, env = {}): Promise<FailureDocument> =>
  failureOf(await project.zkd([...line.split(' '), '--json'], { env }));

async function listServices(project: TestProject): Promise<string[]> {
  const { stdout } = await run(project, 'containers ls --docker . --json');
  return (JSON.parse(stdout) as { containers: { service: string }[] }).containers.map(({ service }) => service).sort();
}

/** Returns the names of the containers, networks and volumes that are named after the project. */
async function listResources({ name }: TestProject): Promise<string[]> {
  const { engine } = ensembles;
  const all = await Promise.all([engine.listContainers({}), engine.listNetworks({}), engine.listVolumes({})]);
  const names = all.flat().map((resource) => resource.name);
  return names.filter((each) => each.includes(name)).sort();
}

/** Runs the command at the end of the suggestion that contains `part`. */
async function follow(project: TestProject, { suggestions }: FailureDocument, part: string): Promise<void> {
  const suggestion = suggestions.find((text) => text.includes(part)) ?? '';
  const [program, ...args] = suggestion.slice(suggestion.indexOf(part)).split(' ');
  await (program === 'docker' ? docker(...args) : run(project, args.join(' ')));
}

async function followAll(project: TestProject, { suggestions }: FailureDocument): Promise<void> {
  for (const suggestion of suggestions) {
    const [program, ...args] = suggestion.slice(suggestion.lastIndexOf(': ') + 2).split(' ');
    await (program === 'docker' ? project.compose(...args.slice(1)) : run(project, args.join(' ')));
  }
}

const idOf = (container: string): Promise<string> => docker('inspect', '--format', '{{.Id}}', container);

describe('a project with x-zkd.cluster', () => {
  it('gets an ensemble and an agent of its own, and keeps its data until "down --volumes"', async () => {
    const project = await createProject(ensembles, {
      'x-zkd': { cluster: CLUSTER },
      services: {
        api: { ...worker('api'), networks: ['back'], volumes: ['files:/files'] },
        tool: { ...IDLE, profiles: ['tools'] },
      },
      networks: { back: {}, default: { labels: { team: 'shop' } } },
      volumes: { files: {} },
    });
    const { name } = project;
    expect(await fail(project, 'compose up --cluster other')).toMatchObject({ exitCode: 2 });
    expect(await fail(project, 'compose down', { ZKD_CLUSTER: 'other' })).toMatchObject({ exitCode: 2 });
    expect(await listResources(project)).toEqual([]);

    await Promise.all([run(project, 'compose up'), run(project, 'compose up')]);
    const labels = await docker('inspect', '--format', '{{json .Config.Labels}}', `zkd-${name}-1`);
    expect(JSON.parse(labels)).toMatchObject({ 'zkd.project': name, 'zkd.schema': '9' });
    expect(labels).not.toContain('com.docker.compose');
    const network = await idOf(`${name}_default`);
    await project.compose('--profile', 'tools', 'up', '--detach');
    expect(await idOf(`${name}_default`)).toBe(network);
    await project.compose('exec', 'tool', 'bash', '-c', ': </dev/tcp/zookeeper/2181');
    await run(project, 'znode create /kept yes --docker .');

    const bystander = ['--name', `${name}-bystander`, '--network', `${name}_default`, '--entrypoint', 'sleep'];
    await docker('run', '-d', ...bystander, '-l', 'zkd.service=other', '-l', 'zkd.port=none', IMAGE, 'infinity');
    const neighbour = await createProject(ensembles, { services: { api: worker('api') } });
    await neighbour.compose('up', '--detach');
    await run(project, 'containers agent --stop --docker .');
    const { stderr: withoutAgent } = await run(project, 'containers ls api --docker .');
    expect(withoutAgent).toContain(`zkd cluster start ${name}`);
    expect(withoutAgent).not.toContain(neighbour.name);
    await run(project, `cluster start ${name}`);
    expect(await listServices(project)).toEqual(['api']);
    await docker('rm', '--force', '--volumes', `${name}-bystander`);

    await docker('kill', `zkd-${name}-1`);
    await run(project, 'compose down');
    const memberVolumes = ['conf', 'data', 'datalog'].map((kind) => `zkd-${name}-1-${kind}`);
    expect(await listResources(project)).toEqual([`${name}_files`, ...memberVolumes].sort());
    await run(project, 'compose up');
    expect((await run(project, 'znode get /kept --docker .')).stdout).toBe('yes');

    const before = await listResources(project);
    expect((await run(project, 'compose down --volumes --dry-run')).stdout).toContain(`remove volume ${name}_files`);
    expect(await listResources(project)).toEqual(before);
    // This is the state after a `down` that was killed halfway.
    await project.compose('down', '--volumes');
    await run(project, 'compose down --volumes');
    expect(await listResources(project)).toEqual([]);
    expect(JSON.parse((await run(project, 'compose down --json')).stdout)).toMatchObject({ changed: false });
  });

  it('leaves an ensemble of that name alone if it has not created it', async () => {
    const { cluster } = await ensembles.share(1);
    const project = await createProject(ensembles, { 'x-zkd': { cluster: CLUSTER }, services: { api: IDLE } });
    const member = await idOf(`zkd-${cluster.name}-1`);
    for (const command of ['up', 'down --volumes'])
      expect(await fail(project, `compose ${command} -p ${cluster.name}`)).toMatchObject({ exitCode: 4 });
    expect(await idOf(`zkd-${cluster.name}-1`)).toBe(member);
  });
});

describe('a project with its own ZooKeeper', () => {
  it('keeps that server running after a change, and prints the steps that recreate it with its data', async () => {
    const project = await createProject(ensembles, { services: { api: worker('api'), zookeeper: SERVER } });
    const server = `${project.name}-zookeeper-1`;
    expect(await fail(project, 'compose up', { ZKD_CLUSTER: 'other' })).toMatchObject({ exitCode: 2 });
    await project.compose('up', '--detach');
    await run(project, `cluster wait --docker ${project.name}/`);
    const withoutAgent = await project.zkd(['compose', 'status']);
    expect(withoutAgent.exitCode).toBe(10);
    expect(withoutAgent.stdout).toContain('No agent is running for api. Run: zkd compose up\n');
    expect(withoutAgent.stdout).not.toContain('matches its file');
    await run(project, 'compose up');
    expect(await listServices(project)).toEqual(['api']);
    await run(project, 'znode create /kept yes --docker .');

    const id = await idOf(server);
    await project.write({ services: { api: worker('api'), zookeeper: { ...SERVER, labels: { changed: 'yes' } } } });
    const { stderr } = await run(project, 'compose up');
    expect(stderr).toContain('docker compose up --detach --no-deps zookeeper');
    expect(stderr).not.toContain('Started an agent');
    expect(await idOf(server)).toBe(id);
    expect((await run(project, 'compose down --dry-run')).stderr).toContain('/data and /datalog on anonymous volumes');

    const mounted = { ...SERVER, volumes: ['data:/data', 'logs:/datalog'] };
    await project.write({ services: { api: worker('api'), zookeeper: mounted }, volumes: { data: {}, logs: {} } });
    const pending = await run(project, 'compose up');
    expect(pending.stdout + pending.stderr).toContain('you still have to recreate zookeeper');
    const steps = Array.from(pending.stderr.matchAll(/: ((?:mkdir|docker compose) .*)/g), ([, step]) => step);
    await execa('sh', ['-ec', steps.join(' && ')], { cwd: project.folder, env: project.env });
    expect(await idOf(server)).not.toBe(id);
    await run(project, `cluster wait --docker ${project.name}/`);
    expect((await run(project, 'znode get /kept --docker .')).stdout).toBe('yes');
  });

  it('moves to an ensemble only with its data', async () => {
    const zookeeper = { ...SERVER, volumes: ['data:/data', 'logs:/datalog'] };
    const volumes = { data: {}, logs: {} };
    const project = await createProject(ensembles, { services: { api: worker('api'), zookeeper }, volumes });
    const server = `${project.name}-zookeeper-1`;
    await run(project, 'compose up');
    await run(project, 'znode create /kept yes --docker .');

    const aliased = { ...SERVER, networks: { default: { aliases: ['zookeeper'] } } };
    for (const services of [{ zookeeper: SERVER }, { old: aliased }]) {
      await project.write({ 'x-zkd': { cluster: CLUSTER }, services });
      expect(await fail(project, 'compose up --yes')).toMatchObject({ exitCode: 2 });
    }

    await project.write({ 'x-zkd': { cluster: CLUSTER }, services: { api: worker('api') } });
    const whileRunning = await fail(project, 'compose up');
    expect(whileRunning).toMatchObject({ exitCode: 12, details: { containers: [server] } });
    await follow(project, whileRunning, 'docker stop');
    expect(await fail(project, 'compose up')).toMatchObject({ exitCode: 12 });
    expect(await project.compose('ps', '--quiet')).toBe('');
    await follow(project, whileRunning, 'zkd cluster restore');
    await follow(project, whileRunning, 'zkd compose up');
    expect((await run(project, 'znode get /kept --docker .')).stdout).toBe('yes');
    expect(await listServices(project)).toEqual(['api']);

    const down = await project.zkd(['compose', 'down', '--volumes'], { env: { COMPOSE_REMOVE_ORPHANS: 'true' } });
    expect(down.exitCode, down.stderr).toBe(0);
    expect(await listResources(project)).toEqual([server, `${project.name}_data`, `${project.name}_logs`].sort());
  });

  it('finds its data in a named volume after "down", and asks before it starts without it', async () => {
    const zookeeper = { ...SERVER, volumes: ['data:/data', 'logs:/datalog'] };
    const volumes = { data: {}, logs: {} };
    const project = await createProject(ensembles, { services: { api: worker('api'), zookeeper }, volumes });
    const { name } = project;
    await run(project, 'compose up');
    expect((await run(project, 'compose down')).stderr).not.toContain('anonymous');
    expect(await listResources(project)).toEqual([`${name}_data`, `${name}_logs`]);
    expect(JSON.parse((await run(project, `containers agent --stop --docker ${name}/ --json`)).stdout)).toMatchObject({
      changed: false,
    });

    await project.write({ 'x-zkd': { cluster: CLUSTER }, services: { api: worker('api') } });
    const details = { volumes: [`${name}_data`, `${name}_logs`] };
    expect(await fail(project, 'compose up')).toMatchObject({ exitCode: 12, details });
    await run(project, 'config set api/size 1 --docker .');
    expect(await fail(project, 'compose up')).toMatchObject({ exitCode: 12, details });
    await run(project, 'compose up --yes');
    await run(project, 'compose up');
  });

  itInSoak('can go back to its service after a refusal, and uses it in an inactive profile', async () => {
    const file = { services: { api: worker('api'), zookeeper: SERVER } };
    const project = await createProject(ensembles, file);
    await run(project, 'compose up');
    await run(project, 'znode create /kept yes --docker .');
    await project.compose('stop');
    await project.write({ 'x-zkd': { cluster: CLUSTER }, services: { api: worker('api') } });
    expect(await fail(project, 'compose up')).toMatchObject({ exitCode: 12 });

    await project.write(file);
    await followAll(project, await fail(project, 'compose up'));
    expect((await run(project, 'znode get /kept --docker .')).stdout).toBe('yes');
    await project.compose('exec', 'api', 'bash', '-c', ': </dev/tcp/zookeeper/2181');

    await project.write({ services: { ...file.services, zookeeper: { ...SERVER, profiles: ['local'] } } });
    await run(project, 'compose up');
    expect(await fail(project, 'compose up --cluster other')).toMatchObject({ exitCode: 2 });
    await project.compose('stop', 'zookeeper');
    const { stderr } = await project.zkd(['compose', 'up', '--cluster', ensembles.name()]);
    expect(stderr).toContain('"zookeeper" is in an inactive profile');
  });

  itInSoak('leaves no mark of a refused move in its service, or in the ensemble after a confirmed one', async () => {
    const zookeeper = { ...SERVER, volumes: ['data:/data', 'logs:/datalog'] };
    const withService = { services: { api: worker('api'), zookeeper }, volumes: { data: {}, logs: {} } };
    const withEnsemble = { 'x-zkd': { cluster: CLUSTER }, services: { api: worker('api') } };
    const project = await createProject(ensembles, withService);
    await run(project, 'compose up');
    await run(project, 'compose down');
    await project.write(withEnsemble);
    expect(await fail(project, 'compose up')).toMatchObject({ exitCode: 12 });
    await run(project, 'znode create /new yes --docker .');
    const { message, suggestions } = await fail(project, 'compose up');
    expect(message).not.toContain('empty');
    expect(suggestions[0]).toContain('replaces');

    await project.write(withService);
    await followAll(project, await fail(project, 'compose up'));
    expect((await run(project, 'znode ls / --docker .')).stdout).not.toContain('zkd-awaits-import');

    await project.write(withEnsemble);
    expect(await fail(project, 'compose up')).toMatchObject({ exitCode: 12 });
    await run(project, 'compose up --yes');
    await run(project, 'compose up');
    await run(project, 'compose down');
    await run(project, 'compose up');
  });

  itInSoak('takes over from an ensemble only after that is gone, with steps that move the data', async () => {
    const project = await createProject(ensembles, { 'x-zkd': { cluster: CLUSTER }, services: { api: LISTENER } });
    await run(project, 'compose up');
    await run(project, 'znode create /kept yes --docker .');
    await project.write({ services: { api: LISTENER, zookeeper: SERVER } });
    const before = await listResources(project);
    const rejection = await fail(project, 'compose up');
    expect(rejection).toMatchObject({ exitCode: 12, details: { cluster: project.name } });
    expect(await listResources(project)).toEqual(before);
    await followAll(project, rejection);
    expect((await run(project, 'znode get /kept --docker .')).stdout).toBe('yes');
    await run(project, 'compose status');
  });

  itInSoak("removes its own balancer, whichever ZooKeeper that follows, and not another project's", async () => {
    const [first, second] = await Promise.all([createProject(ensembles), createProject(ensembles)]);
    const networks = { shared: { name: `${first.name}-shared`, external: true } };
    await docker('network', 'create', networks.shared.name);
    const api = { ...LISTENER, networks: ['shared'] };
    for (const project of [first, second]) await project.write({ services: { api, zookeeper: SERVER }, networks });
    await Promise.all([run(first, 'compose up'), run(second, 'compose up')]);
    const removeBalancers = async (project: TestProject): Promise<unknown> =>
      (JSON.parse((await run(project, 'compose down --json')).stdout) as { balancers: unknown }).balancers;
    expect(await removeBalancers(first)).toEqual([expect.stringContaining(first.name)]);
    await second.write({ 'x-zkd': { cluster: CLUSTER }, services: { api }, networks });
    expect(await removeBalancers(second)).toEqual([expect.stringContaining(second.name)]);
  });
});

describe('a project without a ZooKeeper', () => {
  it("uses the usual target, cannot take another project's name, and removes only its own part", async () => {
    const { cluster } = await ensembles.share(1);
    const target = `--cluster ${cluster.name}`;
    const file = { services: { api: LISTENER }, networks: { default: { name: cluster.network, external: true } } };
    const [first, second] = await Promise.all([createProject(ensembles, file), createProject(ensembles, file)]);
    await run(first, `compose up ${target}`);
    expect(await fail(second, `compose up ${target}`)).toMatchObject({ exitCode: 4, details: { service: 'shared' } });
    expect(await listResources(second)).toEqual([]);
    expect(JSON.parse((await run(second, 'compose down --json')).stdout)).toMatchObject({ changed: false });

    const { stdout } = await run(first, `compose down --volumes --json ${target}`);
    const removed = { balancers: [expect.any(String)], containers: [`${first.name}-api-1`], networks: [] };
    expect(JSON.parse(stdout)).toMatchObject(removed);
    await run(first, `cluster status ${cluster.name}`);

    const stranger = `${second.name}-stranger`;
    const labels = ['-l', 'zkd.service=shared', '-l', 'zkd.port=none'];
    await docker(
      'run',
      '-d',
      '--name',
      stranger,
      '--network',
      cluster.network,
      ...labels,
      '--entrypoint',
      'sleep',
      IMAGE,
      'infinity',
    );
    await expect.poll(async () => (await run(first, `containers ls ${target}`)).stdout).toContain(stranger);
    expect(await fail(first, `compose up ${target}`)).toMatchObject({ exitCode: 4, details: { container: stranger } });
    expect(await listResources(first)).toEqual([]);
  });

  itInSoak('adopts a balancer of "lb up" only if that has no replicas outside the project', async () => {
    const { cluster } = await ensembles.share(1);
    const target = `--cluster ${cluster.name}`;
    const project = await createProject(ensembles);
    const service = project.name;
    const { 'x-zkd': extension, ...api } = { ...LISTENER, labels: { 'zkd.service': service, 'zkd.port': '8080' } };
    const networks = { default: { name: cluster.network, external: true } };
    await project.write({ services: { api }, networks });
    await run(project, `compose up ${target}`);
    await run(project, `lb up ${service} --mode tcp --image ${api.image} ${target}`);
    await project.write({ services: { api: { ...api, 'x-zkd': extension } }, networks });
    const stopped = `${service}-stopped`;
    await docker('create', '--name', stopped, '--network', cluster.network, '-l', `zkd.service=${service}`, api.image);
    expect(await fail(project, `compose up ${target}`)).toMatchObject({ exitCode: 4, details: { container: stopped } });

    await docker('rm', '--volumes', stopped);
    await run(project, `compose up ${target}`);
    const { stdout } = await run(project, 'compose down --json');
    expect(JSON.parse(stdout)).toMatchObject({ balancers: [`zkd-lb-${service}`] });
  });
});
