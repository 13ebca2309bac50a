/** Secrets that belong to no container. A swarm shows a secret only to a container that has it. */
import { hasReason, ZkdError } from '../../errors.js';
import type { LocalEngine } from '../docker/engine.js';
import { ignoreApiError } from '../docker/errors.js';
import type { SwarmCalls } from '../engine.js';
import type { Services } from './services.js';

const SECRET_PATH = '/run/secrets/zkd';
/** A job whose zkd was killed ends by itself. */
const JOB_LIFETIME_SECONDS = 30;

export function secretCalls(
  services: Services,
  local: LocalEngine,
): Pick<SwarmCalls, `${'create' | 'read' | 'remove'}Secret`> {
  const { api, jobs } = services;
  const findSecretId = async (name: string): Promise<string | undefined> =>
    (
      await api.request(`find secret "${name}"`, (docker) =>
        ignoreApiError(docker.getSecret(name).inspect(), /not found/i),
      )
    )?.ID;
  return {
    async createSecret(Name, content) {
      try {
        await api.request(`create secret "${Name}"`, (docker) =>
          docker.createSecret({ Name, Data: Buffer.from(content).toString('base64') }),
        );
        return true;
      } catch (error) {
        if (hasReason(error, 'name-taken')) return false;
        throw error;
      }
    },

    async readSecret(name, { image, folders }) {
      const [id, hosts] = await Promise.all([findSecretId(name), services.hosts()]);
      if (id === undefined) return undefined;
      const localHost = hosts.find(({ isLocal }) => isLocal);
      if (localHost?.unavailableReason !== null)
        throw new ZkdError(
          'refused',
          `Cannot read secret "${name}": host ${localHost?.name} is ${localHost?.unavailableReason}, and runs no containers`,
          { suggestions: ['Name another manager with --docker-host'] },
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
      const { stdout, exitCode } = await jobs.whileRunning(
        { name: readJobName(id), template, timeoutMs: JOB_LIFETIME_SECONDS * 1000 },
        (container) => local.exec(container, { command: ['cat', SECRET_PATH] }),
      );
      if (exitCode !== 0) throw new ZkdError('failure', `Cannot read secret "${name}": cat has ended with ${exitCode}`);
      return stdout.toString();
    },

    async removeSecret(name) {
      const id = await findSecretId(name);
      if (id === undefined) return;
      // The swarm keeps a secret that a job of a killed zkd still has.
      for (const { ID } of await api.services({}, { name: [readJobName(id)] }))
        await api.remove(`remove service "${ID}"`, 'Service', ID);
      await api.remove(`remove secret "${name}"`, 'Secret', id);
    },
  };
}

const readJobName = (secretId: string): string => `zkd-read-${secretId}`;
