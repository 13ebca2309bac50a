/** A model of Zab's elections, syncs and broadcasts. The comments name the methods of ZooKeeper that a rule is from. */
import { compare } from '../../../src/runtime/compare.js';
import { counterOf, epochOf } from '../../../src/zookeeper/four-letter-words.js';
import type { Effect } from '../../../src/zookeeper/files/logged-range.js';
import type { Random } from './random.js';
import { historyOf, Server, type Txn } from './server.js';

export const SYNC_LIMIT_MS = 10_000;

export class Ensemble {
  readonly servers: Server[];
  /** What has happened, for the message of a failure. */
  readonly events: string[] = [];
  leader: Server | undefined;
  hadAccident = false;
  nowMs = Date.UTC(2026, 0, 1);

  constructor(
    readonly random: Random,
    { voters, observers }: { voters: number; observers: number },
  ) {
    this.servers = Array.from(
      { length: voters + observers },
      (_, index) => new Server(`zk${index + 1}`, index >= voters),
    );
  }

  get voters(): Server[] {
    return this.servers.filter(({ isObserver }) => !isObserver);
  }

  get quorum(): number {
    return Math.floor(this.voters.length / 2) + 1;
  }

  get serving(): Server[] {
    return this.servers.filter(({ state }) => state === 'serving');
  }

  note(event: string, servers: readonly Server[] = []): void {
    this.events.push(`${event} ${servers.map(({ name }) => name).join()}`);
  }

  /** Runs the first server alone, which counts in epoch 0. */
  startStandalone(server: Server): void {
    server.start();
    server.state = 'serving';
    this.leader = server;
    this.note('standalone', [server]);
  }

  pickEffect(writeShare: number): Effect {
    if (!this.random.chance(writeShare)) return 'none';
    return this.random.chance(0.2) ? 'acl' : 'znodes';
  }

  /** Logs a transaction on the leader and on these servers. */
  propose(loggers: readonly Server[], { pauseMs = 0, effect }: { pauseMs?: number; effect: Effect }): Txn {
    const { leader } = this;
    if (!leader) throw new Error('There is no leader');
    this.nowMs += pauseMs;
    const { nowMs: timeMs, hadAccident: followsAccident } = this;
    const txn = { zxid: leader.zxid + 1n, timeMs, effect, parent: leader.tree, followsAccident, isAcknowledged: false };
    for (const server of new Set([leader, ...loggers])) server.log(txn);
    return txn;
  }

  /** Commits transactions on all serving members, including the observers. */
  write(count: number, { maxPauseMs = 60_000, writeShare = 0.7 } = {}): void {
    const { random } = this;
    for (let index = 0; index < count; index += 1) {
      const options = { pauseMs: random.below(maxPauseMs), effect: this.pickEffect(writeShare) };
      this.propose(this.serving, options).isAcknowledged = true;
      for (const server of this.serving) if (random.chance(0.04)) server.rollLog();
    }
    this.note(`committed up to 0x${this.leader?.zxid.toString(16)} on`, this.serving);
  }

  loseLeader(): void {
    for (const server of this.serving) server.state = 'looking';
    this.leader = undefined;
    this.nowMs += 2000 + this.random.below(20_000);
  }

  /** FastLeaderElection.totalOrderPredicate, and the snapshot of ZooKeeperServer.loadData. */
  chooseLeader(participants: readonly Server[]): Server {
    for (const server of participants) server.start();
    const voters = participants.filter(({ isObserver }) => !isObserver);
    const leader = voters.toSorted((a, b) => a.currentEpoch - b.currentEpoch || compare(a.zxid, b.zxid)).at(-1);
    if (!leader) throw new Error('There is no voter');
    leader.takeSnapshot();
    return leader;
  }

  /** Leader.lead and Leader.startZkServer. */
  elect(participants: readonly Server[]): void {
    this.loseLeader();
    const leader = this.chooseLeader(participants);
    const epoch = Math.max(...participants.map(({ acceptedEpoch }) => acceptedEpoch)) + 1;
    Object.assign(leader, { state: 'serving', currentEpoch: epoch, acceptedEpoch: epoch });
    this.leader = leader;
    this.note(`epoch ${epoch} from 0x${leader.zxid.toString(16)} led by`, [leader]);
    for (const server of participants) if (server !== leader) this.join(server);
    leader.zxid = BigInt(epoch) << 32n;
    // A quorum now has the leader's proposals, so they are committed, and clients can read them.
    for (const txn of historyOf(leader.tree)) txn.isAcknowledged = true;
  }

  /** LearnerHandler.syncFollower. Whether a DIFF or a TRUNC is possible depends on what the leader has in memory. */
  join(server: Server, { needsSnapshot = false } = {}): void {
    const { leader, random } = this;
    if (!leader) throw new Error('There is no leader');
    server.start();
    const history = historyOf(leader.tree);
    const isAncestor = server.tree === undefined || history.includes(server.tree);
    const missing = history.slice(server.tree ? history.indexOf(server.tree) + 1 : 0);
    const mode = needsSnapshot ? 'SNAP' : this.#chooseSync(server, leader, isAncestor, missing);
    if (mode === 'DIFF') for (const txn of missing) server.log(txn);
    if (mode === 'TRUNC' && leader.tree) server.truncate(leader.tree);
    if (mode === 'SNAP') {
      server.tree = leader.tree;
      // A server that is ahead gets a snapshot only from a leader that is already in the new epoch.
      server.zxid = leader.zxid < server.zxid ? BigInt(leader.currentEpoch) << 32n : leader.zxid;
      server.takeSnapshot();
    }
    Object.assign(server, { state: 'serving', currentEpoch: leader.currentEpoch, acceptedEpoch: leader.currentEpoch });
    this.nowMs += random.below(1000);
    this.note(`${mode} to 0x${server.zxid.toString(16)} on`, [server]);
  }

  #chooseSync(server: Server, leader: Server, isAncestor: boolean, missing: readonly Txn[]) {
    if (isAncestor && missing.length === 0)
      return server.zxid === leader.zxid || this.random.chance(0.7) ? 'DIFF' : 'SNAP';
    const logged = new Set(leader.logs.flatMap(({ txns }) => txns));
    if (isAncestor) return missing.every((txn) => logged.has(txn)) && this.random.chance(0.6) ? 'DIFF' : 'SNAP';
    // LearnerHandler.queueCommittedProposals: "We cannot send TRUNC that cross epoch boundary."
    const tip = leader.tree;
    const isAhead =
      tip !== undefined && historyOf(server.tree).includes(tip) && epochOf(tip.zxid) === epochOf(server.zxid);
    const canTruncate = isAhead && counterOf(server.zxid) !== 0n && (server.snapshots.at(-1)?.zxid ?? 0n) <= tip.zxid;
    return canTruncate && (leader.zxid < server.zxid || this.random.chance(0.7)) ? 'TRUNC' : 'SNAP';
  }
}
