/**
 * Docker hosts on an isolated network, for a swarm. Each is a private engine in its own namespaces, with a host name,
 * an address and the default socket, so that the manual's commands run unchanged. None of their packets leave the
 * machine. Everything ends with the test process.
 */
import { once } from 'node:events';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect } from 'vitest';
import { ZKD } from './machine.js';
import { diskWithImage, NamespacedEngine, newFolder, removeAbandoned, withSbin } from './private-engine.js';

const SOCKET = '/var/run/docker.sock';

export interface SwarmHosts {
  /** Runs a shell command on a host, where `zkd` is the built one. */
  run(host: string, command: string): Promise<{ exitCode: number; all: string }>;
  /** Returns the address at which the test can reach the engine of a host. */
  endpoint(host: string): string;
  /** Instantly kills a host and everything that runs on it. */
  cutPower(host: string): Promise<void>;
  start(host: string): Promise<void>;
  /** Connects or disconnects a host's network. */
  plug(host: string, isIn: boolean): Promise<void>;
  /** Copies an image from the engine of this machine. */
  load(host: string, image: string): Promise<void>;
}

const addressOf = (index: number): string => `10.0.0.${index + 1}`;

/**
 * Starts hosts with the image of ZooKeeper 3.9 for a test file. Call this before anything else that registers hooks.
 */
export function useSwarmHosts(names: readonly string[]): SwarmHosts {
  const hosts = swarmHosts(names);
  beforeAll(() => hosts.boot());
  afterAll(() => hosts.destroy());
  return hosts;
}

/** @public For load-swarm-hosts.js. */
export function swarmHosts(names: readonly string[]): SwarmHosts & Record<'boot' | 'destroy', () => Promise<void>> {
  const hosts = new Map<string, NamespacedEngine>();
  let bridgeProcess: { readonly pid: number | undefined; end(): Promise<unknown> } | undefined;
  const hostOf = (name: string): NamespacedEngine => {
    const host = hosts.get(name);
    if (!host) throw new Error(`there is no host ${name}`);
    return host;
  };
  const runOnBridge = (...command: string[]) =>
    execa('nsenter', ['--target', String(bridgeProcess?.pid), '--net', '--', ...command], {
      env: { PATH: withSbin() },
    });

  const plug = async (name: string, isIn: boolean): Promise<void> => {
    await runOnBridge('ip', 'link', 'set', `to-${name}`, isIn ? 'up' : 'down');
  };
  const connect = async (name: string, init: number): Promise<void> => {
    const host = hostOf(name);
    const port = `to-${name}`;
    // The kernel may not have removed the link of a lost host yet.
    await runOnBridge('ip', 'link', 'delete', port).catch(() => undefined);
    await runOnBridge('ip', 'link', 'add', port, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', String(init));
    await runOnBridge('ip', 'link', 'set', port, 'master', 'wires', 'up');
    await host.inside(['ip', 'addr', 'add', `${addressOf(names.indexOf(name))}/24`, 'dev', 'eth0']);
    await host.inside(['ip', 'link', 'set', 'eth0', 'up']);
  };

  const bootAll = async (): Promise<void> => {
    await removeAbandoned();
    const disk = await diskWithImage();
    const script = 'ip link add wires type bridge && ip link set wires up && echo up && read -r _';
    const bridge = execa('unshare', ['--net', 'bash', '-c', script], { stdin: 'pipe', env: { PATH: withSbin() } });
    bridge.catch(() => undefined);
    await once(bridge.stdout, 'data');
    bridgeProcess = { pid: bridge.pid, end: () => (bridge.stdin.end(), bridge.catch(() => undefined)) };
    const table = names.map((name, index) => `${addressOf(index)} ${name}\n`).join('');
    await Promise.all(
      names.map(async (name) => {
        const folder = await newFolder();
        await writeFile(join(folder, 'hosts'), `127.0.0.1 localhost\n${table}`);
        await mkdir(join(folder, 'bin'));
        const program = `#!/bin/sh\nexec ${ZKD} "$@"\n`;
        await writeFile(join(folder, 'bin/zkd'), program, { mode: 0o755 });
        await mkdir(join(folder, 'etc-docker'));
        // Hides the machine's engine, and the key from which an engine derives its id. The host's key survives a boot.
        const hidden = [
          'mkdir -p /run /etc/docker',
          'mount -t tmpfs tmpfs /run',
          `mount --bind ${folder}/etc-docker /etc/docker`,
        ];
        // The configuration selects the image store, which has to be that of the prepared disk.
        const keepConfig = 'config=$(cat /etc/docker/daemon.json 2>/dev/null || echo {})';
        const restoreConfig = 'echo "$config" >/etc/docker/daemon.json';
        const boot = [
          `hostname ${name}`,
          keepConfig,
          ...hidden,
          restoreConfig,
          `mount --bind ${folder}/hosts /etc/hosts`,
        ].join(' && ');
        const host = new NamespacedEngine(folder, true, {
          boot,
          socket: SOCKET,
          plug: (init) => connect(name, init),
        });
        hosts.set(name, host);
        await host.takeDisk(disk);
        await host.start();
      }),
    );
  };
  const destroy = async (): Promise<void> => {
    await Promise.all(Array.from(hosts.values(), (host) => host.destroy()));
    await bridgeProcess?.end();
  };

  return {
    boot: bootAll,
    destroy,
    async run(name, command) {
      const host = hostOf(name);
      const path = `${join(host.folder, 'bin')}:${withSbin()}`;
      const env = { PATH: path, HOME: host.folder, NO_COLOR: '1', DOCKER_HOST: undefined, ZKD_CLUSTER: undefined };
      // Entering the namespaces changes to the root folder, so the command starts with `cd`.
      const { exitCode, all } = await host.inside(['bash', '-c', `cd\n${command}`], {
        all: true,
        reject: false,
        env,
      });
      // If the engine has exited, its log shows why.
      const isGone = /Cannot connect to the Docker daemon|nothing is listening there/.test(String(all));
      const log = isGone ? (await readFile(join(host.folder, 'dockerd.log'), 'utf8')).slice(-3000) : '';
      return { exitCode: exitCode ?? -1, all: `${String(all)}${log}` };
    },
    endpoint: (name) => `unix://${hostOf(name).socket}`,
    async cutPower(name) {
      // The network is disconnected first, because the kernel would close the connections of killed programs.
      await plug(name, false);
      await hostOf(name).cutPower();
    },
    start: (name) => hostOf(name).start(),
    plug,
    async load(name, image) {
      const saved = await execa('docker', ['image', 'save', image], { encoding: 'buffer', maxBuffer: 1024 ** 3 });
      await execa('docker', ['--host', `unix://${hostOf(name).socket}`, 'image', 'load'], { input: saved.stdout });
    },
  };
}

/**
 * Returns helpers that run a command on a host (`host1` by default): one expects success, and the other repeats the
 * command until it prints a text.
 */
export const commandsOn = (hosts: SwarmHosts) => ({
  succeed: async (command: string, host = 'host1'): Promise<string> => {
    const { exitCode, all } = await hosts.run(host, command);
    // The swarm names only the id of a task that keeps a network in use.
    const [, task] = /in use by task (\w+)/.exec(all) ?? [];
    const details = task ? (await hosts.run(host, `docker inspect --type task ${task}`)).all : '';
    expect(exitCode, `${command}\n${all}\n${details}`).toBe(0);
    return all;
  },
  see: (command: string, text: string, host = 'host1') =>
    expect.poll(async () => (await hosts.run(host, command)).all, { timeout: 90_000, interval: 1000 }).toContain(text),
});
