/**
 * ZooKeeper servers for the containers of a FakeEngine. They read the configuration that zkd wrote into their volumes,
 * elect a leader among the running voters, execute `reconfig`, and respond to four-letter words like ZooKeeper 3.9.
 * Like real servers, they reject a transaction log without its snapshot, and a configuration that does not list them.
 * A test can make individual members misbehave.
 */
import { posix } from 'node:path';
import type { ContainerState, ExecOptions, ExecResult } from '../../src/engine/index.js';
import { ZkdError } from '../../src/errors.js';
import type { ProbeFailure } from '../../src/reasons.js';
import { formatEmptySnapshot } from '../../src/zookeeper/files/index.js';
import type { Address, FourLetterProbe, ServerProbe } from '../../src/zookeeper/index.js';
import { dataOf, LOG, putData, SNAPSHOT } from './fake-data.js';
import type { FakeContainer, FakeEngine } from './fake-engine.js';
import { runDiskCommand } from './fake-disk.js';
import { runEpochScript } from './fake-epoch.js';
import type { FakeZooKeeper } from './fake-session.js';
import { acceptsClient, parseCertificate, runTrustScript, trustStoreOf } from './fake-trust.js';
import { countWatches, isSessionWord, formatSessionReport } from './session-reports.js';

/** The ways in which a member can be faulty. */
export interface Misbehaviour {
  /** Probes of the member fail for this reason. */
  readonly probeFailure?: 'port-closed' | 'closed' | 'silent' | 'not-serving' | 'not-whitelisted';
  /** The four-letter words that are not on its whitelist. */
  readonly forbids?: readonly string[];
  /** The member reports this id instead of its own. */
  readonly serverId?: number;
  /** The member's configuration omits the server with this id. */
  readonly without?: number;
  /** The member reports this mode. */
  readonly mode?: 'leader' | 'follower' | 'observer' | 'standalone';
  /** It has just lost contact with the others, and still reports its old role. */
  readonly isCutOff?: boolean;
  /** It keeps the trust store of its start, although it is configured to reload it. */
  readonly ignoresReload?: boolean;
  /** It closes its client port when its address leaves the server list, as ZooKeeper 3.10 does. */
  readonly closesUnlistedPort?: boolean;
  /** The number of transactions that the member is behind. */
  readonly lag?: number;
  /** The earlier epoch in which the member has stayed. */
  readonly epoch?: number;
  /** The member logs these lines and exits with this code at every start. */
  readonly crash?: { readonly exitCode: number; readonly logLines?: readonly string[]; readonly oom?: boolean };
}

interface Server {
  readonly container: FakeContainer;
  readonly cluster: string;
  readonly id: number;
  servers: ReadonlyMap<number, string>;
  readonly standalone: boolean;
  mismatches: number;
  /** The kinds of connections that the server accepts, as configured at its start. */
  accepts: { readonly plain: boolean; readonly tls: boolean };
  readonly expiresAt: Date | undefined;
  /** The trust store at its start. */
  readonly trustStore: string;
}

interface Quorum {
  leader: number;
  epoch: number;
  counter: number;
}

const DYNAMIC = '/conf/zoo.cfg.dynamic.100000000';
const UP: ContainerState = 'running';
const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests';

/** Replaces the engine's `onStart` and `onExec` hooks with its own. */
export class FakeMembers {
  readonly #engine: FakeEngine;
  readonly #servers = new Map<string, Server>();
  readonly #quorums = new Map<string, Quorum>();
  /** The list of servers as it was changed last, by the ensemble's random id. */
  readonly #changed = new Map<string, ReadonlyMap<number, string>>();
  /** The version of that list, by the ensemble's random id. */
  readonly #versions = new Map<string, number>();
  readonly #misbehaviours = new Map<string, Misbehaviour>();
  #isBroken: (zooCfg: string) => boolean = () => false;
  /** Every four-letter word that was sent, as `word host:port`. */
  readonly queries: string[] = [];
  /** The release that servers report in `srvr`, by the id of their image. The default is 3.9.3. */
  readonly releases = new Map<string, string>();
  /** How many writes were logged, by round trips too. */
  writes = 0;
  /** A member that has missed this many writes gets the leader's whole tree. */
  snapshotSyncAfter = Infinity;
  /** The fake ZooKeeper whose sessions the members report. Without one, they report none. */
  znodes: FakeZooKeeper | undefined;

  constructor(engine: FakeEngine) {
    this.#engine = engine;
    engine.onStart = (container) => this.#start(container);
    engine.onExec = (container, options) => this.#exec(container, options);
  }

