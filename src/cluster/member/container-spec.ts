/** Describes the container of a member (for the reasons see ADR 2 and ADR 3). Pure. */
import type { ContainerSpec, PortBinding, VolumeMount } from '../../engine/index.js';
import { ADMIN_JAVA_OPTION, adminPortOf, hasAdminServer, INTERNAL_ADMIN_PORT } from '../model/admin-server.js';
import { omitsClientParts } from '../model/alias.js';
import { javaProperties } from '../model/custom-settings.js';
import { isSwitchedOn, WITHOUT_LAST_ZXID } from '../model/file-settings.js';
import { toReadOnlyMount } from '../model/host-files.js';
import { networkNames, serverLines, type DesiredMember } from '../model/members.js';
import { VOLUME_KINDS, volumeName, volumeTarget } from '../model/names.js';
import { toJavaArgument } from '../model/private-values.js';
import { memberLabels, volumeLabels, type EnsembleRecord } from '../model/record.js';
import type { Settings } from '../model/settings.js';
import { NON_HEAP_MEMORY_BYTES } from '../../runtime/java-memory.js';
import { JAVA_SECURITY, ZOOKEEPER_UID } from './files.js';
import { logLevelOptions } from './log-level.js';
import { DNS_OPTIONS, HOST_ALIASES } from './name-resolution.js';
import { MIB } from '../../runtime/bytes.js';

/**
 * Up to this heap size, a simpler garbage collector and compiler form the quorum sooner
 * (ADR 29).
 */
const SMALL_HEAP_BYTES = 1024 * MIB;
/** The initial heap size. It lets a server start without a garbage collection, and unused pages cost nothing. */
const INITIAL_HEAP_MIB = 64;

const COLLECTOR_OPTION = /-XX:\+Use(Serial|Parallel(Old)?|G1|Z|Shenandoah|Epsilon|ConcMarkSweep)GC\b/;
const MAX_HEAP_OPTION = /-Xmx|-XX:MaxHeapSize=/;
const DERIVED_MAX_HEAP_OPTION = /-XX:(?:(?:Max|Min|DefaultMax)RAM\w*|ErgoHeapSizeLimit|\+AggressiveHeap)/g;
const DERIVED_INITIAL_HEAP_OPTION = /-XX:InitialRAM\w+/g;

/**
 * Returns Java options for a fast startup. Options that conflict with `userOptions` are left out, because Java does not
 * start with two garbage collectors, or with an initial heap above the maximum.
 */
function quickStartOptions(heapMib: number, userOptions: string): string[] {
  return [
    ...(COLLECTOR_OPTION.test(userOptions) ? [] : ['-XX:+UseSerialGC']),
    // Compile methods only after five times as many calls as usual: most methods used at startup are not called again.
    '-XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=5',
    ...(MAX_HEAP_OPTION.test(userOptions) ? [] : [`-Xms${Math.min(INITIAL_HEAP_MIB, heapMib)}m`]),
    `-XX:MetaspaceSize=${INITIAL_HEAP_MIB}m`,
  ];
}

/** Warns about the options from which Java would derive a size of the heap, if zkd did not set that size. */
export function findHeapWarnings(userOptions: string, heapBytes: number): string[] {
  const setsInitialHeap = heapBytes <= SMALL_HEAP_BYTES && !MAX_HEAP_OPTION.test(userOptions);
  const patterns = [DERIVED_MAX_HEAP_OPTION, ...(setsInitialHeap ? [DERIVED_INITIAL_HEAP_OPTION] : [])];
  const names = patterns.flatMap((pattern) => userOptions.match(pattern) ?? []);
  return names.map((name) => `Java option ${name} is overridden by zkd, which sizes the heap with --heap`);
}

