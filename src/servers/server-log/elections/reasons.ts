/** Finds out why members left their quorum, from what all members logged around that time. Pure. */
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import type { LogEntry } from '../entries.js';
import type { LogKind } from '../patterns/pattern.js';
import { showsExit } from '../server-state.js';
import type { MemberHistory } from './member-history.js';
import type { Suggestion } from '../../../runtime/text/suggestion.js';

export interface Reason {
  /**
   * `restart` and `reconfig` are intended. `stop` may be a restart or a crash of a member whose log is missing.
   * `timeout` is only the symptom. The other kinds are causes.
   */
  readonly kind: LogKind | 'restart' | 'reconfig' | 'stop' | 'timeout' | 'crash' | 'rollover' | 'network';
  /** The text that completes "because ...". */
  readonly cause: string;
  readonly fix?: Suggestion;
}

/** The time at which members left their quorum, and what is known about all members. */
interface Scene {
  readonly timeMs: number;
  readonly members: readonly MemberHistory[];
}

/** Members notice the same event a few ticks apart, and their clocks differ slightly. */
export const SAME_EVENT_MS = 5000;
/** How long a fault or a startup can take to show its effect on the other members. */
const AFTERMATH_MS = 30_000;
/** How long a restart takes at most, including the creation of a container or a pod. */
const MAX_RESTART_MS = 120_000;
/** A member that runs notices the loss of its quorum at most this much later than the others. */
const MAX_NOTICE_MS = 3000;

const ROLLOVER = /zxid lower 32 bits have rolled over/;
const RECONFIG = /changes proposed in reconfig|Suggested leader: \d/;
const CANNOT_CONNECT = String.raw`Cannot open (?:secure )?channel to (?<peer>\d+) .*\n.*`;
const PEER_STOPPED = new RegExp(`${CANNOT_CONNECT}(?:Connection refused|UnknownHostException)`);
/** The connection for votes ends only with the process, unlike that to the leader. */
const PEER_CLOSED = /Connection broken for id (?<peer>\d+),.{0,500}\n.{0,500}(?:EOFException|Connection reset)/;
const PEER_UNREACHABLE = new RegExp(
  `${CANNOT_CONNECT}(?<error>No route to host|Network is unreachable|[Cc]onnect timed out)`,
);
const CHECK_NETWORK = 'Check the network and the firewalls between the members, and whether their hosts were running';

/** The rules in the order of their precedence: a cause comes before its effects, such as a restart after a crash. */
const RULES: readonly ((scene: Scene) => Reason | undefined)[] = [
  findRollover,
  findFailure,
  findStall,
  findCrash,
  findReconfig,
  findRestart,
  findPause,
  findFreeze,
  findNetworkFault,
  findTimeout,
  findStop,
];

/** Returns why members left their quorum at this time, or undefined if nothing shows it. */
export function findReason(timeMs: number, members: readonly MemberHistory[]): Reason | undefined {
  for (const rule of RULES) {
    const reason = rule({ timeMs, members });
    if (reason) return reason;
  }
  return undefined;
}

/** Returns a test for events from `beforeMs` before the scene to `afterMs` after it. */
const isAround =
  (scene: Scene, beforeMs = SAME_EVENT_MS, afterMs = SAME_EVENT_MS) =>
  ({ timeMs }: { readonly timeMs: number }): boolean =>
    timeMs >= scene.timeMs - beforeMs && timeMs <= scene.timeMs + afterMs;

function findMessage(scene: Scene, regex: RegExp, afterMs = SAME_EVENT_MS): RegExpExecArray | undefined {
  const entries = scene.members.flatMap((member) => member.entries.filter(isAround(scene, SAME_EVENT_MS, afterMs)));
  return entries.map(({ text }) => regex.exec(text)).find((match) => match !== null);
}

const selectTimeouts = (scene: Scene): LogEntry[] =>
  scene.members.flatMap(({ timeouts }) => timeouts.filter(isAround(scene)));

function findRollover(scene: Scene): Reason | undefined {
  if (!findMessage(scene, ROLLOVER)) return undefined;
  return {
    kind: 'rollover',
    cause: 'the leader had used all zxids of its epoch',
    fix: 'ZooKeeper starts a new epoch after 2^32 writes. If that happens too often, reduce the writes of the clients',
  };
}

function findFailure(scene: Scene): Reason | undefined {
  for (const { name, faults } of scene.members) {
    const fault = faults.filter(isAround(scene, AFTERMATH_MS)).find(({ durationMs }) => durationMs === 0);
    if (fault) return { kind: fault.kind, cause: `${name} logged that ${fault.cause}`, fix: fault.fix };
  }
  return undefined;
}

/** A server logs a stall when it is over, which may be long after the others have given up on it. */
export function findStall({ timeMs, members }: Scene): Reason | undefined {
  const stalls = members
    .flatMap(({ name, faults }) => faults.map((fault) => ({ ...fault, name })))
    .filter((fault) => fault.timeMs - fault.durationMs < timeMs && timeMs <= fault.timeMs + SAME_EVENT_MS)
    .filter(({ durationMs }) => durationMs > 0)
    .sort((a, b) => b.durationMs - a.durationMs);
  const [longest] = stalls;
  if (!longest) return undefined;
  // The duration of an fsync includes any pause during it, which is no fault of the disk.
  const pause = stalls.find(({ name, kind }) => name === longest.name && kind === 'jvm-pause');
  const { name, kind, cause, fix } = pause && pause.durationMs > longest.durationMs / 2 ? pause : longest;
  return { kind, cause: `${name} logged that ${cause}`, fix };
}