  /** Returns the lines of `conf` with the sizes of the data folders. Without them, zkd never skips a check of files. */
  folderSizes = (): string => '';

  /** Makes the member with this container name misbehave from now on. Undefined makes it healthy again. */
  setMisbehaviour(container: string, misbehaviour: Misbehaviour | undefined): void {
    if (misbehaviour) this.#misbehaviours.set(container, misbehaviour);
    else this.#misbehaviours.delete(container);
  }

  /** Makes every server whose zoo.cfg matches exit at its start, as a server does that cannot parse a value. */
  crashWhere(isBroken: (zooCfg: string) => boolean): void {
    this.#isBroken = isBroken;
  }

  /** Commits transactions. Until then a new leader's epoch shows in its own zxid only, as with the real thing. */
  commit(cluster: string, count = 1): void {
    const quorum = this.#quorumOf(cluster);
    if (quorum) quorum.counter += count;
  }

  /** Returns the id of the current leader. */
  leader(cluster: string): number | undefined {
    return this.#quorumOf(cluster)?.leader;
  }

  readonly #respond: FourLetterProbe = async (address, word, { signal, onCertificate }) => {
    this.queries.push(`${word} ${address.host}:${address.port}`);
    await Promise.resolve();
    signal?.throwIfAborted();
    const fail = (reason: ProbeFailure, message: string): never => {
      throw new ZkdError('zookeeper-unavailable', message, {
        details: { reason, address: `${address.host}:${address.port}` },
      });
    };
    const server = this.#serverAt(address);
    if (!server) return fail('port-closed', `${address.host}:${address.port} cannot be reached: connect ECONNREFUSED`);
    if (!(address.tls ? server.accepts.tls : server.accepts.plain))
      return fail('closed', 'it does not take this kind of connection');
    if (address.tls && server.expiresAt) {
      if (server.expiresAt.getTime() < Date.now()) return fail('certificate-expired', 'its certificate has expired');
      onCertificate?.(server.expiresAt);
    }
    const misbehaviour = this.#misbehaviours.get(server.container.name) ?? {};
    const trustStore = misbehaviour.ignoresReload ? server.trustStore : trustStoreOf(server.container);
    if (!acceptsClient(trustStore, address)) return fail('closed', 'it does not trust the certificate');
    if (misbehaviour.probeFailure)
      return fail(misbehaviour.probeFailure, `${server.container.name} is told to be ${misbehaviour.probeFailure}`);
    if (misbehaviour.forbids?.includes(word))
      return fail('not-whitelisted', `${address.host}:${address.port} does not allow the four-letter word "${word}"`);
    if (word === 'conf') return this.folderSizes() + conf(server, misbehaviour, this.#versionOf(server.container));
    const state = this.#stateOf(server, misbehaviour);
    if (!state) return fail('not-serving', NOT_SERVING);
    if (isSessionWord(word))
      return formatSessionReport(word, this.znodes?.clients ?? [], {
        port: address.port,
        leads: state.mode !== 'follower',
      });
    if (word !== 'mntr') return srvr(state, this.releases.get(server.container.spec.image));
    return `${mntr(state)}zk_watch_count\t${countWatches(this.znodes?.clients ?? [], address.port)}\n`;
  };

