// The usual alternative to zkd: `docker compose` with the same three members (image, ids, servers, volumes, published
// ports), and a health check every 500 ms for `up --wait`. The file either follows the image's documentation, or is
// tuned with the heap, limits and JVM flags of zkd. The project and its volumes are removed afterwards.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SERVER_JVMFLAGS } from './bare-engine.js';
import { SETUP_CACHE } from './cache.js';
import { timeProcess } from './measure.js';

const IDS = [1, 2, 3];
const KINDS = ['conf', 'data', 'datalog'];

export const INSTALLED_COMPOSE = join(SETUP_CACHE, 'docker-compose/bin/docker-compose');

/**
 * Returns the command line of a working docker compose, from bin/setup or from the machine. Throws if there is none.
 */
function findCompose() {
  const candidates = [[INSTALLED_COMPOSE], ['docker', 'compose'], ['docker-compose']];
  const found = candidates.find(([file, ...baseArgs]) => spawnSync(file, [...baseArgs, 'version']).status === 0);
  if (!found) throw new Error('there is no docker compose to measure against: bin/setup --with-tests brings one');
  return found;
}

/** The settings that zkd adds to those of the documented compose file. */
const TUNED = {
  environment: {
    ZOO_4LW_COMMANDS_WHITELIST: 'srvr',
    ZOO_ADMINSERVER_ENABLED: 'false',
    ZOO_STANDALONE_ENABLED: 'false',
    ZK_SERVER_HEAP: 256,
    JMXDISABLE: 'true',
    SERVER_JVMFLAGS,
  },
  member: { mem_limit: '512m', tmpfs: ['/logs:uid=1000,gid=1000'] },
};

/** Returns the compose file with the three members. */
export function projectOf(name, image, ports, tuning) {
  const host = (id) => `${name}-${id}`;
  const member = (id) => ({
    image,
    hostname: host(id),
    container_name: host(id),
    environment: {
      ZOO_MY_ID: id,
      ZOO_SERVERS: IDS.map((other) => `server.${other}=${host(other)}:2888:3888;2181`).join(' '),
      ...tuning?.environment,
    },
    ...tuning?.member,
    restart: 'unless-stopped',
    ports: [`127.0.0.1:${ports[id - 1]}:2181`],
    volumes: KINDS.map((kind) => `${kind}${id}:/${kind}`),
    healthcheck: {
      test: ['CMD', 'bash', '-c', 'exec 3<>/dev/tcp/127.0.0.1/2181 && printf srvr >&3 && grep -q ^Mode <&3'],
      interval: '500ms',
      timeout: '5s',
      retries: 120,
    },
  });
  return {
    services: Object.fromEntries(IDS.map((id) => [`zoo${id}`, member(id)])),
    volumes: Object.fromEntries(IDS.flatMap((id) => KINDS.map((kind) => [`${kind}${id}`, {}]))),
  };
}

/**
 * Creates a compose project. `up`, `down` and `remove` return the duration of their process in milliseconds. `close`
 * removes everything.
 */
export function openCompose(image, ports, { isTuned }) {
  const [file, ...baseArgs] = findCompose();
  const name = `zkdbench-${process.pid}-${isTuned ? 'tuned' : 'documented'}`;
  const folder = mkdtempSync(join(tmpdir(), 'zkd-bench.'));
  const project = join(folder, 'compose.json');
  writeFileSync(project, JSON.stringify(projectOf(name, image, ports, isTuned ? TUNED : undefined)));
  const run = (...args) => timeProcess(file, [...baseArgs, '--project-name', name, '--file', project, ...args]);
  return {
    up: () => run('up', '--wait', '--quiet-pull'),
    /** Removes the containers and the network, and keeps the volumes, as zkd does. */
    down: () => run('down'),
    remove: () => run('down', '--volumes'),
    async close() {
      await run('down', '--volumes');
      rmSync(folder, { recursive: true });
    },
  };
}
