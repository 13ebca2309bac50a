/**
 * Logs that real clients wrote, together with those of their servers. `test/soak/client-log-samples.test.ts` records
 * them with `provoke-clients.sh`, and `test/soak/application-logs.test.ts` records those of Kafka and Solr.
 * `../fixtures/captured/README.md` describes that of Flink.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { examineSavedLogs, type SavedLogs } from '../../../src/operations/doctor/examine/examine-saved-logs.js';

export const CLIENT_SAMPLES_FOLDER = join(import.meta.dirname, 'client-samples');

export const listClientSamples = (): string[] =>
  readdirSync(CLIENT_SAMPLES_FOLDER).map((file) => file.replace(/\.txt$/, ''));

/** Returns a sample in the format of `docker compose logs`, or only the lines of some services. */
export function readClientSample(name: string, ...services: readonly string[]): string {
  const lines = readFileSync(join(CLIENT_SAMPLES_FOLDER, `${name}.txt`), 'utf8').split('\n');
  const isSelected = (line: string): boolean => services.some((service) => line.startsWith(`${service} |`));
  return (services.length === 0 ? lines : lines.filter(isSelected)).join('\n');
}

export const examineText = (log: string): Promise<SavedLogs> =>
  examineSavedLogs(['-'], Readable.from([Buffer.from(log)]));

/** The clients whose logs do not show the family after which their sample is named. */
const OTHER_FAMILIES: Readonly<Record<string, string>> = {
  // kazoo's exceptions have no path.
  'missing-chroot kazoo': 'no-node',
  // This client runs on a Java that is too new for it.
  'unresolved-name java-3.4': 'old-client',
};

/** These samples have no known problem. The clients without a JAAS section connect anyway. */
const WITHOUT_PROBLEM = ['healthy', 'fatal', 'jaas-section'];

/** A sample is named `FAMILY` or `FAMILY.VARIANT`. */
export function expectedFamily(sample: string, client: string): string | undefined {
  const [family = ''] = sample.split('.');
  return WITHOUT_PROBLEM.includes(family) ? undefined : (OTHER_FAMILIES[`${sample} ${client}`] ?? family);
}

const FRAME = /^\S+ \|\s+(?:at |\.\.\. |File )/;
const SOURCE_CODE = /^kazoo \| {5}/;
const NOISE =
  /environment:|\|\s*$|value is|Setting -D|[cm]Zxid =|pZxid =|[cm]time =|[vV]ersion = \d|ephemeralOwner =|dataLength =|numChildren =|MacAddressUtil/;
const SERVER_INFO = /^zk\d \|.* - INFO /;
const RELEVANT_SERVER_INFO =
  /Reading configuration|inding to port|checkIntervalMs|LOOKING$|Peer state changed|UPTODATE|quorum of|Refusing|ession 0x|session = 0x|Starting server|LEADING|FOLLOWING/;
/** A client that retries repeats the same lines. */
const MAX_LINES_PER_CLIENT = 40;

/** Removes most stack frames, most of the servers' lines at level INFO, and the end of a long series of retries. */
export function trimClientSample(log: string): string {
  const lines = log.split('\n').filter((line) => line !== '' && !SOURCE_CODE.test(line));
  const isKept = (line: string, index: number): boolean => {
    if (FRAME.test(line)) return isFirstLibraryFrame(lines, index);
    return !NOISE.test(line) && (!SERVER_INFO.test(line) || RELEVANT_SERVER_INFO.test(line));
  };
  const counts = new Map<string, number>();
  const isWithinLimit = (line: string): boolean => {
    const [service = ''] = line.split(' ');
    counts.set(service, (counts.get(service) ?? 0) + 1);
    return service.startsWith('zk') || (counts.get(service) ?? 0) <= MAX_LINES_PER_CLIENT;
  };
  const kept = lines.filter(isKept).filter(isWithinLimit);
  return `${kept.map((line) => line.slice(0, 400).trimEnd()).join('\n')}\n`;
}

const APPLICATION_INFO = /^\S+ \S+ INFO /;
const RELEVANT_APPLICATION_INFO = /Session establishment|State change:|state\.change\.logger|ZkController|shut/;

/** Keeps the last of each kind of line that is a warning or about ZooKeeper's data, and adds a prefix of Compose. */
export function trimApplicationSample(application: string, log: string): string {
  const entries = log.split(/\n(?=\[?\d{4}-)/).map((entry) => entry.split('\n'));
  const kindOf = ([line = '']: readonly string[]): string => line.replace(/\S*\d\S*/g, '').slice(0, 120);
  const lastOfKind = new Map(entries.map((entry) => [kindOf(entry), entry]));
  const isRelevant = ([line = '']: readonly string[]): boolean =>
    !APPLICATION_INFO.test(line) || RELEVANT_APPLICATION_INFO.test(line);
  const kept = entries.filter((entry) => lastOfKind.get(kindOf(entry)) === entry && isRelevant(entry));
  const lines = kept.flat().filter((line) => /^(?!WARNING: )\S/.test(line) && !line.includes('SdkObservable'));
  return lines.map((line) => `${application} | ${line.slice(0, 600).trimEnd()}\n`).join('');
}

function isFirstLibraryFrame(lines: readonly string[], index: number): boolean {
  const start = lines.findLastIndex((line, other) => other < index && !FRAME.test(line)) + 1;
  return start + lines.slice(start).findIndex((line) => /at org\.apache\.|\/kazoo\/kazoo\//.test(line)) === index;
}
