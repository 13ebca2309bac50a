/** Servers that zkd does not manage, with a definition from which they are created again, as in a Compose file. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '../../free-port.js';
import { docker, IMAGE } from '../../scenario.js';
import { removeVolumes } from '../../volumes.js';
import type { Server } from '../ledger/servers.js';

export interface Service extends Server {
  readonly env: Record<string, string>;
  /** The volumes and files by their mount points. The image's other volumes are anonymous. */
  readonly mounts: Map<string, string>;
  /** The other flags of `docker run`, with their values. */
  readonly flags: Map<string, string>;
  /** Its networks. The names of additional ones start with that of the project. */
  readonly networks: Set<string>;
}

const ENVIRONMENT = {
  ZOO_TICK_TIME: '1000',
  ZOO_INIT_LIMIT: '20',
  ZOO_SYNC_LIMIT: '10',
  ZOO_ADMINSERVER_ENABLED: 'false',
  ZOO_4LW_COMMANDS_WHITELIST: '*',
  ZOO_CFG_EXTRA: 'forceSync=no preAllocSize=64',
  ZK_SERVER_HEAP: '64',
  JVMFLAGS: '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData',
  JMXDISABLE: 'true',
};

const splitWords = (text: string): string[] => text.split(/\s+/).filter(Boolean);

export const inspect = ({ container }: Service, format: string): Promise<string> =>
  docker('inspect', '--format', format, container);

export const readAddress = (service: Service): Promise<string> =>
  inspect(service, '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}');

export class Project {
  /** The anonymous volumes outlive their containers, as they do with Compose. */
  readonly #volumes = new Set<string>();

  private constructor(
    /** The name of the network, and the prefix of all other names. */
    readonly name: string,
    readonly folder: string,
    readonly services: readonly [Service, ...Service[]],
  ) {}

  /** Defines servers that have their data on named volumes, but creates no container yet. */
  static async define(name: string, size: number): Promise<Project> {
    const ids = Array.from({ length: size }, (_, index) => index + 1);
    const lines = ids.map((id) => `server.${id}=${name}-zk${id}:2888:3888;2181`);
    const defineService = async (id: number): Promise<Service> => {
      const container = `${name}-zk${id}`;
      const membership = size > 1 && { ZOO_MY_ID: String(id), ZOO_SERVERS: lines.join(' ') };
      const mounts = new Map([
        ['/data', `${container}-snapshots`],
        ['/datalog', `${container}-transactions`],
      ]);
      const env = { ...ENVIRONMENT, ...membership };
      return {
        id,
        container,
        port: await freePort(),
        isVoter: true,
        env,
        mounts,
        flags: new Map(),
        networks: new Set([name]),
      };
    };
    const first = await defineService(1);
    const others = await Promise.all(ids.slice(1).map(defineService));
    await docker('network', 'create', name);
    return new Project(name, await mkdtemp(join(tmpdir(), 'zkd-advice-')), [first, ...others]);
  }

  get connect(): string {
    return this.services.map(({ port }) => `127.0.0.1:${port}`).join();
  }

  /** Returns the services whose containers a text names, in its order. */
  findNamed(text: string): Service[] {
    const names = new Set(text.match(/[\w-]+/g));
    return [...names].flatMap((name) => this.services.filter(({ container }) => container === name));
  }

  async up(services: readonly Service[] = this.services): Promise<void> {
    await Promise.all(services.map((service) => this.#create(service)));
    await Promise.all(services.map(({ container }) => docker('start', container)));
  }

  async down(services: readonly Service[] = this.services): Promise<void> {
    await Promise.all(services.map(({ container }) => docker('stop', container)));
    await Promise.all(services.map(({ container }) => docker('rm', container)));
  }

  async recreate(services: readonly Service[] = this.services): Promise<void> {
    await this.down(services);
    await this.up(services);
  }

  /** Removes everything, including the containers and volumes that the advice has added. */
  async remove(): Promise<void> {
    const filter = ['--quiet', '--filter', `name=${this.name}`];
    const containers = splitWords(await docker('ps', '--all', ...filter));
    if (containers.length > 0) await docker('rm', '--force', '--volumes', ...containers);
    const volumes = [...this.#volumes, ...splitWords(await docker('volume', 'ls', ...filter))];
    await removeVolumes(...volumes);
    await docker('network', 'rm', ...splitWords(await docker('network', 'ls', ...filter)));
    await rm(this.folder, { recursive: true });
  }

  async #create(service: Service): Promise<void> {
    const { container, port, env, mounts, flags } = service;
    const [network = 'none', ...otherNetworks] = service.networks;
    await docker(
      ...['create', '--name', container, '--network', network, '--publish', `127.0.0.1:${port}:2181`],
      ...Object.entries(env).flatMap(([key, value]) => ['--env', `${key}=${value}`]),
      ...[...mounts].flatMap(([mountPoint, source]) => ['--volume', `${source}:${mountPoint}`]),
      ...[...flags].flat(),
      IMAGE,
    );
    for (const other of otherNetworks) await docker('network', 'connect', other, container);
    for (const volume of splitWords(await inspect(service, '{{range .Mounts}}{{.Name}} {{end}}')))
      this.#volumes.add(volume);
  }
}
