/** Models of images that run ZooKeeper. Each has the command, working folder and files of its original. */
import { docker, IMAGE, type Ensembles } from '../scenario.js';
import { SMALL_JVM, type Service } from './compose-project.js';

export interface ImageModel {
  readonly name?: string;
  readonly command: readonly string[];
  readonly workingFolder?: string;
  /** The files that the image has, by their paths. All of them are executable. */
  readonly files: Readonly<Record<string, string>>;
  /** Commands that run while the image is built. */
  readonly install?: string;
}

const OPTIONS = `${SMALL_JVM} -Dzookeeper.admin.enableServer=false`;
const MAIN = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
const ARGUMENTS = `${OPTIONS} -cp "/jars/*:/conf" ${MAIN}`;
export const JAVA = `java ${ARGUMENTS}`;
const OLD_JARS = ['zookeeper', 'slf4j-api', 'slf4j-simple', 'log4j-1.2'].map((jar) => `/old/${jar}.jar`);
const OLD_JAVA = `java ${OPTIONS} -cp ${OLD_JARS.join(':')} ${MAIN}`;
/** These two expect Debian's packages in /packages. */
const INSTALL_3_4 = 'cp -a /packages/usr/share/java /old';
/** Debian's BusyBox has no cksum, unlike Alpine's. The model also lacks find, as Confluent's images do. */
const INSTALL_BUSYBOX = `cp /packages/bin/busybox /usr/bin/
for tool in $(busybox --list | grep -vx 'busybox\\|setpriv'); do busybox ln -sf busybox "/usr/bin/$tool"; done
rm /usr/bin/find`;

export const script = (...lines: string[]): string => ['#!/bin/bash', ...lines].join('\n');
const config = (dataDir: string, port = 2181): string =>
  `dataDir=${dataDir}\nclientPort=${port}\ntickTime=2000\ninitLimit=20\nsyncLimit=10`;

/** Starts a server whose command line shows neither its class nor its settings. */
const startEmbedded = (serverArguments: string, start: string): string =>
  `echo '${ARGUMENTS.replace('/jars/*', `'"$(printf %s: /jars/*)"'`)} ${serverArguments}' >/tmp/arguments
${start} @/tmp/arguments`;

/** Lists the hosts in $MEMBERS in a configuration, and writes the id of this one. */
const listMembers = (file: string, dataDir: string, suffix: string): string => `mkdir -p ${dataDir}
sed -i /^server/d ${file}
for member in $MEMBERS; do
  echo "server.$((++id))=$member${suffix}" >>${file}
  [[ $member != "$HOSTNAME" ]] || echo $id >${dataDir}/myid
done`;