  readonly #roundTrip: ServerProbe['roundTrip'] = async (address, { after, signal }) => {
    await Promise.resolve();
    signal?.throwIfAborted();
    const server = this.#serverAt(address);
    const { probeFailure = 'not-whitelisted' } = this.#misbehaviours.get(server?.container.name ?? '') ?? {};
    if (!server || probeFailure !== 'not-whitelisted' || !this.#quorumOf(server.cluster)) return { outcome: 'closed' };
    if (!this.#committing(server.cluster).includes(server)) return { outcome: 'silent' };
    if (!after) this.write(server.cluster);
    return { outcome: 'done', session: { id: 1n, password: Buffer.alloc(16) } };
  };

  /** Returns a probe whose four-letter words are handled by the test. */
  readonly probeWith = (respond: FourLetterProbe): ServerProbe =>
    Object.assign(respond, { roundTrip: this.#roundTrip });

  readonly probe = this.probeWith(this.#respond);

  /** Lets a quorum log a write, which creates a znode if one is named. Returns whether it was acknowledged. */
  write(cluster: string, znode?: string): boolean {
    const servers = this.#committing(cluster);
    const leader = servers.find(({ id }) => id === this.leader(cluster));
    if (!leader) return false;
    this.writes += 1;
    if (this.#quorumOf(cluster)?.counter === 0) this.commit(cluster);
    const leaderData = dataOf(leader.container);
    for (const server of servers) {
      // A follower gets what came after its last write, and keeps a gap before that.
      const own = this.#syncedData(server, leaderData);
      const znodes = [
        ...own.znodes.filter(([at]) => at <= leaderData.last),
        ...leaderData.znodes.filter(([at]) => at > own.last),
      ];
      if (znodes.join() !== leaderData.znodes.join()) server.mismatches += 1;
      putData(server.container, {
        last: this.writes,
        znodes: znode === undefined ? znodes : [...znodes, [this.writes, znode]],
      });
    }
    return true;
  }

  /** The member's data, or the leader's if it is so far behind that it gets a snapshot. */
  #syncedData({ container, cluster }: Server, leaderData: ReturnType<typeof dataOf>): ReturnType<typeof dataOf> {
    const own = dataOf(container);
    if (leaderData.last - own.last < this.snapshotSyncAfter) return own;
    const { epoch = 0, counter = 0 } = this.#quorumOf(cluster) ?? {};
    const zxid = (BigInt(epoch) << 32n) + BigInt(counter);
    this.#engine.log(container.id, `Getting a snapshot from leader 0x${zxid.toString(16)}`);
    return leaderData;
  }

  /** Returns the servers that reach the leader, or none if they are not a quorum. */
  #committing(cluster: string): Server[] {
    const reached = this.#running(cluster).filter(
      ({ container }) => !this.#misbehaviours.get(container.name)?.isCutOff,
    );
    const leader = reached.find(({ id }) => id === this.leader(cluster));
    const voters = [...(leader?.servers ?? [])].filter(([, line]) => !line.includes(':observer'));
    const votes = voters.filter(([id]) => reached.some((server) => server.id === id));
    return leader && (leader.standalone || 2 * votes.length > voters.length) ? reached : [];
  }

  #serverAt(address: Address): Server | undefined {
    const isAt = ({ spec, ports }: FakeContainer): boolean => {
      const host = this.#engine.hosts?.find(({ id }) => id === spec.placement?.host);
      if (
        spec.placement &&
        (!host || host.unavailableReason === 'down' || ![host.address, host.name].includes(address.host))
      )
        return false;
      if (!spec.placement && address.host === spec.name)
        return ports.some(({ containerPort }) => containerPort === address.port);
      if (!spec.placement && address.host.startsWith('zkd-')) return false;
      return ports.some(({ hostPort }) => hostPort === address.port);
    };
    return [...this.#servers.values()].find(({ container }) => container.state === UP && isAt(container));
  }

  #start(container: FakeContainer): void {
    if (/-files$|\.volumes-/.test(container.name)) return;
    const crash = this.#misbehaviours.get(container.name)?.crash;
    if (crash) {
      for (const line of crash.logLines ?? []) this.#engine.log(container.id, line);
      this.#engine.exit(container.id, crash.exitCode, { oom: crash.oom ?? false });
      return;
    }
    if (container.files.get(LOG) && !container.files.get(SNAPSHOT)) {
      this.#engine.log(
        container.id,
        'java.io.IOException: No snapshot found, but there are log entries. Something is broken!',
      );
      this.#engine.log(container.id, 'Unexpected exception, exiting abnormally');
      this.#engine.exit(container.id, 1);
      return;
    }
    if (this.#isBroken(container.files.get('/conf/zoo.cfg')?.content?.toString() ?? '')) {
      this.#engine.log(container.id, 'Invalid config, exiting abnormally');
      this.#engine.exit(container.id, 2);
      return;
    }
    if (container.spec.placement) writeOwnConfiguration(container);
    container.files.delete('/datalog/initialize');
    // In this order, as a real server creates their folders.
    for (const path of [LOG, SNAPSHOT]) {
      container.files.put({ path: posix.dirname(path), mode: 0o755, uid: 1000, gid: 1000 });
      if (!container.files.get(path))
        container.files.put({
          path,
          content: path === SNAPSHOT ? formatEmptySnapshot() : '',
          mode: 0o644,
          uid: 1000,
          gid: 1000,
        });
    }
    const zooCfg = container.files.get('/conf/zoo.cfg')?.content?.toString() ?? '';
    const isRewritten = zooCfg.includes('dynamicConfigFile=');
    const dynamic = (isRewritten && container.files.get(DYNAMIC)?.content?.toString()) || '';
    const myid = container.files.get('/data/myid')?.content?.toString().trim();
    const servers = new Map(
      [...`${zooCfg}\n${dynamic}`.matchAll(/^server\.(\d+)=(\S+)$/gm)].map(
        ([, id, line]) => [Number(id), line ?? ''] as const,
      ),
    );
    if (dynamic !== '' && servers.size > 0 && !servers.has(Number(myid))) {
      this.#engine.log(container.id, `java.lang.RuntimeException: My id ${myid} not in the peer list`);
      this.#engine.exit(container.id, 1);
      return;
    }
    // Without a configuration the image's entrypoint invents a standalone one.
    const standalone = servers.size < 2 && !/^standaloneEnabled=false$/m.test(zooCfg);
    const isTlsOnly = zooCfg.includes('secureClientPort=');
    const hasClientPart = servers.get(Number(myid))?.includes(';') ?? true;
    const staticPort = /^(?:secureC|c)lientPort=(\d+)$/m.exec(zooCfg)?.[1];
    const listedPort = /;(?:.*:)?(\d+)$/.exec(servers.get(Number(myid)) ?? '')?.[1];
    const port = listedPort ?? staticPort;
    const isReachable = port === undefined || container.spec.ports?.[0]?.containerPort === Number(port);
    const hasPlainPort = isReachable && !isTlsOnly && (hasClientPart || staticPort !== undefined);
    if (isTlsOnly && hasClientPart) {
      this.#engine.log(container.id, 'java.net.BindException: Address already in use');
      this.#engine.exit(container.id, 1);
      return;
    }
    const certificate = container.files.get('/conf/member.pem')?.content;
    const server = {
      accepts: {
        plain: hasPlainPort,
        tls: (isTlsOnly && isReachable) || (hasPlainPort && zooCfg.includes('client.portUnification=true')),
      },
      expiresAt: certificate && new Date(parseCertificate(certificate).validTo),
      trustStore: trustStoreOf(container),
      container,
      cluster: container.spec.labels?.['zkd.cluster'] ?? '',
      id: Number(myid ?? Number.NaN),
      servers,
      standalone,
      mismatches: 0,
    };
    this.#servers.set(container.id, server);
    // A leader that comes back without data is not elected again.
    const quorum = this.#quorums.get(server.cluster);
    if (quorum?.leader === server.id && dataOf(container).last === 0) quorum.leader = 0;
    // The first start after a recovery needs a new election.
    if (quorum && Number(container.files.get('/data/version-2/currentEpoch')?.content ?? 0) > quorum.epoch)
      quorum.leader = 0;
    if (!standalone && dynamic === '') rewrite(container, zooCfg);
    const other = this.#running(server.cluster).find(({ id }) => id !== server.id);
    // The seed of a restore starts without the files in which the earlier list was kept.
    const isSeed = !other && servers.size === 1 && container.spec.labels?.['zkd.restore'] !== undefined;
    if (isSeed) this.#changed.delete(ensembleOf(container));
    const isJoining = other !== undefined && !other.servers.has(server.id);
    const list = isJoining ? other.servers : this.#changed.get(ensembleOf(container));
    if (!standalone && list) learn(server, list);
  }

