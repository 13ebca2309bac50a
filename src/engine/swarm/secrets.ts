/** Manages secrets that belong to no container. A swarm reveals a secret only inside a container that mounts it. */
import { hasReason, ZkdError } from '../../errors.js';
import type { LocalEngine } from '../docker/engine.js';
import { ignoreApiError } from '../docker/errors.js';
import type { SwarmCalls } from '../engine.js';
import type { Services } from './services.js';
import type { SwarmApi } from './swarm-api.js';

const SECRET_PATH = '/run/secrets/zkd';
/** The job that reads a secret exits after this time, in case zkd is killed before it removes the job. */
const JOB_LIFETIME_SECONDS = 30;

export const secretCalls = (
  services: Services,
  local: LocalEngine,
): Pick<SwarmCalls, `${'create' | 'read' | 'remove'}Secret`> => ({
  createSecret: (name, content) => createSecret(services.api, name, content),
  readSecret: (name, job) => readSecret(services, local, name, job),
  removeSecret: (name) => removeSecret(services.api, name),
});

async function findSecretId(api: SwarmApi, name: string): Promise<string | undefined> {
  const secret = await api.request(`find secret "${name}"`, (docker) =>
    ignoreApiError(docker.getSecret(name).inspect(), /not found/i),
  );
  return secret?.ID;
}

async function createSecret(api: SwarmApi, name: string, content: string): Promise<boolean> {
  const body = { Name: name, Data: Buffer.from(content).toString('base64') };
  try {
    await api.request(`create secret "${name}"`, (docker) => docker.createSecret(body));
    return true;
  } catch (error) {
    if (hasReason(error, 'name-taken')) return false;
    throw error;
  }
}

async function readSecret(
  services: Services,
  local: LocalEngine,
  name: string,
  { image, folders }: Parameters<SwarmCalls['readSecret']>[1],
): Promise<string | undefined> {
  const [id, hosts] = await Promise.all([findSecretId(services.api, name), services.hosts()]);
  if (id === undefined) return undefined;
  const localHost = hosts.find(({ isLocal }) => isLocal);
  if (localHost?.unavailableReason !== null)
    throw new ZkdError(
      'refused',
      `Cannot read secret "${name}": host ${localHost?.name} is ${localHost?.unavailableReason} and cannot run containers`,
      { suggestions: ['Select another manager with --docker-host'] },
    );
  const ContainerSpec = {
    Image: image,
    User: '0:0',
    Command: ['sleep', String(JOB_LIFETIME_SECONDS)],
    StopSignal: 'SIGKILL',
    Healthcheck: { Test: ['NONE'] },
    Mounts: folders.map((Target) => ({ Type: 'tmpfs', Target })),
    Secrets: [{ SecretID: id, SecretName: name, File: { Name: SECRET_PATH, UID: '0', GID: '0', Mode: 0o400 } }],
  };
  const template = { ContainerSpec, Placement: { Constraints: [`node.id==${localHost.id}`] } };
  const job = { name: readerJobName(id), template, timeoutMs: JOB_LIFETIME_SECONDS * 1000 };
  const { stdout, exitCode } = await services.jobs.whileRunning(job, (container) =>
    local.exec(container, { command: ['cat', SECRET_PATH] }),
  );
  if (exitCode !== 0) throw new ZkdError('failure', `Cannot read secret "${name}": cat exited with code ${exitCode}`);
  return stdout.toString();
}

async function removeSecret(api: SwarmApi, name: string): Promise<void> {
  const id = await findSecretId(api, name);
  if (id === undefined) return;
  // The swarm does not remove a secret that is in use, and a killed zkd process may have left a job that uses it.
  for (const { ID } of await api.services({}, { name: [readerJobName(id)] }))
    await api.remove(`remove service "${ID}"`, 'Service', ID);
  await api.remove(`remove secret "${name}"`, 'Secret', id);
}

const readerJobName = (secretId: string): string => `zkd-read-${secretId}`;