/** Returns a server's Java options. The user's options come last, so that they override zkd's. */
function javaOptions(settings: Settings, heapMib: number): string {
  const { heapBytes, set, secure, logLevel, javaOptions: userOptions } = settings;
  return [
    ...(heapBytes <= SMALL_HEAP_BYTES ? quickStartOptions(heapMib, userOptions ?? '') : []),
    `-Djava.security.properties=${JAVA_SECURITY}`,
    // A server that continues with a full heap can lose a write, and the "kill -9" of zkServer.sh cannot kill PID 1.
    '-XX:+ExitOnOutOfMemoryError',
    // zkServer.sh asks for a dump, which is as large as the heap and delays the exit. A path for it asks for one too.
    ...(userOptions?.includes('-XX:HeapDumpPath=') ? [] : ['-XX:-HeapDumpOnOutOfMemoryError']),
    // Without this option, Netty would reserve 60 MB more.
    ...(secure ? ['-Dio.netty.allocator.maxOrder=7'] : []),
    // Without digests, ZooKeeper 3.9 would mistake the digest in an older snapshot for the last zxid, and not start.
    ...(isSwitchedOn({ set, javaOptions: userOptions }, 'digest.enabled') === false ? [WITHOUT_LAST_ZXID] : []),
    ...logLevelOptions(logLevel),
    ...(hasAdminServer(settings) ? [ADMIN_JAVA_OPTION] : []),
    ...javaProperties(set).map(toJavaArgument),
    ...(userOptions === null ? [] : [userOptions.replaceAll(/\S+/g, toJavaArgument)]),
  ].join(' ');
}

function publishedPorts({ id, port, internalPort }: DesiredMember, settings: Settings): PortBinding[] {
  const client = { containerPort: internalPort, hostAddress: settings.bind, hostPort: port };
  const adminPort = adminPortOf(settings, id);
  if (adminPort === undefined) return [client];
  return [client, { containerPort: INTERNAL_ADMIN_PORT, hostAddress: settings.bind, hostPort: adminPort }];
}

function ownVolumes(member: DesiredMember, record: EnsembleRecord): VolumeMount[] {
  return VOLUME_KINDS.map((kind) => ({
    target: volumeTarget(kind),
    labels: volumeLabels(record, member, kind),
    noCopy: kind === 'conf',
    ...(record.settings.ephemeral ? {} : { volume: volumeName(record.cluster, member.id, kind) }),
  }));
}

/**
 * Describes the container of one member. Its restart policy is `no` until its configuration has been verified: if the
 * engine started it earlier, the image's entrypoint would create a standalone configuration.
 */
export function memberContainerSpec(
  member: DesiredMember,
  members: readonly DesiredMember[],
  record: EnsembleRecord,
  network: string,
): ContainerSpec {
  const { settings } = record;
  const heapMib = Math.floor(settings.heapBytes / MIB);
  return {
    name: member.container,
    hostname: member.container,
    image: record.image.id,
    user: `${ZOOKEEPER_UID}:${ZOOKEEPER_UID}`,
    env: {
      // The entrypoint reads these only if /conf/zoo.cfg or /data/myid is missing. They are a safety net, and other
      // tools recognise members by them.
      ZOO_MY_ID: String(member.id),
      ZOO_SERVERS: serverLines(members, omitsClientParts(record)).join(' '),
      ZK_SERVER_HEAP: String(heapMib),
      SERVER_JVMFLAGS: javaOptions(settings, heapMib),
      // Without this variable, zkServer.sh opens a JMX port to other hosts, with Java options that override the user's.
      // Java still starts JMX if the user's options ask for it.
      JMXDISABLE: 'true',
      HOSTALIASES: HOST_ALIASES,
    },
    labels: memberLabels(record, member),
    network,
    networkAliases: networkNames(member, settings),
    dnsOptions: DNS_OPTIONS,
    ports: publishedPorts(member, settings),
    mounts: [...ownVolumes(member, record), ...settings.volume.map(toReadOnlyMount)],
    // Podman cannot set the owner of a tmpfs, so it is world-writable. Only ZooKeeper runs in the container.
    tmpfs: { '/logs': 'mode=1777,size=64m' },
    restart: 'no',
    deferredRestart: settings.restart,
    memoryBytes: settings.memoryBytes ?? settings.heapBytes + NON_HEAP_MEMORY_BYTES,
    ...(settings.cpus === null ? {} : { cpus: settings.cpus }),
    pidsLimit: 1024,
    dropAllCapabilities: true,
    noNewPrivileges: true,
    logRotation: { maxSizeBytes: 10 * MIB, maxFiles: 3 },
  };
}
