/** Reads elections and Zab phases from one member's log, in the format of ZooKeeper 3.8 and 3.9. Pure. */
import { epochOf, formatHex } from '../../../zookeeper/index.js';
import { formatMemberIds } from '../../../runtime/text/member-ids.js';
import type { LineFields } from '../line-fields.js';

export interface ZabStep {
  readonly kind: 'lost' | 'election' | 'vote' | 'discovery' | 'synchronization' | 'epoch' | 'broadcast';
  readonly text: string;
}

interface Vote {
  readonly leader: number;
  readonly round: number;
  readonly epoch: number;
  readonly zxid: bigint;
}

/**
 * Matches a vote. A member also sends its votes to itself, and a separate thread logs each vote when it arrives. The
 * election may be over by then, so `my state` can be any state.
 */
const VOTE =
  /^Notification: my state:\w+; n\.sid:(\d+), n\.state:LOOKING, n\.leader:(\d+), n\.round:(0x[\da-f]+), n\.peerEpoch:(0x[\da-f]+), n\.zxid:(0x[\da-f]+),/;
const PEER = /^(?:Notification: my state:\w+; n\.sid:|Cannot open (?:secure )?channel to |Follower sid: )(\d+)/;

const SYNC_DESCRIPTIONS: Readonly<Record<string, string>> = {
  'Getting a diff': 'DIFF, receives the missing transactions up to',
  'Getting a snapshot': 'SNAP, receives a full snapshot at',
  'Truncating log': 'TRUNC, discards its transactions after',
};

type Rule = readonly [RegExp, (match: readonly string[], thread: string) => ZabStep | undefined];

export class ZabReader {
  /** The members that the log mentions. */
  readonly peers = new Set<number>();
  #id: number | undefined;
  /** Whether any line had a known layout. */
  #hasKnownLayout = false;
  /** Whether any line had the level INFO, at which a server logs its elections. */
  #hasInfo = false;
  /** The learners of a leader, by the thread that serves each. */
  readonly #learners = new Map<string, string>();
  #ownVote: Vote | undefined;
  #lastVote: Vote | undefined;
  #isElecting = false;

  /** The rules match only at the start of a message, because clients can inject text into a log. */
  readonly #rules: readonly Rule[] = [
    [
      VOTE,
      ([from, leader, round, epoch, zxid = '0']) =>
        Number(from) === this.#id
          ? this.#readVote({ leader: Number(leader), round: Number(round), epoch: Number(epoch), zxid: BigInt(zxid) })
          : undefined,
    ],
    [
      /^New election\. My id = +\d+, proposed zxid=(0x[\da-f]+)/,
      ([zxid]) => {
        this.#ownVote = undefined;
        this.#lastVote = undefined;
        this.#isElecting = true;
        return { kind: 'election', text: `election: votes for itself, with zxid ${zxid}` };
      },
    ],
    [
      /^(LEADING|FOLLOWING) - LEADER ELECTION TOOK - (\d+)/,
      ([role, ms]) => {
        // If the leadership was handed over without an election, the logged number is the uptime of the host, not the
        // duration of an election.
        const took = this.#isElecting ? `, after an election of ${ms} ms` : '';
        this.#isElecting = false;
        return { kind: 'discovery', text: `discovery: ${role === 'LEADING' ? 'leads' : 'follows'}${took}` };
      },
    ],
    [
      /^Successfully connected to leader, using address: (\S+)/,
      ([address = '']) => ({ kind: 'discovery', text: `discovery: connected to ${describeServer(address)}` }),
    ],
    [/^Follower sid: (\d+) /, ([id = ''], thread) => void this.#learners.set(thread, id)],
    [
      /^(Getting a diff|Getting a snapshot|Truncating log) [a-z ]+ (0x[\da-f]+)/,
      ([method = '', zxid]) => ({
        kind: 'synchronization',
        text: `synchronization: ${SYNC_DESCRIPTIONS[method]} ${zxid}`,
      }),
    ],
    [
      /^Have quorum of supporters, sids: \[ ?\[([\d, ]+)\].* zxid: (0x[\da-f]+)/,
      ([ids = '', zxid = '0']) => ({
        kind: 'epoch',
        text: `epoch ${epochOf(BigInt(zxid))} starts, with ${formatMemberIds(ids.split(',').map(Number))}`,
      }),
    ],
    [
      /^Peer state changed: (\w+)ing - broadcast$/,
      ([role]) => ({ kind: 'broadcast', text: `broadcast: serves as ${role}er` }),
    ],
    [
      /^Disconnected from leader \(with address: ([^)]+)\)/,
      ([address = '']) => ({
        kind: 'lost',
        text: `lost its leader${address === 'null' ? '' : `, ${describeServer(address)}`}`,
      }),
    ],
    [
      /^\*+ GOODBYE (?:sid:\d+ )?(?:[^\s/]*\/)?(\S+)/,
      ([address], thread) => {
        // Some layouts have no thread.
        const id = thread === '' ? undefined : this.#learners.get(thread);
        this.#learners.delete(thread);
        const learner = /^[^/]*\/(.+:\d+)$/.exec(thread)?.[1] ?? address;
        return { kind: 'lost', text: `lost ${id === undefined ? `the member at ${learner}` : `member ${id}`}` };
      },
    ],
    [/^Shutdown called\. For the reason ([^,]+)/, ([reason]) => ({ kind: 'lost', text: `stops leading: ${reason}` })],
  ];

