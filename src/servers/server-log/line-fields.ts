/** Splits a line of a log into its fields. Pure. */
import { TIMESTAMP } from '../../runtime/text/log-time.js';
import { findTimestamp, normalizeLevel, parseAnyLayout, type LayoutFields } from './any-layout.js';

export interface LineFields extends LayoutFields {
  /** The id of the server, if this line shows it. */
  readonly memberId: number | undefined;
}

const TIME = String.raw`\[?(?<timestamp>${TIMESTAMP})\]?`;
const LEVEL = '(?<level>TRACE|DEBUG|INFO|WARN|ERROR|FATAL)';
const LOGGER = String.raw`(?<logger>\w+\.[\w.$]+)`;

const GROUP_NAME = /(?<=\()\?<(\w+)>/g;

/**
 * Compiles a layout with numbered instead of named groups, because creating an object of groups for each line is slow.
 */
function compileLayout(source: string) {
  const names = Array.from(source.matchAll(GROUP_NAME), ([, name]) => name);
  // A field that is missing from the layout maps to the empty group at the end.
  const groupOf = (name: string): number => 1 + (names.includes(name) ? names.indexOf(name) : names.length);
  return {
    pattern: new RegExp(`^${source.replace(GROUP_NAME, '')}()$`, 's'),
    timestamp: groupOf('timestamp'),
    level: groupOf('level'),
    thread: groupOf('thread'),
    logger: groupOf('logger'),
    message: groupOf('message'),
    myid: groupOf('myid'),
  };
}

/** The layouts of the common distributions. Every capturing group must have a name. */
const LAYOUTS = [
  // Apache, the official image and Bitnami; Debian omits the id
  String.raw`${TIME} (?:\[myid:(?<myid>[^\]]*)\] )?- ${LEVEL} +\[(?<thread>.*?)(?::(?<logger>[\w.$?]+)@[\d?-]+)?\] - (?<message>.*)`,
  // Confluent and Kafka; Strimzi adds the thread
  String.raw`${TIME} ${LEVEL} +(?<message>.*) \(${LOGGER}\)(?: \[(?<thread>.*)\])?\s*`,
  // The defaults of logback and log4j 2, as in Pulsar
  String.raw`(?:${TIME}|[\d:.,]+) \[(?<thread>.*?)\] ${LEVEL} +${LOGGER} +--? (?<message>.*)`,
  // Hadoop distributions
  String.raw`${TIME} ${LEVEL} +(?:\[(?<thread>.*?)\] )?${LOGGER}: (?<message>.*)`,
].map(compileLayout);

/** The layout of ClickHouse Keeper. Its logger can be the signature of a function. */
const KEEPER_LAYOUT = /^([\d.]{10} [\d:.]+) \[ *(\d+) *\] \{[^}]*\} <(\w+)> (.*?): (.*)$/s;

const NUMBER = /^\d+$/;
const ID_IN_THREAD = /^\w+\[myid=(\d+)\]/;
/** Matches the server's id. The match must be at the start of a message, because clients can inject text into a log. */
const ID_IN_MESSAGE = /^(?:New election\. My id = +|Starting quorum peer, myid=)(\d+)/;

/** Parses a log line. Returns undefined if it has no level, like the lines of a stack trace or a start script. */
export function parseLineFields(line: string): LineFields | undefined {
  for (const layout of LAYOUTS) {
    const fields = layout.pattern.exec(line);
    if (fields === null) continue;
    const timestamp = fields[layout.timestamp] ?? '';
    const level = fields[layout.level] ?? '';
    const thread = fields[layout.thread] ?? '';
    const logger = fields[layout.logger] ?? '';
    const message = fields[layout.message] ?? '';
    const memberId = findMemberId(fields[layout.myid] ?? '', thread, message);
    return { timestamp, level, thread, logger, message, memberId };
  }
  const fields = parseKeeperLayout(line) ?? parseAnyLayout(line);
  return fields && { ...fields, memberId: findMemberId('', fields.thread, fields.message) };
}

function parseKeeperLayout(line: string): Omit<LineFields, 'memberId'> | undefined {
  const [, time, thread = '', level = '', logger = '', message = ''] = KEEPER_LAYOUT.exec(line) ?? [];
  if (time === undefined) return undefined;
  return { timestamp: findTimestamp(time), level: normalizeLevel(level), thread, logger, message };
}

function findMemberId(myid: string, thread: string, message: string): number | undefined {
  const id = NUMBER.test(myid) ? myid : (ID_IN_THREAD.exec(thread) ?? ID_IN_MESSAGE.exec(message))?.[1];
  return id === undefined ? undefined : Number(id);
}

const SERVER_PACKAGE = /\bo(?:rg)?\.a(?:pache)?\.z(?:ookeeper)?\.s(?:erver)?\./;
/** Matches the server's classes by name, because the usual log layout before ZooKeeper 3.8 omits the package. */
const SERVER_CLASS =
  /^(?:Quorum|Leader|Learner|Follower|Observer|FastLeaderElection|ZooKeeperServer|N(?:IO|etty)ServerCnxn|File(?:Txn|Snap)|SessionTrackerImpl|(?:Prep|Sync|Final)RequestProcessor|DatadirCleanupManager|PurgeTxnLog)/;

/** Matches the server's threads, in which classes that clients have too, such as those for TLS, may log. */
const SERVER_THREAD = /^(?:QuorumPeer|QuorumConnectionThread|ListenerHandler|LearnerHandler|NIOServerCxn)/;

const KEEPER_CLASS = /^Raft|Keeper(?:Server|Dispatcher|TCPHandler|State|Log|Snapshot|Context|Storage)|^Changelog$/;

/** Returns whether a ZooKeeper server wrote the line. Lines of ZooKeeper's client library do not count. */
export function isServerLine(line: string, fields: LineFields | undefined): boolean {
  if (SERVER_THREAD.test(fields?.thread ?? '')) return true;
  if (fields === undefined || fields.logger === '') return SERVER_PACKAGE.test(line);
  return [SERVER_PACKAGE, SERVER_CLASS, KEEPER_CLASS].some((pattern) => pattern.test(fields.logger));
}

/** Matches the lines of start scripts, Java and systemd that name a server. */
const SERVER_MENTION =
  /ZooKeeper JMX|^JMX (?:en|dis)abled|^Using config: |Starting zookeeper|Launching zookeeper|zkServer|zkEnv|zoo\.cfg|org\/apache\/zookeeper\/server|QuorumPeerMain|\b(?:zookeeper|keeper)[\w-]*\.service\b|^\s*zookeeper [\d:.]+ |ZOO(?:KEEPER)?_[A-Z_]{1,40}\b.{0,60} (?:is|not|must)\b|^===> /i;

/** Returns whether a line is about a server, although the server itself may not have written it. */
export const mentionsServer = (line: string): boolean => SERVER_MENTION.test(line);
