// Two equivalent compose projects with three members, three replicas of a web server, and HAProxy in front of them. One
// has them all as services, and in the other, zkd provides the members and the balancer.
import { existsSync, mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { INSTALLED_COMPOSE, projectOf } from './compose.js';
import { HTTP_IMAGE } from './http-image.js';
import { PREFIX } from './leftovers.js';
import { timeProcess } from './measure.js';

const HAPROXY_IMAGE = 'zkd/haproxy:2.6';
const PLAIN_PORT = 24170;
const ZKD_PORT = 24180;
const REPLICAS = 3;

/** HAProxy finds the replicas through the engine's DNS, and tries another one if it cannot connect. */
const HAPROXY_CONFIG = `
resolvers engine
  nameserver dns 127.0.0.11:53
defaults
  mode http
  option redispatch 1
  timeout connect 1s
  timeout client 30s
  timeout server 30s
listen web
  bind :80
  option httpchk GET /
  server-template web ${REPLICAS} web:80 check inter 500ms resolvers engine init-addr last,libc,none
`;

/** The server answers with its version. When it is stopped, it only finishes the requests that it has received. */
const webService = (version) => ({
  image: HTTP_IMAGE,
  environment: { NAME: version, GRACE_MS: 0 },
  deploy: { replicas: REPLICAS },
  healthcheck: { test: ['CMD', '/server', 'check'], interval: '500ms', timeout: '5s', retries: 120 },
});

function plainFile(name, image, version) {
  const { services: members, volumes } = projectOf(name, image, [24171, 24172, 24173]);
  const dependencies = Object.keys(members).map((member) => [member, { condition: 'service_healthy' }]);
  const web = { ...webService(version), depends_on: Object.fromEntries(dependencies) };
  const balancer = {
    image: HAPROXY_IMAGE,
    entrypoint: ['haproxy', '-f', '/haproxy.cfg'],
    configs: ['haproxy.cfg'],
    stop_signal: 'SIGTERM',
    init: true,
    ports: [`127.0.0.1:${PLAIN_PORT}:80`],
    depends_on: ['web'],
  };
  return {
    name,
    services: { ...members, web, balancer },
    volumes,
    configs: { 'haproxy.cfg': { content: HAPROXY_CONFIG } },
  };
}

function zkdFile(name, image, version) {
  const web = {
    ...webService(version),
    labels: { 'zkd.service': 'web', 'zkd.port': '80' },
    'x-zkd': { balancer: { publish: ZKD_PORT, checkPath: '/', image: HAPROXY_IMAGE } },
  };
  return { name, 'x-zkd': { cluster: { size: 3, image, clientPort: 24181 } }, services: { web } };
}

/** Returns the variables with which `docker compose` is the one from bin/setup, if that exists. */
function selectCompose(folder) {
  if (!existsSync(INSTALLED_COMPOSE)) return {};
  mkdirSync(join(folder, 'cli-plugins'));
  symlinkSync(INSTALLED_COMPOSE, join(folder, 'cli-plugins/docker-compose'));
  return { DOCKER_CONFIG: folder };
}

/**
 * Returns both projects. `up` deploys a version of the web server at `url`, and `remove` removes everything. Both
 * return the duration of their process in milliseconds.
 */
export function openProjects(image, zkdScript) {
  const folder = mkdtempSync(join(tmpdir(), 'zkd-bench.'));
  const env = { ...selectCompose(folder), ZKD_CLUSTER: '', CI: '' };
  const open = ({ name, port, describe, program: [command, ...baseArgs], upFlags }) => {
    const file = join(folder, `${name}.json`);
    const run = (...args) => timeProcess(command, [...baseArgs, ...args], { ...env, COMPOSE_FILE: file });
    const write = (version) => writeFileSync(file, JSON.stringify(describe(name, image, version)));
    write('initial');
    return {
      url: `http://127.0.0.1:${port}/`,
      up(version) {
        write(version);
        return run('compose', 'up', ...upFlags);
      },
      remove: () => run('compose', 'down', '--volumes'),
    };
  };
  return [
    open({ name: `${PREFIX}-plain`, port: PLAIN_PORT, describe: plainFile, program: ['docker'], upFlags: ['--wait'] }),
    open({ name: PREFIX, port: ZKD_PORT, describe: zkdFile, program: [process.execPath, zkdScript], upFlags: [] }),
  ];
}
