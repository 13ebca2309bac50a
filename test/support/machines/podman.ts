/**
 * Runs the podman of bin/setup with its own storage, in a time zone other than UTC. It has no networks, so it does not
 * change the machine's firewall.
 */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { CACHE } from './machine.js';

const PROGRAMS = join(CACHE, 'podman/bin');
const LIBRARIES = join(CACHE, 'podman/lib');
const TIME_ZONE = 'Asia/Kolkata';

export interface Podman {
  /** The variables with which zkd and docker use this engine. */
  readonly env: { readonly DOCKER_HOST: string };
  /** Runs podman's own CLI, and returns its output. */
  run(...args: string[]): Promise<string>;
  close(): Promise<void>;
}

const configuration = (folder: string): string => `
[containers]
log_driver = "k8s-file"
netns = "none"
default_ulimits = []
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
lock_type = "file"
runtime = "runc"
conmon_path = ["${PROGRAMS}/conmon"]
conmon_env_vars = ["TZ=${TIME_ZONE}", "LD_LIBRARY_PATH=${LIBRARIES}", "PATH=${process.env['PATH'] ?? ''}"]
tmp_dir = "${folder}/tmp"
[network]
network_backend = "cni"
network_config_dir = "${folder}/networks"
`;

/** Starts podman with copies of these images of the machine's engine. */
export async function startPodman(images: readonly string[]): Promise<Podman> {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-podman-'));
  const settings = join(folder, '.config/containers');
  await mkdir(settings, { recursive: true });
  await writeFile(join(settings, 'policy.json'), JSON.stringify({ default: [{ type: 'insecureAcceptAnything' }] }));
  const CONTAINERS_CONF = join(settings, 'containers.conf');
  await writeFile(CONTAINERS_CONF, configuration(folder));
  const env = { HOME: folder, TZ: TIME_ZONE, LD_LIBRARY_PATH: LIBRARIES, CONTAINERS_CONF };
  const storage = ['--root', join(folder, 'root'), '--runroot', join(folder, 'run'), '--storage-driver', 'vfs'];
  const start = (...args: string[]) => execa(join(PROGRAMS, 'podman'), [...storage, ...args], { env });
  const run = async (...args: string[]): Promise<string> => (await start(...args)).stdout;

  const archive = join(folder, 'images.tar');
  await execa('docker', ['save', '--output', archive, ...images]);
  await run('load', '--input', archive);
  const socket = join(folder, 'engine.sock');
  const service = start('system', 'service', '--time', '0', `unix://${socket}`);
  const ended = service.catch(() => undefined);
  await retryUntil(async () => existsSync(socket) || undefined, { timeoutMs: 30_000, intervalMs: 50 });
  return {
    env: { DOCKER_HOST: `unix://${socket}` },
    run,
    async close() {
      await run('rm', '--all', '--force', '--time', '0');
      service.kill();
      await ended;
      await rm(folder, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}
