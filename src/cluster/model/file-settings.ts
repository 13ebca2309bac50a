/** Finds the settings that decide how a server reads its snapshots and transaction logs. Pure. */
import { MIB } from '../../runtime/bytes.js';
import { isJavaProperty } from './server-settings.js';
import type { ExplicitSettings } from './settings.js';

type ServerProperties = Pick<ExplicitSettings, 'set' | 'javaOptions'>;

/** Java's default charset. ZooKeeper encodes the names of znodes with it when it computes their digests. */
export const CHARSET_PROPERTY = 'file.encoding';
/** Makes ZooKeeper 3.9 neither read nor write the last zxid of a snapshot, which it does not need to start. */
export const WITHOUT_LAST_ZXID = '-Dzookeeper.serializeLastProcessedZxid.enabled=false';
/** The limit of a temporary server, which is created before the largest transaction is known. */
const MAX_BUFFER_BYTES = 256 * MIB;
const MAX_HEAP_OPTION = /^(-Xmx|-XX:MaxHeapSize=)/;

/**
 * The switches with which a server may fail to load intact files, unless they have the values of the server that wrote
 * the files. Compression needs no setting, because ZooKeeper recognises it by the name of a snapshot.
 */
const FILE_SWITCHES = [
  // Snapshots and transactions end with a digest.
  'digest.enabled',
  // The end of a session lists its ephemeral znodes.
  'closeSessionTxn.enabled',
  // These two decide whether the owner of a znode is a session or a time to live.
  'extendedTypesEnabled',
  'emulate353TTLNodes',
  // Logs may be loaded without a snapshot.
  'snapshot.trust.empty',
] as const;

const splitOptions = ({ javaOptions }: ServerProperties): string[] => (javaOptions ?? '').split(/\s+/);

function findJavaOption(settings: ServerProperties, property: string): string | undefined {
  const prefix = `-D${property}=`;
  const option = splitOptions(settings).findLast((candidate) => candidate.startsWith(prefix));
  return option?.slice(prefix.length);
}

/** Returns the value that a server gets for a key of `--set` or for its charset, or undefined if it is not set. */
export function valueOfSetting(settings: ServerProperties, key: string): string | undefined {
  const { set = {} } = settings;
  if (key === CHARSET_PROPERTY) return findJavaOption(settings, key);
  if (isJavaProperty(key)) return findJavaOption(settings, key) ?? set[key];
  // ZooKeeper copies the keys of zoo.cfg into its Java properties, so they override the Java options.
  const property = `zookeeper.${key}`;
  return set[key] ?? findJavaOption(settings, property) ?? set[property];
}

/** Returns whether a switch is on, as Java parses it, or undefined if it is not set. */
export function isSwitchedOn(settings: ServerProperties, key: string): boolean | undefined {
  const value = valueOfSetting(settings, key);
  return value === undefined ? undefined : value.toLowerCase() === 'true';
}

/** Returns the Java options of a temporary server that loads the files of a server with these settings. */
export function temporaryServerOptions(source: ServerProperties): string {
  const switches = FILE_SWITCHES.flatMap((key) => {
    const isOn = isSwitchedOn(source, key);
    return isOn === undefined ? [] : [`-Dzookeeper.${key}=${isOn}`];
  });
  const charset = valueOfSetting(source, CHARSET_PROPERTY);
  return [
    '-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=5 -XX:+ExitOnOutOfMemoryError',
    // zkServer.sh asks for a dump, which is as large as the heap.
    '-XX:-HeapDumpOnOutOfMemoryError',
    ...splitOptions(source).filter((option) => MAX_HEAP_OPTION.test(option)),
    `-Djute.maxbuffer=${MAX_BUFFER_BYTES}`,
    // A server without digests would mistake a digest for the last zxid.
    WITHOUT_LAST_ZXID,
    ...switches,
    ...(charset === undefined ? [] : [`-D${CHARSET_PROPERTY}=${charset}`]),
  ].join(' ');
}
