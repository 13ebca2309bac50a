/** The options of a ZooKeeper on Kubernetes, and the names and the configuration that follow from them. */
import { LAYOUTS, type Layout } from './layouts.js';

export interface ZooKeeperOptions {
  /** A namespace has room for one ZooKeeper of each layout. */
  readonly namespace: string;
  /** The default is `bitnami`. */
  readonly layout?: keyof typeof LAYOUTS;
  /** The default is 3. */
  readonly size?: number;
  /** Additional lines of zoo.cfg. They override the layout's. */
  readonly config?: readonly string[];
  /** A quantity such as `384Mi`. By default there is no limit. */
  readonly memoryLimit?: string;
  /** The default is 128. */
  readonly heapMb?: number;
  readonly jvmFlags?: readonly string[];
  /** The default is `claim`. */
  readonly storage?: 'claim' | 'emptyDir';
  /** The node that has the local volume of each pod. A new claim gets an empty volume on `localhost`. */
  readonly nodes?: readonly string[];
  /** The client ports do not listen on loopback, so `kubectl port-forward` cannot reach them. */
  readonly listensOnPodAddress?: boolean;
  /** Adds the port `client-tls`, which requires a client certificate. With `only`, no object has the plain port. */
  readonly tls?: 'also' | 'only';
  readonly logLevel?: 'ERROR' | 'WARN' | 'INFO' | 'DEBUG';
  /** Puts the container `metrics` before that of ZooKeeper, so that kubectl selects the wrong one by default. */
  readonly hasSidecar?: boolean;
}

export interface Chart extends Omit<ZooKeeperOptions, 'layout'> {
  readonly layout: Layout;
  readonly pods: readonly string[];
}

export const CLIENT_PORT = 2181;
export const TLS_FOLDER = '/certs';

export function resolveChart(options: ZooKeeperOptions): Chart {
  const layout = LAYOUTS[options.layout ?? 'bitnami'];
  const pods = Array.from({ length: options.size ?? 3 }, (_, index) => `${layout.name}-${index}`);
  return { ...options, layout, pods };
}

export const podHostOf = ({ layout, namespace }: Chart, pod: string): string =>
  `${pod}.${layout.headlessService}.${namespace}.svc.cluster.local`;

export const serviceHostOf = ({ layout, namespace }: Chart): string =>
  `${layout.clientService}.${namespace}.svc.cluster.local`;

const plainPortOf = ({ layout }: Chart): number => layout.plainPort ?? CLIENT_PORT;

export const hasTls = ({ layout, tls }: Chart): boolean => (tls ?? layout.builtInTls) !== undefined;
export const requiresTls = ({ layout, tls }: Chart): boolean => tls === 'only' || layout.builtInTls === 'mutual';
/** Returns the port that clients in other pods use. */
export const servicePortOf = (chart: Chart): number => (requiresTls(chart) ? chart.layout.tlsPort : plainPortOf(chart));

/** Returns the ports of ZooKeeper's container by name. */
export function portsOf({ layout, tls }: Chart): Record<string, number> {
  const ports: Record<string, number> = { ...layout.ports };
  if (tls) ports['client-tls'] = layout.tlsPort;
  if (tls === 'only') delete ports['client'];
  return ports;
}

/** Returns zoo.cfg. inside/start-member.sh replaces `@POD_IP@`. */
export function renderZooCfg(chart: Chart): string {
  const { layout } = chart;
  const lines = [
    'tickTime=2000',
    'initLimit=10',
    'syncLimit=5',
    `dataDir=${layout.dataDir}`,
    'admin.enableServer=false',
    ...(layout.whitelist === undefined ? [] : [`4lw.commands.whitelist=${layout.whitelist}`]),
    ...layout.config,
    ...plainPortLines(chart),
    ...tlsLines(chart),
    ...serverLines(chart),
    ...weightLines(chart),
    ...(chart.config ?? []),
  ];
  // A line replaces an earlier one with the same key.
  const byKey = new Map(lines.map((line) => [line.split('=')[0], line]));
  const text = `${[...byKey.values()].join('\n')}\n`;
  return layout.escapesColons ? text.replaceAll(':', String.raw`\:`) : text;
}

function plainPortLines(chart: Chart): string[] {
  const port = `clientPort=${plainPortOf(chart)}`;
  if (chart.listensOnPodAddress) return [port, 'clientPortAddress=@POD_IP@'];
  return chart.layout.omitsClientPort ? [] : [port];
}

function tlsLines(chart: Chart): string[] {
  const { layout, listensOnPodAddress } = chart;
  if (!hasTls(chart)) return [];
  return [
    layout.builtInTls === 'unified' ? 'client.portUnification=true' : `secureClientPort=${layout.tlsPort}`,
    ...(listensOnPodAddress ? ['secureClientPortAddress=@POD_IP@'] : []),
    'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory',
    `ssl.keyStore.location=${TLS_FOLDER}/keystore.pem`,
    `ssl.trustStore.location=${TLS_FOLDER}/ca.crt`,
    'ssl.keyStore.type=PEM',
    'ssl.trustStore.type=PEM',
    'ssl.clientAuth=need',
  ];
}

function serverLines(chart: Chart): string[] {
  const { layout, pods } = chart;
  const isStandalone = pods.length === 1 && !layout.config.includes('standaloneEnabled=false');
  if (isStandalone) return [];
  const { headlessService, domain = 'svc.cluster.local', memberSuffix = '' } = layout;
  const suffix = chart.listensOnPodAddress ? '' : memberSuffix;
  const subdomain = `${headlessService}.${chart.namespace}.${domain}`;
  return pods.map((pod, index) => `server.${index + 1}=${pod}.${subdomain}:2888:3888${suffix}`);
}

function weightLines({ layout: { firstWeight }, pods }: Chart): string[] {
  if (firstWeight === undefined || pods.length === 1) return [];
  const ids = pods.map((_, index) => index + 1);
  return [`group.1=${ids.join(':')}`, ...ids.map((id) => `weight.${id}=${id === 1 ? firstWeight : 1}`)];
}
