/** Follows the manual from a model of Bitnami's image, with SASL logins and ACLs, to an ensemble that zkd manages. */
// @module-tag linux
// @module-tag script
import { beforeAll, expect, it } from 'vitest';
import { freePort } from '../support/free-port.js';
import { BITNAMI_LOG_PATH, BITNAMI_VOLUME_PATH, buildBitnamiModel } from '../support/machines/bitnami.js';
import { docker, IMAGE, succeed, useEnsembles } from '../support/scenario.js';
import { removeVolumes } from '../support/volumes.js';
import { readManual } from '../support/scenarios/manual-section.js';
import { followSteps, readSteps } from '../support/scenarios/manual-steps.js';
import { zkd } from '../support/zkd.js';

const ensembles = useEnsembles();
const LOGIN = { ZKD_AUTH: 'sasl:shop:secret' };
const SETTINGS = { ZKD_CLUSTER_IMAGE: IMAGE, ZKD_CLIENT_PORT: 'auto', ZKD_TIMEOUT: '120s' };
const LOGIN_VARIABLES = [
  'ZOO_SERVER_USERS=shop',
  'ZOO_SERVER_PASSWORDS=secret',
  'ZOO_CLIENT_USER=shop',
  'ZOO_CLIENT_PASSWORD=secret',
];
let image: string;

/** Starts the old server with some data, and returns its address. `volumes` has the mount path of each volume. */
async function startOldServer(
  container: string,
  volumes: Readonly<Record<string, string>>,
  ...variables: string[]
): Promise<string> {
  const address = `127.0.0.1:${await freePort()}`;
  const mounts = Object.entries(volumes).map(([volume, path]) => `--volume=${volume}:${path}`);
  const env = [...LOGIN_VARIABLES, ...variables].map((variable) => `--env=${variable}`);
  ensembles.defer(() => removeVolumes(...Object.keys(volumes)));
  ensembles.defer(() => docker('rm', '--force', container));
  await docker('run', '--detach', '--name', container, '--publish', `${address}:2181`, ...mounts, ...env, image);
  await succeed(['cluster', 'wait', '--connect', address, '--timeout', '100s']);
  const change = (...args: string[]) => succeed(['znode', ...args, '--connect', address], { env: LOGIN });
  // Bitnami's script sets these ACLs at the first start.
  for (const path of ['/', '/zookeeper', '/zookeeper/quota'])
    await change('acl', 'set', path, 'sasl:shop:cdrwa', '--yes');
  await change('create', '/shop', 'open', '--acl', 'world:anyone:cdrwa');
  await change('create', '/shop/token', 'private', '--acl', 'sasl:shop:cdrwa');
  return address;
}

beforeAll(async () => {
  image = await buildBitnamiModel(ensembles);
}, 600_000);

it('the steps of the manual move the data, the ACLs and the logins, and clients keep their address', async () => {
  const name = ensembles.name();
  const container = `${name}-old`;
  const address = await startOldServer(container, { [container]: BITNAMI_VOLUME_PATH });
  const section = readManual('docs/backup.md', "Move off Bitnami's image");
  const steps = readSteps(section.replaceAll(/\bzk\b/g, name).replaceAll(/\bold\b/g, container)).map((step) => ({
    ...step,
    command: step.command.replace('127.0.0.1:2181', address),
  }));
  expect(await followSteps(steps, { ...SETTINGS, ...LOGIN })).toEqual([]);

  const readToken = ['znode', 'get', '/shop/token', '--cluster', name];
  expect((await zkd(readToken, { env: LOGIN })).stdout).toBe('private');
  expect((await zkd(readToken)).exitCode).toBe(11);
  expect(await docker('inspect', `zkd-${name}-1`)).toContain('ZK_SERVER_HEAP=512');
  const client = ['zkCli.sh', '-waitforconnection', '-server', 'zookeeper:2181', 'get', '/shop'];
  expect(await docker('run', '--rm', '--network', `zkd-${name}`, IMAGE, ...client)).toMatch(/^open$/m);
  await ensembles.removeAll();
});

it('separate transaction logs are found in the container, and in the volumes after its removal', async () => {
  const name = ensembles.name();
  const container = `${name}-old`;
  const volumes = { [`${container}-data`]: BITNAMI_VOLUME_PATH, [`${container}-log`]: BITNAMI_LOG_PATH };
  await startOldServer(container, volumes, `ZOO_DATA_LOG_DIR=${BITNAMI_LOG_PATH}`);
  await docker('stop', container);
  const restore = (...args: string[]) => zkd(['cluster', 'restore', name, '--size', '1', ...args], { env: SETTINGS });
  expect((await restore('--from-container', container)).exitCode).toBe(12);
  const planned = await restore('--from-container', container, '--no-secure', '--dry-run');
  const [data] = /^data: .*/m.exec(planned.stdout) ?? expect.unreachable(planned.stderr);

  await docker('rm', container);
  const restored = await restore(...Object.keys(volumes).map((volume) => `--from-volume=${volume}`));
  expect(restored.stdout, restored.stderr).toContain(data);
  expect((await zkd(['znode', 'get', '/shop/token', '--cluster', name, '--super-user'])).stdout).toBe('private');
});