  /** Simulates the scripts of a recovery, the trust store script, and `reconfig` in `zkCli.sh`. */
  #exec(container: FakeContainer, { command, stdin = '' }: ExecOptions): Partial<ExecResult> {
    const diskResult = runDiskCommand(container, command);
    if (diskResult) return diskResult;
    const rescueResult = runEpochScript(container, command);
    if (rescueResult) return rescueResult;
    const trustResult = runTrustScript(container, command, String(stdin));
    if (trustResult) return trustResult;
    const input = [...command, String(stdin)].join('\n');
    const [, action, members = ''] = /^reconfig (?:-v \S+ )?-(add|remove|members) (\S+)$/m.exec(input) ?? [];
    const version = /^reconfig -v (\S+)/m.exec(input)?.[1];
    const target = this.#servers.get(container.id);
    if (!input.includes('zkCli.sh') || action === undefined || !target) return {};
    const reject = (message: string): Partial<ExecResult> => ({ exitCode: 1, stderr: Buffer.from(message) });
    if (target.standalone) return reject('Command failed: Unimplemented');
    if (action === 'add' && !members.includes(';')) return reject('KeeperErrorCode = BadArguments');
    const quorum = this.#quorumOf(target.cluster);
    if (!quorum) return reject('ConnectionLoss exception');
    const currentVersion = this.#versionOf(container);
    if (version !== undefined && version !== currentVersion) return reject('KeeperErrorCode = BadVersion');
    this.#versions.set(ensembleOf(container), Number.parseInt(currentVersion, 16) + 1);
    const list = new Map(action === 'members' ? [] : target.servers);
    for (const part of members.split(',')) {
      const [, id, line] = /^server\.(\d+)=(\S+)$/.exec(part) ?? [];
      if (id !== undefined && line !== undefined) list.set(Number(id), line);
      else list.delete(Number(part));
    }
    this.#changed.set(ensembleOf(container), list);
    for (const server of this.#running(target.cluster)) {
      this.#closeUnlistedPort(server, list);
      learn(server, list);
    }
    // A leader that removes itself hands over, and drops all connections before it replies.
    if (!list.has(quorum.leader)) return reject('ConnectionLoss exception');
    return { stdout: Buffer.from(`${members.replaceAll(',', '\n')}\nCommitted new configuration`) };
  }

  #closeUnlistedPort(server: Server, list: ReadonlyMap<number, string>): void {
    const { id, container } = server;
    if (!this.#misbehaviours.get(container.name)?.closesUnlistedPort || list.get(id)?.includes(';')) return;
    server.accepts = { plain: false, tls: false };
    const thread = `QuorumPeer[myid=${id}](plain=disabled)(secure=disabled)`;
    this.#engine.log(container.id, `2027-01-10 01:05:11,310 [myid:] - INFO  [${thread}:QuorumPeer@973] - broadcast`);
  }

  /** The version of the list of servers, in hex. */
  readonly #versionOf = (container: FakeContainer): string =>
    (this.#versions.get(ensembleOf(container)) ?? 0x100000000).toString(16);

  #running(cluster: string): Server[] {
    return [...this.#servers.values()].filter(
      (server) =>
        server.cluster === cluster &&
        server.container.state === UP &&
        (!server.container.spec.placement ||
          this.#engine.hosts?.some(
            ({ id, unavailableReason }) => id === server.container.spec.placement?.host && unavailableReason !== 'down',
          )) &&
        [...server.container.networks.values()].some(({ address }) => address),
    );
  }

  /** Returns the quorum of the running voters, or undefined if there is none. Elects a new leader if necessary. */
  #quorumOf(cluster: string): Quorum | undefined {
    const running = this.#running(cluster);
    const [first] = running;
    if (!first) return undefined;
    if (first.standalone) return this.#remember(cluster, first.id);
    const isVoter = (server: Server): boolean =>
      !(first.servers.get(server.id) ?? ':observer').includes(':observer') &&
      this.#misbehaviours.get(server.container.name)?.probeFailure === undefined;
    const voters = running.filter(isVoter).map(({ id }) => id);
    const all = [...first.servers.values()].filter((line) => !line.includes(':observer')).length;
    if (voters.length * 2 <= all) return undefined;
    const known = this.#quorums.get(cluster);
    if (known && voters.includes(known.leader)) return known;
    const newest = running
      .filter(isVoter)
      .sort((a, b) => dataOf(b.container).last - dataOf(a.container).last || b.id - a.id);
    return this.#remember(cluster, newest[0]?.id ?? 0);
  }

  #remember(cluster: string, leader: number): Quorum {
    const known = this.#quorums.get(cluster);
    if (known?.leader === leader) return known;
    const files = this.#running(cluster).find(({ id }) => id === leader)?.container.files;
    const stored = Number(files?.get('/data/version-2/currentEpoch')?.content ?? 0);
    const quorum = { leader, epoch: Math.max(known?.epoch ?? 0, stored) + 1, counter: 0 };
    this.#quorums.set(cluster, quorum);
    return quorum;
  }

  #stateOf(server: Server, misbehaviour: Misbehaviour): State | undefined {
    const quorum = this.#quorumOf(server.cluster);
    if (!quorum) return undefined;
    const leads = quorum.leader === server.id;
    const isObserver = (server.servers.get(server.id) ?? '').includes(':observer');
    const mode = misbehaviour.mode ?? modeOf(server, leads, isObserver);
    const epoch = misbehaviour.epoch ?? (quorum.counter === 0 && !leads ? quorum.epoch - 1 : quorum.epoch);
    const followers = this.#running(server.cluster).filter(
      ({ id, servers, container }) =>
        id !== quorum.leader &&
        !(servers.get(id) ?? ':observer').includes(':observer') &&
        this.#misbehaviours.get(container.name)?.probeFailure === undefined,
    );
    return {
      mode,
      zxid: (BigInt(epoch) << 32n) + BigInt(quorum.counter - (misbehaviour.lag ?? 0)),
      synced: followers.length,
      znodes: 5 + dataOf(server.container).znodes.length,
      mismatches: server.mismatches,
    };
  }
}