  /**
   * All patterns combined into one. Most lines match no pattern, and one combined test rules them out much faster than
   * testing each pattern.
   */
  readonly #anyPattern = new RegExp(
    `^(?:${[PEER, ...this.#rules.map(([pattern]) => pattern)].map(({ source }) => source).join('|')})`,
  );

  /** If no id is passed, the reader uses the first one that the log shows. */
  constructor(id?: number) {
    this.#id = id;
  }

  read(fields: LineFields | undefined): ZabStep | undefined {
    if (fields === undefined) return undefined;
    const { level, thread, logger, message, memberId } = fields;
    // Without a thread or a logger field, zkd cannot know where the message starts.
    this.#hasKnownLayout ||= thread !== '' || logger !== '';
    this.#hasInfo ||= level === 'INFO';
    this.#id ??= memberId;
    if (!this.#anyPattern.test(message)) return undefined;
    const peer = PEER.exec(message)?.[1];
    if (peer !== undefined) this.peers.add(Number(peer));
    for (const [pattern, toStep] of this.#rules) {
      const match = pattern.exec(message);
      if (match) return toStep(match.slice(1), thread);
    }
    return undefined;
  }

  /**
   * Returns why the log may not show all steps, or undefined if there is no such reason. The text completes "The log of
   * member 1 ...".
   */
  describeGap(): string | undefined {
    if (!this.#hasKnownLayout) return 'has no lines in a layout that zkd recognizes, or its log level hides them';
    return this.#hasInfo ? undefined : 'has no INFO lines, so its log level may hide elections';
  }

  /**
   * Returns a step if the member has changed its vote. Repeated votes are ignored, and so are votes of earlier rounds
   * that arrive late. In each new round, a member first votes for itself again.
   */
  #readVote(vote: Vote): ZabStep | undefined {
    const last = this.#lastVote;
    if (last && vote.round < last.round) return undefined;
    this.#lastVote = vote;
    if (vote.leader === this.#id) this.#ownVote = vote;
    if (vote.leader === (last?.leader ?? this.#id)) return undefined;
    if (vote.leader === this.#id) return { kind: 'vote', text: `votes for itself again in round ${vote.round}` };
    const reason = explainVote(vote, last?.round === vote.round ? last : this.#ownVote);
    return { kind: 'vote', text: `votes for member ${vote.leader} in round ${vote.round}${reason && `: ${reason}`}` };
  }
}

function explainVote(vote: Vote, other: Vote | undefined): string {
  if (!other || vote.epoch < other.epoch) return '';
  if (vote.epoch > other.epoch) return `higher epoch, ${vote.epoch} against ${other.epoch}`;
  if (vote.zxid > other.zxid) return `higher zxid, ${formatHex(vote.zxid)} against ${formatHex(other.zxid)}`;
  return vote.zxid === other.zxid && vote.leader > other.leader ? 'same epoch and zxid, higher id' : '';
}

/**
 * Describes the server at an address. On a swarm, the address contains the name of the host instead of the name of the
 * member.
 */
function describeServer(address: string): string {
  const [, id] = /^zkd-[^/]+-(\d+)\//.exec(address) ?? [];
  return id === undefined ? `the member on ${address.split('/')[0] || address}` : `member ${id}`;
}
