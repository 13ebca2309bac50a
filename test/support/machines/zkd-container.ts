/**
 * A container that runs zkd as a CI job does, with the engine's socket mounted. It uses a local image, and mounts the
 * built zkd and this machine's Node, programs and libraries over it.
 */
import { randomBytes } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { DEFAULT_SOCKET, ENGINE_SOCKET } from './machine.js';
import { portableNode } from './portable-node.js';
import { docker, IMAGE, type Ensembles } from '../scenario.js';
import type { ZkdResult } from '../zkd.js';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url)).replace(/\/$/, '');
const NODE = '/zkd-node';

export interface ZkdContainer {
  readonly name: string;
  /** The command line that starts zkd in the container. */
  readonly program: readonly string[];
  /** Runs zkd in the container to completion. */
  zkd(...args: string[]): Promise<ZkdResult>;
}

/** Starts a container with these options of `docker run`, such as `--network host`. It is removed after the file. */
export const startZkdContainer = (ensembles: Ensembles, ...options: string[]): Promise<ZkdContainer> =>
  startContainerWithZkd(ensembles, '--volume', `${ENGINE_SOCKET}:${DEFAULT_SOCKET}`, ...options);

/** Starts such a container without the engine's socket. */
export async function startContainerWithZkd(ensembles: Ensembles, ...options: string[]): Promise<ZkdContainer> {
  const name = `zkdtest-${process.pid}-${randomBytes(4).toString('hex')}-job`;
  ensembles.defer(() => docker('rm', '--force', '--volumes', name));
  const mounts = [
    '/usr:/usr:ro',
    `${portableNode()}:${NODE}:ro`,
    `${ROOT}:${ROOT}:ro`,
    // If node_modules is a symbolic link, its target is needed too.
    `${realpathSync(`${ROOT}/node_modules`)}:${realpathSync(`${ROOT}/node_modules`)}:ro`,
  ];
  const volumes = [...new Set(mounts)].flatMap((mount) => ['--volume', mount]);
  const command = ['--entrypoint', '/bin/sleep', IMAGE, 'infinity'];
  await docker('run', '--detach', '--user', '0:0', '--name', name, ...options, ...volumes, ...command);
  const program = [NODE, `${ROOT}/bin/run.js`];
  return {
    name,
    program,
    async zkd(...args) {
      const { exitCode, stdout, stderr } = await execa('docker', ['exec', name, ...program, ...args], {
        reject: false,
      });
      return { exitCode: exitCode ?? -1, stdout, stderr };
    },
  };
}