interface State {
  readonly mode: string;
  readonly zxid: bigint;
  readonly synced: number;
  readonly znodes: number;
  readonly mismatches: number;
}

function modeOf({ standalone }: Server, leads: boolean, isObserver: boolean): string {
  if (standalone) return 'standalone';
  if (leads) return 'leader';
  return isObserver ? 'observer' : 'follower';
}

const ensembleOf = ({ spec }: FakeContainer): string => spec.labels?.['zkd.ensemble'] ?? '';

/** A server stores the list that the others use, also if it is not in it. */
function learn(server: Server, list: ReadonlyMap<number, string>): void {
  server.servers = list;
  const lines = [...list].map(([id, line]) => `server.${id}=${line}`).join('\n');
  server.container.files.put({ path: DYNAMIC, content: lines, mode: 0o644, uid: 1000, gid: 1000 });
}

/** Writes the configuration that a member on a swarm generates before its server starts. */
function writeOwnConfiguration({ files, spec }: FakeContainer): void {
  const textOf = (path: string): string => files.get(path)?.content?.toString() ?? '';
  const id = spec.env?.['ZOO_MY_ID'] ?? '';
  const owner = { mode: 0o644, uid: 1000, gid: 1000 };
  for (const { path, content } of spec.placement?.files ?? [])
    if (path.startsWith('/zkd/conf/')) files.put({ path: path.slice('/zkd'.length), content, ...owner });
  const isListed = textOf(DYNAMIC).includes(`server.${id}=`);
  const servers = isListed ? `dynamicConfigFile=${DYNAMIC}` : textOf('/zkd/servers');
  files.put({ path: '/conf/zoo.cfg', content: `${textOf('/zkd/settings')}${servers}\n`, ...owner });
  files.put({ path: '/data/myid', content: `${id}\n`, ...owner });
}

