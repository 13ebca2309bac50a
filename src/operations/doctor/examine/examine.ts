/** Collects the facts for the checks. It changes no znode, and queries only the servers of the connection. */
import { X509Certificate } from 'node:crypto';
import type { ActionContext } from '../../../action-context.js';
import { checkStatus, isInRecord, listUsers, type StatusCheck } from '../../../cluster/index.js';
import { checkExternalServers, unprobedHealth, type Member } from '../../../servers/health/index.js';
import { loadServerInspector, type Connection, type InspectorOptions } from '../../../servers/connection/index.js';
import { hasReason, ZkdError } from '../../../errors.js';
import { FailedReads } from '../../../runtime/failed-reads.js';
import { findPemBlocks } from '../../../runtime/text/pem.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { Unavailable } from '../../../servers/access/index.js';
import {
  findListingWarning,
  formatServer,
  observeWalks,
  parseConnectString,
  type Address,
  type ServerAddress,
  type ServerProbe,
  type WalkObserver,
  type ZooKeeperSession,
} from '../../../zookeeper/index.js';
import { examineClaims } from './examine-claims.js';
import { addCpuFacts } from './examine-cpu.js';
import { nameExpiredClients } from './examine-expiries.js';
import { examineFiles } from './examine-files.js';
import { examineNetworks } from './examine-networks.js';
import { examineNonMembers } from './examine-non-members.js';
import { examinePort } from './examine-port.js';
import { examineServer, type ExaminationContext } from './examine-server.js';
import { readEphemerals } from './examine-sessions.js';
import { examineStart } from './examine-start.js';
import { examineVolumes } from './examine-volumes.js';
import type { Certificate, Facts, IdentityFacts, TreeFacts } from '../facts.js';
import { isLeader } from '../finding.js';
import { overruleLog } from '../overrule-log.js';
import { ProbeSessions } from '../probe-sessions.js';
import type { ServerFacts } from '../server-facts.js';
import { surveyTree } from '../survey-tree.js';

export interface DoctorRequest extends InspectorOptions {
  readonly connection: Connection;
  /** Set if zkd manages the ensemble. */
  readonly own: (Pick<ActionContext, 'engine'> & { readonly name: string }) | undefined;
  /** Observes the walk of the whole tree. If it is undefined, the tree is not read. */
  readonly treeObserver: WalkObserver | undefined;
  readonly probe: ServerProbe;
  readonly signal: AbortSignal;
}

type ServerCheck = StatusCheck & { readonly view: Partial<Awaited<ReturnType<typeof checkExternalServers>>['view']> };

export async function examine(request: DoctorRequest): Promise<Facts> {
  const { connection, signal } = request;
  const { ServerInspector } = await loadServerInspector();
  const failedReads = new FailedReads();
  const queryEngine: DoctorRequest['queryEngine'] = (query) =>
    failedReads.tolerate(request.queryEngine(query), undefined);
  const inspector = new ServerInspector(connection, { ...request, queryEngine });
  const context = { ...request, queryEngine, inspector, probeSessions: new ProbeSessions(connection, signal) };
  try {
    const facts = await examineEnsemble(request, context, failedReads);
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
  return {
    nowMs: Date.now(),
    servers,
    portDenial,
    voters: servers.length,
    statusFixes: [],
    ephemeralBytes: undefined,
    orphans: undefined,
    tree: undefined,
    nonMembers: undefined,
    security: undefined,
    certificates: undefined,
  };
}

async function examineEnsemble(
  request: DoctorRequest,
  context: ExaminationContext,
  failedReads: FailedReads,
): Promise<Facts> {
  const { connection, own, probe, signal } = request;
  const { inspector } = context;
  const check: ServerCheck = await (own
    ? checkStatus(own.engine, own.name, probe, { failedReads })
    : checkExternalServers(connection, { probe, signal, inspector }));
  const { cluster, suggestions } = check.status;
  const addressOf = (name: string): Address => findAddress(name, check, connection);

  const balancers = cluster.members.filter((member) => isBalancer(member, check));
  const direct = cluster.members.filter((member) => !balancers.includes(member));
  // Balancers are examined only if there is nothing else, because the servers behind them would be counted twice.
  const hasOnlyBalancers = direct.length === 0 && balancers.length > 0;
  if (hasOnlyBalancers) for (const { address } of balancers) inspector.ignoreContainer(addressOf(address));
  const examined = await examineMembers(hasOnlyBalancers ? balancers : direct, check, context);
  const withFiles = (await examineFiles(examined, addressOf, context)).map(overruleLog);
  const withVolumes = await examineVolumes(withFiles, addressOf, context);
  const withNetworks = await examineNetworks(withVolumes, addressOf, context);
  const withStarts = await Promise.all(withNetworks.map((server) => examineStart(server, context)));
  const servers = await Promise.all(withStarts.map((server) => examinePort(server, addressOf(server.name), context)));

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
    ...sessions,
    clientNames: await nameExpiredClients(servers, context),
    nonMembers: await examineNonMembers(check, servers, addressOf, context),
    security: check.security,
    replacedClaims: await examineClaims(servers, context),
    certificates: await readCertificates(check, request, failedReads),
  };
  return addCpuFacts(facts, addressOf, context);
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
  context: ExaminationContext,
): Promise<ServerFacts[]> {
  const examinations = members.flatMap((member) => {
    const views = check.view.members.filter(({ id }) => id === member.id);
    return views.map(async (view) => {
      const facts = await examineServer(findAddress(member.address, check, context.connection), member, view, context);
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

async function readCertificates(
  { view }: StatusCheck,
  { connection, own }: DoctorRequest,
  failedReads: FailedReads,
): Promise<Certificate[] | undefined> {
  const tls = connection.addresses[0]?.tls;
  if (!tls) return undefined;
  const fix = own ? cmd`zkd cluster up ${own.name}` : 'Renew the certificate';
  const memberCertificates = view.members.flatMap(({ id, health: { expiresAt } }) =>
    expiresAt ? [{ subject: `member ${id}`, expiresAt, fix }] : [],
  );
  if (own) {
    const users = (await failedReads.tolerate(listUsers(own.engine, own.name), [])).filter(isInRecord);
    const newest = new Map(users.map(({ name, expiresAt }) => [name, expiresAt]));
    return [
      ...memberCertificates,
      ...[...newest].map(([name, expiresAt]) => ({
        subject: `user ${name}`,
        expiresAt,
        fix: cmd`zkd cluster user add ${name} --renew --out DIR --cluster ${own.name}`,
      })),
    ];
  }
  const chainExpiries = readExpiries(tls.cert);
  // It is unknown which of several CAs the servers use, so only the one that expires last is checked.
  const caExpiries = readExpiries(tls.ca).sort().slice(-1);
  return [
    ...memberCertificates,
    ...chainExpiries.map((expiresAt) => ({ subject: '--tls-cert', expiresAt, fix })),
    ...caExpiries.map((expiresAt) => ({ subject: '--tls-ca', expiresAt, fix })),
  ];
}

/** Returns the time at which each certificate in a PEM file expires, in ISO 8601. */
function readExpiries(file: Buffer | string | undefined): string[] {
  const blocks = findPemBlocks(file?.toString() ?? '', 'CERTIFICATE');
  return blocks.map((pem) => new Date(new X509Certificate(pem).validTo).toISOString());
}
