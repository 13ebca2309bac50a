/** Collects the facts in order. It changes no znode, and queries only the servers of the connection. */
import { checkStatus, type StatusCheck } from '../../../cluster/index.js';
import { checkExternalServers, unprobedHealth, type Member } from '../../../servers/health/index.js';
import { loadServerInspector, type Connection } from '../../../servers/connection/index.js';
import { hasReason, ZkdError } from '../../../errors.js';
import { FailedReads } from '../../../runtime/failed-reads.js';
import { Unavailable } from '../../../servers/access/index.js';
import {
  findListingWarning,
  formatServer,
  observeWalks,
  parseConnectString,
  type Address,
  type ServerAddress,
  type ZooKeeperSession,
} from '../../../zookeeper/index.js';
import { examineFiles } from './examine-files.js';
import { examineNonMembers } from './examine-non-members.js';
import { examineServer, type EnsembleContext, type ExaminationContext } from './examine-server.js';
import { readEphemerals } from './examine-sessions.js';
import { examineSharers } from './examine-sharers.js';
import { examineVolumes } from './examine-volumes.js';
import type { Facts, IdentityFacts, TreeFacts } from '../facts.js';
import { isLeader } from '../finding.js';
import { overruleLog } from '../overrule-log.js';
import { ProbeSessions } from '../probe-sessions.js';
import type { ServerFacts } from '../server-facts.js';
import { surveyTree } from '../survey-tree.js';
import { startsFromNothing } from '../first-transactions.js';
import type { DoctorRequest } from './request.js';
import { readCertificates } from './examine-certificates.js';
import { examineNetworks, examinePort, examineStart } from './examine-host.js';
import { examineCpu, nameExpiredClients } from './examine-symptoms.js';

type ServerCheck = StatusCheck & { readonly view: Partial<Awaited<ReturnType<typeof checkExternalServers>>['view']> };

/** The caller decides with `needsCpu` whether the other facts justify a measurement of the CPU, which takes time. */
export async function readFacts(request: DoctorRequest, needsCpu: (facts: Facts) => boolean): Promise<Facts> {
  const { connection, signal } = request;
  const { ServerInspector } = await loadServerInspector();
  const failedReads = new FailedReads();
  const queryEngine: DoctorRequest['queryEngine'] = (query) =>
    failedReads.tolerate(request.queryEngine(query), undefined);
  const inspector = new ServerInspector(connection, { ...request, queryEngine });
  const context = { ...request, queryEngine, inspector, probeSessions: new ProbeSessions(connection, signal) };
  try {
    const facts = await examineEnsemble(request, context, failedReads, needsCpu);
    return { ...facts, failedReads: failedReads.messages };
  } catch (error) {
    const permission = error instanceof ZkdError ? error.details['permission'] : undefined;
    if (typeof permission !== 'string' || !hasReason(error, 'tunnel-failed')) throw error;
    const fix = `Ask for a Role with the permission "${permission}"`;
    return examineWithoutPorts(new Unavailable(`requires the Kubernetes permission "${permission}"`, { fix }), context);
  }
}

async function examineWithoutPorts(portDenial: Unavailable, context: ExaminationContext): Promise<Facts> {
  const examinations = context.connection.addresses.map((address, index) => {
    const health = unprobedHealth(index + 1, 'participant');
    const member = {
      address: formatServer(address),
      error: null,
      role: health.role,
      sameData: null,
      containerId: null,
    };
    return examineServer(address, member, { id: health.id, health }, context);
  });
  const servers = await Promise.all(examinations);
  return { nowMs: Date.now(), servers, portDenial, voters: servers.length, statusFixes: [] };
}

