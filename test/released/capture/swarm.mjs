// The sample of an ensemble on a swarm, which is made on a host of its own (test/support/machines/swarm-hosts.ts).
import { loadSwarmHosts } from '../../support/machines/load-swarm-hosts.js';
import { filesIn } from './describe.mjs';
import { checkout, docker, IMAGE, replaceCredentialIn, replaced, toJson, until, write } from './release.mjs';

const NAME = 'oldswarm';
const READER = 'secret-reader';

async function inspectAll(kind, ...filter) {
  const ids = (await docker(kind, 'ls', '--quiet', ...filter)).split('\n');
  return JSON.parse(await docker(kind, 'inspect', ...ids));
}

/** Returns the secrets with their data. Only a container that mounts a secret can read it, and no member mounts all. */
async function readSecrets(secrets) {
  const mounts = secrets.map(({ Spec }) => `--secret=${Spec.Name}`);
  const options = ['--detach', '--no-resolve-image', `--name=${READER}`, '--entrypoint=sleep', ...mounts];
  await docker('service', 'create', ...options, IMAGE, '1000');
  const reader = await until(() => docker('ps', '--quiet', `--filter=name=${READER}`), 'the reader is started');
  const read = async ({ Name }) => `${await docker('exec', reader, 'cat', `/run/secrets/${Name}`)}\n`;
  return Promise.all(secrets.map(async ({ Spec }) => ({ ...Spec, Data: await read(Spec) })));
}

async function describeSwarm() {
  const container = await docker('ps', '--quiet');
  const [[node], [network], secrets, configs, [service]] = await Promise.all([
    inspectAll('node'),
    inspectAll('network', '--filter', `label=zkd.cluster=${NAME}`),
    ...['secret', 'config', 'service'].map((kind) => inspectAll(kind)),
  ]);
  const credential = await docker('exec', container, 'cat', '/run/secrets/zkd-super');
  replaceCredentialIn(credential, credential.match(/^\S+(?= )/gm));
  replaced.set(node.ID, 'id-of-the-host').set(network.Id, 'id-of-the-network');
  for (const { ID, Spec } of [...secrets, ...configs]) replaced.set(ID, `id-of(${Spec.Name})`);
  const { Name, Driver, Attachable, Labels } = network;
  return {
    network: { Name, Driver, Attachable, Labels },
    secrets: await readSecrets(secrets),
    configs: configs.map(({ Spec }) => ({ ...Spec, Data: Buffer.from(Spec.Data, 'base64').toString() })),
    service: service.Spec,
    files: (await Promise.all(['/conf', '/data', '/datalog'].map((folder) => filesIn(container, folder)))).flat(),
  };
}

export async function captureSwarm(file, flags = []) {
  const hosts = await loadSwarmHosts(['host1']);
  const { DOCKER_HOST = '' } = process.env;
  try {
    await hosts.boot();
    const zkd = `'${process.execPath}' '${checkout}/bin/run.js'`;
    const settings = flags.map((flag) => `'${flag}'`).join(' ');
    const { exitCode, all } = await hosts.run(
      'host1',
      `docker swarm init --advertise-addr 10.0.0.1 &&
       ${zkd} cluster up ${NAME} --swarm --size 1 --image ${IMAGE} --heap 64m --yes ${settings} &&
       ${zkd} znode create /kept 'on a swarm' --cluster ${NAME}`,
    );
    if (exitCode !== 0) throw new Error(all);
    process.env.DOCKER_HOST = hosts.endpoint('host1');
    write(file, toJson(await describeSwarm()));
  } finally {
    process.env.DOCKER_HOST = DOCKER_HOST;
    await hosts.destroy();
  }
}
