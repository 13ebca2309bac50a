/** Collects the facts for the checks. It changes no znode, and asks only the servers of the connection. */
import { X509Certificate } from 'node:crypto';
import {
  checkExternalServers,
  checkStatus,
  isInRecord,
  listUsers,
  type Member,
  type StatusCheck,
} from '../cluster/index.js';
import { loadServerInspector, type Connection, type InspectorOptions } from '../connection/index.js';
import type { Engine } from '../engine/index.js';
import { findPemBlocks } from '../runtime/text/pem.js';
import { cmd } from '../runtime/text/suggestion.js';
import { parseConnectString, type Address, type ServerAddress, type ServerProbe } from '../zookeeper/index.js';
import { examineNonMembers } from './examine-non-members.js';
import { examineServer } from './examine-server.js';
import { readEphemerals } from './examine-sessions.js';
import type { Certificate, Facts, IdentityFacts } from './facts.js';
import { isLeader } from './finding.js';
import { ProbeSessions } from './probe-sessions.js';
import { surveyTree } from './survey-tree.js';

export interface DoctorRequest extends InspectorOptions {
  readonly connection: Connection;
  /** Set for an ensemble of zkd. */
  readonly own: { readonly name: string; readonly engine: Engine } | undefined;
  /** If set, the whole tree is read. */
  readonly onTreeProgress: ((nodes: number) => void) | undefined;
  readonly probe: ServerProbe;
  readonly signal: AbortSignal;
}

type ServerCheck = StatusCheck & { readonly view: Partial<Awaited<ReturnType<typeof checkExternalServers>>['view']> };

export async function examine(request: DoctorRequest): Promise<Facts> {
  const { connection, own, probe, signal, onTreeProgress } = request;
  const { ServerInspector } = await loadServerInspector();
  const inspector = new ServerInspector(connection, request);
  const context = { ...request, inspector, probeSessions: new ProbeSessions(connection, signal) };
  const check: ServerCheck = await (own
    ? checkStatus(own.engine, own.name, probe)
    : checkExternalServers(connection, { probe, signal }));
  const { cluster, suggestions } = check.status;
  const found = check.view.survey?.servers ?? [];
  const addressOf = (name: string): Address =>
    found.find((server) => server.name === name)?.address ?? {
      ...connection.addresses[0],
      ...(parseConnectString(name).servers[0] as ServerAddress),
    };
  const isBalanced = ({ address }: Member): boolean => found.some((one) => one.name === address && one.isBalanced);
  // The servers behind a balancer would be counted twice.
  const members = cluster.members.every(isBalanced)
    ? cluster.members
    : cluster.members.filter((one) => !isBalanced(one));
  for (const member of members.filter(isBalanced)) context.inspector.ignoreContainer(addressOf(member.address));
  const servers = await Promise.all(
    members.flatMap((member) =>
      check.view.members
        .filter(({ id }) => id === member.id)
        .map(async (view) => ({
          ...(await examineServer(addressOf(member.address), member, view, context)),
          causeKind: check.causeKinds.get(member.id),
        })),
    ),
  );
  // The leader knows all sessions, and a follower has more time.
  const healthyAddresses = servers
    .filter(({ hasCommitted }) => hasCommitted)
    .sort((a, b) => Number(isLeader(a)) - Number(isLeader(b)))
    .map(({ name }) => addressOf(name));
  const tree =
    healthyAddresses[0] &&
    onTreeProgress &&
    (await connection.withProbeSession(healthyAddresses[0], { signal }, (session) =>
      surveyTree(session, signal, onTreeProgress),
    ));
  if (onTreeProgress && !tree) request.warn('the tree cannot be read: "zkd znode du /" says why');
  const sessions = await readEphemerals(
    members.some(isBalanced) ? undefined : healthyAddresses.at(-1),
    servers.some((one) => one.hasCommitted && isLeader(one)),
    context,
  );
  return {
    nowMs: Date.now(),
    servers,
    identity: identityOf(check, cluster.members.filter(isBalanced)),
    chroot: connection.chroot,
    voters: cluster.size,
    cures: own ? suggestions : [],
    tree,
    ...sessions,
    nonMembers: await examineNonMembers(check, servers, addressOf, context),
    security: check.security,
    certificates: await readCertificates(check, request),
  };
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
): Promise<Certificate[] | undefined> {
  const tls = connection.addresses[0]?.tls;
  if (!tls) return undefined;
  const fix = own ? cmd`zkd cluster up ${own.name}` : 'Renew it';
  const memberCertificates = view.members.flatMap(({ id, health: { expiresAt } }) =>
    expiresAt ? [{ subject: `member ${id}`, expiresAt, fix }] : [],
  );
  if (own) {
    const users = (await listUsers(own.engine, own.name)).filter(isInRecord);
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
  const expiryOf = (pem: string): string => new Date(new X509Certificate(pem).validTo).toISOString();
  const [authorities = [], chain = []] = [tls.ca, tls.cert].map((file) =>
    findPemBlocks(file?.toString() ?? '', 'CERTIFICATE').map(expiryOf),
  );
  return [
    ...memberCertificates,
    ...chain.map((expiresAt) => ({ subject: '--tls-cert', expiresAt, fix })),
    // Of several, it is unknown which one the servers need.
    ...authorities
      .sort()
      .slice(-1)
      .map((expiresAt) => ({ subject: '--tls-ca', expiresAt, fix })),
  ];
}