async function examineEnsemble(
  request: DoctorRequest,
  base: ExaminationContext,
  failedReads: FailedReads,
  needsCpu: (facts: Facts) => boolean,
): Promise<Facts> {
  const { connection, own, probe, signal } = request;
  const { inspector } = base;
  const check: ServerCheck = await (own
    ? checkStatus(own.engine, own.name, probe, { failedReads })
    : checkExternalServers(connection, { probe, signal, inspector }));
  const { cluster, suggestions } = check.status;
  const addressOf = (name: string): Address => findAddress(name, check, connection);
  const context = { ...base, addressOf };

  const balancers = cluster.members.filter((member) => isBalancer(member, check));
  const direct = cluster.members.filter((member) => !balancers.includes(member));
  // Balancers are examined only if there is nothing else, because the servers behind them would be counted twice.
  const hasOnlyBalancers = direct.length === 0 && balancers.length > 0;
  if (hasOnlyBalancers) for (const { address } of balancers) inspector.ignoreContainer(addressOf(address));
  const examined = await examineMembers(hasOnlyBalancers ? balancers : direct, check, context);
  const withFiles = (await examineFiles(examined, addressOf, context)).map(overruleLog);
  const withVolumes = await examineVolumes(await examineSharers(withFiles, context), addressOf, context);
  const withNetworks = await examineNetworks(withVolumes, context);
  const withStarts = await Promise.all(withNetworks.map((server) => examineStart(server, context)));
  const servers = await Promise.all(withStarts.map((server) => examinePort(server, context)));

  // The leader is sorted last. The sessions are read from the last server, because only the leader knows all of them.
  // The tree is read from the first, because a follower is less busy.
  const healthy = servers
    .filter(({ hasCommitted }) => hasCommitted)
    .sort((a, b) => Number(isLeader(a)) - Number(isLeader(b)));
  const healthyAddresses = healthy.map(({ name }) => addressOf(name));
  const tree = await examineTree(healthyAddresses[0], request);
  const dumpAddress = hasOnlyBalancers ? undefined : healthyAddresses.at(-1);
  const dumpWarning = dumpAddress && findListingWarning('dump', [healthy.at(-1)?.metrics]);
  if (dumpWarning) context.warn(dumpWarning);
  const sessions = await readEphemerals(dumpAddress, healthy.some(isLeader), context);
  const facts = {
    nowMs: Date.now(),
    servers,
    identity: identityOf(check, balancers),
    chroot: connection.chroot,
    voters: cluster.size,
    membership: check.membership,
    statusFixes: own ? suggestions : [],
    tree,
    isTreeUnreadable: request.treeObserver !== undefined && tree === undefined,
    ...sessions,
    clientNames: await nameExpiredClients(servers, context),
    nonMembers: await examineNonMembers(check, servers, context),
    security: check.security,
    replacedClaims: startsFromNothing(servers) ? await connection.platform?.readReplacedClaims?.() : undefined,
    certificates: await readCertificates(check, request, failedReads),
  };
  return needsCpu(facts) ? { ...facts, servers: await examineCpu(servers, context) } : facts;
}

function findAddress(name: string, { view }: ServerCheck, connection: Connection): Address {
  const surveyed = view.survey?.servers.find((server) => server.name === name);
  if (surveyed) return surveyed.address;
  return { ...connection.addresses[0], ...(parseConnectString(name).servers[0] as ServerAddress) };
}

function isBalancer({ address }: Member, { view }: ServerCheck): boolean {
  return view.survey?.servers.some(({ name, isBalanced }) => name === address && isBalanced) === true;
}

function examineMembers(
  members: readonly Member[],
  check: ServerCheck,
  context: EnsembleContext,
): Promise<ServerFacts[]> {
  const examinations = members.flatMap((member) => {
    const views = check.view.members.filter(({ id }) => id === member.id);
    return views.map(async (view) => {
      const facts = await examineServer(context.addressOf(member.address), member, view, context);
      return { ...facts, causeKind: check.causeKinds.get(member.id) };
    });
  });
  return Promise.all(examinations);
}

/** Reads the whole tree through one server, if that was requested. Warns if it cannot be read. */
async function examineTree(address: Address | undefined, request: DoctorRequest): Promise<TreeFacts | undefined> {
  const { connection, signal, treeObserver } = request;
  if (!treeObserver) return undefined;
  const survey = (session: ZooKeeperSession): Promise<TreeFacts> => {
    observeWalks(session, treeObserver);
    return surveyTree(session, signal);
  };
  const tree = address && (await connection.withProbeSession(address, { signal }, survey));
  if (!tree) request.warn('The tree cannot be read: run "zkd znode du /" to see why');
  return tree;
}

function identityOf({ view }: ServerCheck, balancers: readonly Member[]): IdentityFacts | undefined {
  if (!view.survey) return undefined;
  const { ensembles, mixed } = view.survey.identity;
  return {
    ensembles,
    balancers: balancers.map(({ address, error }) => ({
      name: address,
      cause: error ?? undefined,
      isMixed: mixed.includes(address),
    })),
  };
}
