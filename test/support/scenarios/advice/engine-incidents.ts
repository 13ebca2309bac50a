/** The incidents in which only the engine knows where the data is, or which addresses the members have. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, vi } from 'vitest';
import { docker, IMAGE } from '../../scenario.js';
import { containersOf, POLLING, waitForLeader } from '../ledger/servers.js';
import { MIN_VOLUME_AGE_MS, waitForExit, waitForLog, type Incident } from './incidents.js';
import { inspect, readAddress, type Project, type Service } from './project.js';

const VENDOR_MOUNT = '/bitnami/zookeeper';

/** The servers keep their volume, but the new image does not look there. */
const UNUSED_MOUNT = {
  cause: /earlier data in \/bitnami\/zookeeper of /,
  define({ env, mounts, container }: Service) {
    mounts.clear();
    mounts.set(VENDOR_MOUNT, `${container}-vendor`);
    env['ZOO_DATA_DIR'] = VENDOR_MOUNT;
    env['ZOO_DATA_LOG_DIR'] = VENDOR_MOUNT;
  },
  async strike(_: Service, project: Project) {
    for (const { env } of project.services) {
      delete env['ZOO_DATA_DIR'];
      delete env['ZOO_DATA_LOG_DIR'];
    }
    await project.recreate();
    await waitForLeader(project.services);
  },
};

const REPLACED_SNAPSHOTS = {
  cause: /\/data was replaced, .* candidate .* unused volume/,
  define: ({ mounts }: Service) => mounts.delete('/data'),
  async strike(_: Service, project: Project) {
    await sleep(MIN_VOLUME_AGE_MS);
    await project.recreate();
    await Promise.all(project.services.map(waitForExit));
  },
};

/** Starts the containers one after another, so that they get the free addresses in this order. */
async function startInOrder(services: readonly Service[]): Promise<void> {
  for (const { container } of services) await docker('start', container);
}

/** Puts the dynamic addresses into the server.N lines, and then starts the containers in another order. */
async function swapAddresses(project: Project): Promise<void> {
  const { services } = project;
  const addresses = (await Promise.all(services.map(readAddress))).sort();
  const lines = addresses.map((address, index) => `server.${index + 1}=${address}:2888:3888;2181`);
  await project.down();
  for (const service of services) {
    service.env['ZOO_SERVERS'] = lines.join(' ');
    await project.up([service]);
  }
  await waitForLeader(services);
  await docker('stop', ...containersOf(services));
  await startInOrder([...services.slice(1), services[0]]);
}

const countLogged = async ({ container }: Service, text: string): Promise<number> =>
  (await docker('logs', container)).split(text).length - 1;

/** Moves a member to a network of its own. Its host name then resolves to each address that it has. */
async function moveAway(victim: Service, project: Project): Promise<void> {
  const network = `${project.name}-other`;
  await docker('network', 'create', network);
  victim.networks.clear();
  victim.networks.add(network);
  victim.flags.set('--hostname', victim.container);
  // A name that the engine does not know then fails at once.
  victim.flags.set('--dns', '127.0.0.1');
  await project.recreate([victim]);
  await waitForLog(victim, 'Cannot open channel');
  await waitForLeader(project.services.slice(1));
}

/** A member on a single address may also work by luck. Its peers must be able to reach it after every start. */
async function expectListeningOnAll(victim: Service): Promise<void> {
  expect(await docker('logs', victim.container)).toMatch(/election bind port: \S*0\.0\.0\.0:3888/);
}

export const ENGINE_INCIDENTS: readonly Incident[] = [
  { ...UNUSED_MOUNT, title: 'a standalone server whose data is on a mount that it does not use', size: 1 },
  { ...UNUSED_MOUNT, title: 'an ensemble whose data is on mounts that it does not use', size: 3 },
  { ...REPLACED_SNAPSHOTS, title: 'the snapshots of a standalone server on a replaced volume', size: 1 },
  { ...REPLACED_SNAPSHOTS, title: 'the snapshots of all members on replaced volumes', size: 3 },
  {
    title: 'an empty server that has taken the port',
    size: 1,
    cause: /has taken the port of the container .* already allocated/,
    async strike(victim, { name }) {
      await docker('stop', victim.container);
      await docker(
        ...['run', '--detach', '--name', `${name}-trial`, '--publish', `127.0.0.1:${victim.port}:2181`],
        ...Object.entries(victim.env).flatMap(([key, value]) => ['--env', `${key}=${value}`]),
        IMAGE,
      );
      await expect(docker('start', victim.container)).rejects.toThrow();
      await waitForLeader([victim]);
    },
  },
  {
    title: 'members that have swapped their addresses, and exit',
    size: 3,
    cause: /IP addresses that the engine assigns anew/,
    async strike(_, project) {
      await swapAddresses(project);
      await Promise.all(project.services.map(waitForExit));
    },
  },
  {
    title: 'members that have swapped their addresses, and keep running',
    size: 3,
    cause: /IP addresses that the engine assigns anew/,
    define({ env }) {
      env['ZOO_CFG_EXTRA'] = `${env['ZOO_CFG_EXTRA']} quorumListenOnAllIPs=true`;
    },
    async strike(_, project) {
      await swapAddresses(project);
      for (const service of project.services)
        await vi.waitUntil(async () => (await countLogged(service, 'election bind port')) > 1, POLLING);
    },
  },
  {
    title: 'a member on a network of its own',
    size: 3,
    cause: /not connected to the network/,
    strike: moveAway,
    repeat: expectListeningOnAll,
  },
  {
    title: 'a member with two networks that listens on the wrong one',
    size: 3,
    cause: /listens for its peers on \S+, but they reach it at/,
    async strike(victim, project) {
      await moveAway(victim, project);
      // The server keeps listening on its first address.
      await docker('network', 'connect', project.name, victim.container);
      victim.networks.add(project.name);
      expect(await inspect(victim, '{{len .NetworkSettings.Networks}}')).toBe('2');
    },
    repeat: expectListeningOnAll,
  },
];