function findCrash(scene: Scene): Reason | undefined {
  for (const member of scene.members) {
    const { name, entries, processEvents } = member;
    const fix = `Read the log of ${name} before that time, and check its memory limit`;
    const event = processEvents
      .filter(isAround(scene, AFTERMATH_MS, AFTERMATH_MS))
      .find(({ crash, timeMs }) => crash && !showsActivity(member, timeMs, scene));
    if (event) return { kind: 'crash', cause: `${name} ${event.crash}`, fix };
    if (entries.filter(isAround(scene)).some(showsExit))
      return { kind: 'crash', cause: `${name} exited with an error`, fix: `Read the log of ${name} before that time` };
  }
  return undefined;
}

function findReconfig(scene: Scene): Reason | undefined {
  return findMessage(scene, RECONFIG) && { kind: 'reconfig', cause: 'the members were reconfigured' };
}

/** Finds the member that was down at that time, or had only just started. */
function findRestart(scene: Scene): Reason | undefined {
  const afterMs = findMessage(scene, PEER_STOPPED) ? Infinity : MAX_RESTART_MS;
  // A timeout shortly after a startup is not the effect of that startup.
  const beforeMs = selectTimeouts(scene).length > 0 ? 0 : AFTERMATH_MS;
  const restarts = scene.members.flatMap((member) =>
    member.processEvents
      .filter(isAround(scene, beforeMs, afterMs))
      .filter(({ timeMs }) => !showsActivity(member, timeMs, scene))
      .map(({ timeMs }) => ({ name: member.name, distanceMs: Math.abs(timeMs - scene.timeMs) })),
  );
  const [nearest] = restarts.sort((a, b) => a.distanceMs - b.distanceMs);
  return nearest && { kind: 'restart', cause: `${nearest.name} was stopped or started` };
}

/** Returns whether a member was running normally between its start or exit and the scene, so the two are unrelated. */
function showsActivity({ arrivals, entries }: MemberHistory, eventMs: number, scene: Scene): boolean {
  if (eventMs < scene.timeMs)
    return arrivals.some((timeMs) => timeMs > eventMs && timeMs < scene.timeMs - MAX_NOTICE_MS);
  if (arrivals.some((timeMs) => timeMs > scene.timeMs && timeMs < eventMs)) return true;
  return entries.some(
    ({ level, timeMs }) => level !== '' && timeMs > scene.timeMs + MAX_NOTICE_MS && timeMs < eventMs - MAX_NOTICE_MS,
  );
}

/** Finds a member that is paused, and has not logged anything since the others left it behind. */
function findPause({ timeMs, members }: Scene): Reason | undefined {
  const paused = members.find(({ isPaused, entries }) => isPaused && !entries.some((entry) => entry.timeMs > timeMs));
  return paused && { kind: 'jvm-pause', cause: `${paused.name} was paused`, fix: `Resume ${paused.name}` };
}

/** Finds a member that logged nothing while another gave up on it, and that noticed the loss only later. */
function findFreeze(scene: Scene): Reason | undefined {
  for (const member of scene.members) {
    const wakeMs = member.departures.find((timeMs) => timeMs >= scene.timeMs);
    if (wakeMs === undefined) continue;
    const silentSinceMs = member.entries.findLast(({ timeMs }) => timeMs < wakeMs - MAX_NOTICE_MS)?.timeMs ?? Infinity;
    const timeout = scene.members
      .flatMap(({ timeouts }) => timeouts)
      .filter(isAround(scene, MAX_RESTART_MS))
      .find(({ timeMs }) => timeMs > silentSinceMs && timeMs < wakeMs - MAX_NOTICE_MS);
    if (!timeout) continue;
    const delay = formatDurationMs(1000 * Math.round((wakeMs - timeout.timeMs) / 1000));
    return {
      kind: 'jvm-pause',
      cause: `${member.name} did not respond and noticed that only ${delay} later, so its JVM or its host was probably paused`,
      fix: 'Look for swapping, a CPU limit, or a heap that is too small. With jvm.pause.monitor=true, a server logs its pauses',
    };
  }
  return undefined;
}

function findNetworkFault(scene: Scene): Reason | undefined {
  const timeouts = selectTimeouts(scene).filter(({ text }) => text.includes('Read timed out'));
  if (timeouts.length === 0) return undefined;
  const followerTimeouts = timeouts.filter(({ message }) => message.startsWith('Exception when'));
  if (followerTimeouts.length > 0 && followerTimeouts.length < timeouts.length) {
    const cause = 'the leader and a follower both waited for each other in vain, so the network between them was lost';
    return { kind: 'network', cause, fix: CHECK_NETWORK };
  }
  const { peer, error } = findMessage(scene, PEER_UNREACHABLE, AFTERMATH_MS)?.groups ?? {};
  if (peer === undefined) return undefined;
  return { kind: 'network', cause: `member ${peer} was unreachable (${error})`, fix: CHECK_NETWORK };
}

function findTimeout(scene: Scene): Reason | undefined {
  if (selectTimeouts(scene).length === 0) return undefined;
  return { kind: 'timeout', cause: 'a member did not respond within syncLimit, for a reason that no log shows' };
}

function findStop(scene: Scene): Reason | undefined {
  const peer = (findMessage(scene, PEER_CLOSED) ?? findMessage(scene, PEER_STOPPED))?.groups?.['peer'];
  if (peer === undefined) return undefined;
  return {
    kind: 'stop',
    cause: `member ${peer} was stopped or has crashed`,
    fix: `Unless you stopped member ${peer}, read its log and its exit code`,
  };
}