export const MODELS = {
  alpine: {
    command: ['zkServer.sh', 'start-foreground'],
    files: { '/usr/local/bin/zkServer.sh': script(`exec ${JAVA} /conf/zoo.cfg`), '/conf/zoo.cfg': config('/data') },
    install: INSTALL_BUSYBOX,
  },
  'alpine-3.4': {
    command: ['zkServer.sh', 'start-foreground'],
    files: { '/usr/local/bin/zkServer.sh': script(`exec ${OLD_JAVA} /conf/zoo.cfg`), '/conf/zoo.cfg': config('/data') },
    install: `${INSTALL_3_4}\n${INSTALL_BUSYBOX}`,
  },
  wurstmeister: {
    command: ['/bin/sh', '-c', 'true && bash /usr/bin/start-zk.sh'],
    workingFolder: '/opt/zookeeper-3.4.13',
    files: {
      '/usr/bin/start-zk.sh': script(
        listMembers('conf/zoo.cfg', 'data', ':2888:3888'),
        `${OLD_JAVA} $PWD/conf/zoo.cfg`,
      ),
      '/opt/zookeeper-3.4.13/conf/zoo.cfg': config('/opt/zookeeper-3.4.13/data'),
    },
    install: INSTALL_3_4,
  },
  debezium: {
    name: 'zookeeper',
    command: ['/docker-entrypoint.sh', 'start'],
    workingFolder: '/zookeeper',
    files: {
      '/docker-entrypoint.sh': script(`exec ${JAVA} /zookeeper/conf/zoo.cfg`),
      '/zookeeper/conf/zoo.cfg': `${config('/zookeeper/data')}\ndataLogDir=/zookeeper/txns`,
    },
  },
  strimzi: {
    command: ['sh', '-c', 'bin/zookeeper-server-start.sh config/zookeeper.properties'],
    workingFolder: '/opt/kafka',
    files: {
      '/opt/kafka/bin/zookeeper-server-start.sh': script(`exec ${JAVA} "$1" >/dev/null`),
      '/opt/kafka/config/zookeeper.properties': config('/tmp/zookeeper'),
    },
  },
  pulsar: {
    command: ['bash', '-c', 'bin/generate-zookeeper-config.sh conf/zookeeper.conf && exec bin/pulsar zookeeper'],
    workingFolder: '/pulsar',
    files: {
      '/pulsar/bin/generate-zookeeper-config.sh': script(listMembers('$1', 'data/zookeeper', '.:2888:3888'), 'true'),
      '/pulsar/bin/pulsar': script(`exec ${JAVA} /pulsar/conf/zookeeper.conf`),
      '/pulsar/conf/zookeeper.conf': config('data/zookeeper'),
    },
  },
  pinot: {
    command: ['./bin/pinot-admin.sh', 'StartZookeeper'],
    workingFolder: '/opt/pinot',
    files: {
      '/opt/pinot/bin/pinot-admin.sh': script(
        startEmbedded('2123 /tmp/PinotAdmin/zkData', 'exec java "-Dapp=pinot-admin $1"'),
      ),
    },
  },
  // Its log goes to a file, and Debian's package links the folder of the configuration.
  supervisord: {
    command: ['supervisord', '-n'],
    files: {
      '/usr/bin/supervisord': script(`${OLD_JAVA} /etc/zookeeper/conf/zoo.cfg &>/tmp/zookeeper.log`),
      '/etc/zookeeper/conf_example/zoo.cfg': config('/var/lib/zookeeper'),
    },
    install: `${INSTALL_3_4}\nln -s conf_example /etc/zookeeper/conf`,
  },
  // ZooKeeper stands in for Keeper, with its command, ports and user, and without a configuration that zkd can find.
  keeper: {
    name: 'clickhouse-keeper',
    command: ['/entrypoint.sh'],
    files: {
      '/entrypoint.sh': script('exec setpriv --reuid=101 --regid=101 --clear-groups /start.sh &>/dev/null'),
      '/start.sh': script(
        `echo '${config('/tmp/coordination', 9181)}' >/tmp/settings`,
        listMembers('/tmp/settings', '/tmp/coordination', ':9234:9444'),
        startEmbedded('/tmp/settings', 'exec -a /usr/bin/clickhouse-keeper java'),
      ),
    },
  },
} satisfies Record<string, ImageModel>;

const INSTALL_FILES = `set -e
ln -s "$PWD/lib" /jars
while (($# > 0)); do install -D /dev/stdin "$1" <<<"$2" && shift 2; done`;

/** Builds the image of a model, and returns a service for it. `packages` is a folder with Debian's packages. */
export async function defineModel(ensembles: Ensembles, model: ImageModel, packages?: string): Promise<Service> {
  const container = `${ensembles.name()}-model`;
  const image = `zkdtest/${model.name ?? 'model'}:${container}`;
  const flags = [
    '--name',
    container,
    '--entrypoint',
    '',
    ...(packages ? ['--volume', `${packages}:/packages:ro`] : []),
  ];
  const install = `${INSTALL_FILES}\n${model.install ?? ''}`;
  await docker('run', ...flags, IMAGE, 'bash', '-c', install, 'install', ...Object.entries(model.files).flat());
  const settings = [
    'ENV ZOOCFGDIR= ZOO_CONF_DIR=',
    `WORKDIR ${model.workingFolder ?? '/'}`,
    `CMD ${JSON.stringify(model.command)}`,
  ];
  await docker('commit', ...settings.map((setting) => `--change=${setting}`), container, image);
  await docker('rm', '--volumes', container);
  ensembles.defer(() => docker('rmi', image));
  return { image };
}

/** Returns three services that form an ensemble. */
export function defineMembers(service: Service): Record<string, Service> {
  const names = ['first', 'second', 'third'];
  const environment = { MEMBERS: names.join(' ') };
  return Object.fromEntries(names.map((hostname) => [hostname, { ...service, hostname, environment }]));
}
