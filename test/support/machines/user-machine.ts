/**
 * A machine in private namespaces on which a user without root tries zkd. It starts without an engine. Its packages,
 * users, groups and processes end with it, at the latest when the test process exits. user/boot.sh has the details.
 */
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { hasProgram } from '../../../bin/lib/setup/machine.js';
import { CACHE } from './machine.js';
import { childOf, withSbin } from './private-engine.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const here = fileURLToPath(new URL('.', import.meta.url));

const HOME = '/home/ann';
const USER_VARIABLES = {
  HOME,
  USER: 'ann',
  PATH: `${HOME}/.nvm/node/bin:/usr/local/bin:/usr/bin:/bin`,
  NO_COLOR: '1',
  // vitest has replaced this variable for the tests, but npm needs the real certificates.
  NODE_EXTRA_CA_CERTS: process.env['CERTIFICATES_FOR_NPM'] ?? '',
  // The tests do not depend on Docker Hub.
  ZKD_IMAGE_SOURCE: 'debian',
  ZKD_PULL: 'never',
};
const LOG_IN = ['setpriv', '--reuid=ann', '--regid=ann', '--init-groups'];

export interface CommandResult {
  readonly exitCode: number | undefined;
  /** Both stdout and stderr. */
  readonly output: string;
}

export class UserMachine {
  private constructor(
    private readonly folder: string,
    /** The id of the init process, as seen from outside. */
    private readonly init: number,
    private readonly ended: Promise<unknown>,
  ) {}

  static async boot(): Promise<UserMachine> {
    if (!hasProgram('slirp4netns'))
      await execa('bash', [join(root, 'bin/lib/setup/debian-tasks.sh'), 'install_packages', 'slirp4netns']);
    // The machine has its own /tmp.
    const folder = await mkdtemp('/var/tmp/zkd-user-machine.');
    const namespaces = ['--pid', '--mount', '--fork', '--kill-child', '--mount-proc'];
    const boot = ['bash', join(here, 'namespaces/connect.sh'), 'bash', join(here, 'user/boot.sh'), root];
    const env = { MACHINE: folder, NODE_FOLDER: join(CACHE, 'node/26'), PATH: withSbin() };
    const ended = execa('unshare', [...namespaces, ...boot], { env, stdin: 'pipe', reject: false });
    const isUp = await Promise.race([once(ended.stdout, 'data').then(() => true), ended.then(() => false)]);
    if (isUp) return new UserMachine(folder, await childOf(ended.pid), ended);
    await rm(folder, { recursive: true });
    throw new Error(`the user's machine does not start: ${(await ended).stderr}`);
  }

  /** Runs a command line in the user's clone, after a new login. */
  runAsUser(commandLine: string): Promise<CommandResult> {
    return this.#run([...LOG_IN, 'bash', '-c', `cd ~/zkd && ${commandLine}`], USER_VARIABLES);
  }

  runAsRoot(commandLine: string): Promise<CommandResult> {
    return this.#run(['bash', '-c', commandLine], { PATH: '/usr/sbin:/usr/bin:/usr/local/bin' });
  }

  async destroy(): Promise<void> {
    // Removing the containers also removes their cgroups, which would outlive the namespaces.
    await this.runAsRoot('docker rm --force $(docker ps --all --quiet)');
    process.kill(this.init, 'SIGKILL');
    await this.ended;
    await rm(this.folder, { recursive: true });
  }

  async #run(command: readonly string[], env: Record<string, string>): Promise<CommandResult> {
    const enter = ['--target', String(this.init), '--net', '--pid', '--mount', '--'];
    const options = { env, extendEnv: false, stdin: 'ignore', all: true, reject: false } as const;
    const { exitCode, all } = await execa('nsenter', [...enter, ...command], options);
    return { exitCode, output: all };
  }
}
