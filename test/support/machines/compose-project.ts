/** Real compose projects whose ZooKeepers have the layouts of the official, Confluent and Bitnami images. */
import { execa } from 'execa';
import { docker, IMAGE, type Ensembles } from '../scenario.js';
import { COMPOSE } from './machine.js';

export type Service = Record<string, unknown> & { readonly environment?: Record<string, string> };

export interface ComposeProject {
  readonly name: string;
  /** The services of the compose file, which a test may change. */
  readonly services: Record<string, Service>;
  compose(...args: string[]): Promise<unknown>;
}

export const SMALL_JVM =
  '-Xmx64m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dzookeeper.preAllocSize=64 -Dzookeeper.forceSync=no';

/** The paths, users and variables of the vendors' images. The models run the ZooKeeper under test. */
const VENDORS = {
  confluent: {
    marker: 'COMPONENT=zookeeper',
    user: 1000,
    script: '/etc/confluent/docker/run',
    config: '/etc/kafka/zookeeper.properties',
    data: '/var/lib/zookeeper/data',
    variables: { id: 'ZOOKEEPER_SERVER_ID', port: 'ZOOKEEPER_CLIENT_PORT', servers: 'ZOOKEEPER_SERVERS' },
    purge: 'ZOOKEEPER_AUTOPURGE_PURGE_INTERVAL',
    separator: ';',
  },
  bitnami: {
    marker: 'BITNAMI_APP_NAME=zookeeper',
    user: 1001,
    script: '/opt/bitnami/scripts/zookeeper/run.sh',
    config: '/opt/bitnami/zookeeper/conf/zoo.cfg',
    data: '/bitnami/zookeeper/data',
    variables: { id: 'ZOO_SERVER_ID', port: 'ZOO_PORT_NUMBER', servers: 'ZOO_SERVERS' },
    purge: 'ZOO_AUTOPURGE_INTERVAL',
    separator: ',',
  },
};

export type Layout = 'official' | keyof typeof VENDORS;

/** Like the real images, a model takes a while to replace its example of a configuration. */
async function buildModel(ensembles: Ensembles, vendor: keyof typeof VENDORS): Promise<string> {
  const { marker, user, script, config, data, variables, purge, separator } = VENDORS[vendor];
  const start = `#!/bin/bash
sleep 2
printf '%s\\n' dataDir=${data} clientPort=$${variables.port} initLimit=10 syncLimit=5 admin.enableServer=false >${config}
echo autopurge.purgeInterval=\${${purge}:-0} >>${config}
for server in \${${variables.servers}//${separator}/ }; do echo "server.$((++id))=$server" >>${config}; done
echo $${variables.id} >${data}/myid
ZOOCFGDIR=/conf ZOO_LOG_DIR=/tmp exec zkServer.sh start-foreground ${config}`;
  const install = `set -e
install -D /dev/stdin ${script} <<<"$0"
install -D -o ${user} /dev/stdin ${config} <<<$'dataDir=/var/lib/example\\nclientPort=2181'
install -d -o ${user} ${data}`;
  const container = `${ensembles.name()}-model`;
  const image = `zkdtest/model:${container}`;
  await docker('run', '--name', container, '--entrypoint', '', IMAGE, 'bash', '-c', install, start);
  const settings = [`ENV ${marker} ZOOCFGDIR=`, `USER ${user}`, `VOLUME ${data}`, `CMD ["${script}"]`];
  await docker('commit', ...settings.map((setting) => `--change=${setting}`), container, image);
  await docker('rm', '--volumes', container);
  ensembles.defer(() => docker('rmi', image));
  return image;
}

export const officialService = (environment: Record<string, string> = {}): Service => ({
  image: IMAGE,
  environment: { JVMFLAGS: SMALL_JVM, ZOO_ADMINSERVER_ENABLED: 'false', ZOO_SYNC_LIMIT: '5', ...environment },
});

/** Returns the services zk1, zk2 and so on. Each has another client port, and none is published. */
export async function defineServers(ensembles: Ensembles, layout: Layout, size: number) {
  const ids = Array.from({ length: size }, (_, index) => index + 1);
  const image = layout === 'official' ? IMAGE : await buildModel(ensembles, layout);
  const define = (id: number): Service => {
    if (layout === 'official') {
      const lines = ids.map(
        (other) => `server.${other}=${other === id ? '0.0.0.0' : `zk${other}`}:2888:3888;${other}2181`,
      );
      return officialService({ ZOO_MY_ID: `${id}`, ZOO_SERVERS: lines.join(' ') });
    }
    const { variables, separator } = VENDORS[layout];
    const servers = size === 1 ? '' : ids.map((other) => `zk${other}:2888:3888`).join(separator);
    const own = { [variables.id]: `${id}`, [variables.port]: `${id}2181`, [variables.servers]: servers };
    return { image, environment: { JVMFLAGS: SMALL_JVM, ...own } };
  };
  return Object.fromEntries(ids.map((id) => [`zk${id}`, define(id)]));
}

/** Runs `compose up --detach`, which does not wait for the servers. */
export async function startProject(ensembles: Ensembles, services: Record<string, Service>): Promise<ComposeProject> {
  const name = ensembles.name();
  const compose = (...args: string[]) =>
    execa(COMPOSE, ['--project-name', name, '--file', '-', ...args], { input: JSON.stringify({ services }) });
  const project = { name, services, compose };
  ensembles.defer(() => removeProject(project));
  await compose('up', '--detach');
  return project;
}

export async function removeProject(project: ComposeProject): Promise<void> {
  await project.compose('down', '--volumes', '--remove-orphans', '--timeout', '0');
}
