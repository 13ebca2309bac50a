/** How three popular charts name and arrange a ZooKeeper. All of them run the image under test here. */

export interface Layout {
  /** The name of the StatefulSet. */
  readonly name: string;
  readonly container: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly user: number;
  readonly hasReadOnlyRoot: boolean;
  readonly headlessService: string;
  /** The service with a cluster IP, if the chart has one. */
  readonly clientService: string | undefined;
  /** What the services put before the names of the container's ports. */
  readonly servicePortPrefix: string;
  readonly ports: Readonly<Record<string, number>>;
  /** The number of the port `client-tls`. */
  readonly tlsPort: number;
  readonly claim: { readonly name: string; readonly mountPath: string };
  readonly workingFolder: string;
  /** `dataDir` as it is written in the configuration file. */
  readonly dataDir: string;
  readonly configFile: string;
  readonly config: readonly string[];
  /** Whether the `server.N` lines end with the client port. */
  readonly listsClientPort: boolean;
  readonly whitelist: string;
  readonly logLevel: string;
}

export const LAYOUTS = {
  bitnami: {
    name: 'zk-zookeeper',
    container: 'zookeeper',
    labels: {
      'app.kubernetes.io/name': 'zookeeper',
      'app.kubernetes.io/instance': 'zk',
      'app.kubernetes.io/component': 'zookeeper',
    },
    user: 1001,
    hasReadOnlyRoot: true,
    headlessService: 'zk-zookeeper-headless',
    clientService: 'zk-zookeeper',
    servicePortPrefix: 'tcp-',
    ports: { client: 2181, follower: 2888, election: 3888 },
    tlsPort: 3181,
    claim: { name: 'data', mountPath: '/bitnami/zookeeper' },
    workingFolder: '/',
    dataDir: '/bitnami/zookeeper/data',
    configFile: '/opt/bitnami/zookeeper/conf/zoo.cfg',
    config: ['maxSessionTimeout=40000', 'autopurge.purgeInterval=1', 'autopurge.snapRetainCount=10'],
    listsClientPort: true,
    whitelist: 'srvr, mntr, ruok',
    logLevel: 'ERROR',
  },
  pravega: {
    name: 'zookeeper',
    container: 'zookeeper',
    labels: { app: 'zookeeper', release: 'zookeeper', kind: 'ZookeeperMember' },
    user: 0,
    hasReadOnlyRoot: false,
    headlessService: 'zookeeper-headless',
    clientService: 'zookeeper-client',
    servicePortPrefix: 'tcp-',
    ports: { client: 2181, quorum: 2888, 'leader-election': 3888, metrics: 7000, 'admin-server': 8080 },
    tlsPort: 2281,
    claim: { name: 'data', mountPath: '/data' },
    workingFolder: '/',
    dataDir: '/data',
    configFile: '/data/conf/zoo.cfg',
    config: ['standaloneEnabled=false', 'reconfigEnabled=true', 'skipACL=yes', 'autopurge.purgeInterval=1'],
    listsClientPort: true,
    whitelist: 'cons, envi, conf, crst, srvr, stat, mntr, ruok',
    logLevel: 'INFO',
  },
  pulsar: {
    name: 'pulsar-zookeeper',
    container: 'pulsar-zookeeper',
    labels: { app: 'pulsar', release: 'pulsar', cluster: 'pulsar', component: 'zookeeper' },
    user: 10_000,
    hasReadOnlyRoot: false,
    headlessService: 'pulsar-zookeeper',
    clientService: undefined,
    servicePortPrefix: '',
    ports: { http: 8000, client: 2181, follower: 2888, 'leader-election': 3888 },
    tlsPort: 2281,
    claim: { name: 'pulsar-zookeeper-data', mountPath: '/pulsar/data' },
    workingFolder: '/pulsar',
    dataDir: 'data/zookeeper',
    configFile: '/pulsar/conf/zookeeper.conf',
    config: ['autopurge.purgeInterval=1'],
    listsClientPort: false,
    whitelist: '*',
    logLevel: 'INFO',
  },
} as const satisfies Record<string, Layout>;