/** Moves the server lines into the dynamic configuration, as ZooKeeper does at its start. */
function rewrite({ files }: FakeContainer, zooCfg: string): void {
  const lines = zooCfg.split('\n').filter(Boolean);
  const owner = { mode: 0o644, uid: 1000, gid: 1000 };
  const isServer = (line: string): boolean => line.startsWith('server.');
  files.put({ path: DYNAMIC, content: lines.filter(isServer).join('\n'), ...owner });
  const kept = [...lines.filter((line) => !isServer(line)), `dynamicConfigFile=${DYNAMIC}`];
  files.put({ path: '/conf/zoo.cfg', content: kept.join('\n'), ...owner });
}

const srvr = (
  { mode, zxid, znodes }: State,
  release = '3.9.3',
): string => `Zookeeper version: ${release}-c26634f34490bb0ea7a09cc51e05ede3b4e320ee, built on 2024-10-17 23:21 UTC
Latency min/avg/max: 0/0.5/3
Received: 12
Sent: 11
Connections: 1
Outstanding: 0
Zxid: 0x${zxid.toString(16)}
Mode: ${mode}
Node count: ${znodes}
`;

const mntr = ({ mode, synced, mismatches }: State): string =>
  `zk_version\t3.9.3\nzk_digest_mismatches_count\t${mismatches}\nzk_server_state\t${mode}\n${mode === 'leader' ? `zk_learners\t${synced}\nzk_synced_followers\t${synced}\n` : ''}`;

function conf(
  { id, servers, standalone, container, accepts }: Server,
  { serverId, without }: Misbehaviour,
  version: string,
): string {
  const tick =
    /^tickTime=\d+$/m.exec(container.files.get('/conf/zoo.cfg')?.content?.toString() ?? '')?.[0] ?? 'tickTime=3000';
  const head = `clientPort=${accepts.plain ? container.spec.ports?.[0]?.containerPort : -1}\ndataDir=/data/version-2\n${tick}\nserverId=${standalone ? 0 : (serverId ?? id)}\n`;
  if (standalone) return head;
  const lines = [...servers].filter(([peer]) => peer !== without).map(([peer, line]) => `server.${peer}=${line}`);
  return `${head}membership: \n${lines.join('\n')}\nversion=${version}`;
}
