/** The status of servers that are known by their addresses only. `srvr` and a session are enough. */
import { describeBalancer, type Connection, type DistinctServer } from '../../../connection/index.js';
import { nameMembers, type Role } from '../../model/members.js';
import { describeExternal } from './describe-external.js';
import {
  isConclusive,
  isOutsider,
  verifyIdentity,
  writeThroughAny,
  type EnsembleIdentity,
  type ExternalMember,
} from './external-identity.js';
import { probeMember } from '../../observe/servers/probe-member.js';
import {
  assignIds,
  findUnusedAddresses,
  listedBy,
  probeServers,
  type IdentifiedServer,
  type ProbedServer,
} from './identify-servers.js';
import { findLeader } from '../leader.js';
import { isObserverLine, type LearnerCounts } from '../../observe/servers/learners.js';
import type { MemberView } from '../member-view.js';
import {
  confirmUnlisted,
  describeNonMembers,
  hasSeveralLeaders,
  STOP_UNLESS_JOINING,
  type NonMembers,
} from '../checks/non-members.js';
import { proveServers, WRITE_FACTOR, type ProofOptions } from '../checks/prove.js';
import type { StatusCheck } from '../status/status.js';
import type { Write } from '../../observe/servers/verify-ensemble.js';
import { PROBE_TIMEOUT_MS } from '../view.js';

/** What a check has found out about the addresses. A later check reuses it. */
interface Survey {
  readonly servers: readonly DistinctServer[];
  /** When the servers were found, by `performance.now()`. */
  readonly foundAt: number;
  readonly probed: readonly ProbedServer[];
  readonly identity: EnsembleIdentity;
}

interface ExternalCheck extends StatusCheck {
  readonly view: StatusCheck['view'] & { readonly survey: Survey };
}

interface ExternalOptions extends Omit<ProofOptions, 'timeoutMs'> {
  readonly after?: (StatusCheck['view'] & { readonly survey?: Survey }) | undefined;
}

/** How often a watch resolves the names again. */
const FIND_EVERY_MS = 30_000;

/** See `checkStatus`. The members are the distinct servers, in the order of the connection string. */
export async function checkServers(connection: Connection, options: ExternalOptions): Promise<ExternalCheck> {
  const probe = { ...options, timeoutMs: PROBE_TIMEOUT_MS };
  const earlier = options.after?.survey;
  const { servers, foundAt } =
    earlier && performance.now() - earlier.foundAt < FIND_EVERY_MS
      ? earlier
      : { servers: await connection.findServers(options.signal), foundAt: performance.now() };
  const probed = await probeServers(connection, servers, probe, earlier?.probed);
  const unused = findUnusedAddresses(probed);
  const identified = assignIds(probed.filter((one) => !unused.includes(one)));
  const direct = identified.filter(({ server }) => !server.isBalanced);
  const unnamed = [...listedBy(identified).keys()].filter((id) => direct.every((one) => one.id !== id));
  const members = await proveAll(identified, unnamed.length, probe);
  // A watch writes again only to repeat a verification that has failed.
  const isSettled = earlier && (foundAt === earlier.foundAt || isConclusive(earlier.identity));
  const identity = isSettled ? earlier.identity : await verifyIdentity(members, writeWith(probe));
  const ensemble = selectEnsemble(members, identity);
  const nonMembers = await findNonMembers(ensemble, probe);
  const balancers = servers.filter(({ isBalanced }) => isBalanced);
  const guessed = identified.filter(({ isGuess }) => isGuess).map(({ server }) => server.name);
  const warnings = [
    ...(nonMembers ? [`${describeNonMembers(nonMembers)}. ${STOP_UNLESS_JOINING}`] : []),
    ...(unnamed.length > 0 && balancers.length === 0 ? [`not named, so not checked: ${nameMembers(unnamed)}`] : []),
    ...(guessed.length > 0
      ? [`id and role are guesses where a server does not report them: ${guessed.join(', ')}`]
      : []),
    ...balancers.map(({ name }) => describeBalancer(name, 'the state of each member')),
    ...unused.map(({ server }) => `${server.name} is an address of ${server.address.name}, but does not answer`),
    ...(identity.ensembles ? [] : ['zkd could not verify that the servers belong to one ensemble']),
  ];
  const { status, causeKinds } = describeExternal(connection, members, ensemble, identity);
  return {
    view: { members: members.map(({ view }) => view), survey: { servers, foundAt, probed, identity } },
    status: { ...status, warnings },
    causeKinds,
  };
}

/** Two transactions do not fit between the zxids of two writes of an idle ensemble. */
const writeWith =
  ({ probe, timeoutMs, signal }: ProofOptions): Write =>
  ({ address }) =>
    probe.roundTrip(address, { timeoutMs: timeoutMs * WRITE_FACTOR, signal, writes: 2 });

/** Writes through each server. Only those that have an address of their own are compared. */
async function proveAll(
  identified: readonly IdentifiedServer[],
  unnamed: number,
  probe: ProofOptions,
): Promise<ExternalMember[]> {
  const listed = listedBy(identified);
  const members = identified.map(({ server, health, id }): ExternalMember => {
    const role = health.status?.mode === 'observer' ? 'observer' : roleIn(listed.get(id) ?? '');
    // Each server may have other addresses for the same members, such as 0.0.0.0 for itself.
    const servers = health.servers && new Map([...health.servers].map(([other, line]) => [other, roleIn(line)]));
    const view: MemberView = {
      id,
      health: { ...health, id, role, servers, serverId: null },
      observed: undefined,
      isAttached: true,
      outOfReach: null,
      foreign: { unnamed },
    };
    return { server, view };
  });
  const proven = await proveServers(
    members.map(({ view }) => view),
    async ({ id }) => members.find(({ server, view }) => view.id === id && !server.isBalanced)?.server.address,
    { ...probe, comparesDigests: true },
  );
  const results: ExternalMember[] = [];
  for (const [index, { server, view }] of members.entries()) {
    const result = server.isBalanced ? await proveBalancer({ server, view }, probe) : proven[index];
    results.push({ server, view: result ?? view });
  }
  return results;
}

async function proveBalancer({ server, view }: ExternalMember, probe: ProofOptions): Promise<MemberView> {
  const after = probe.after?.members.find(({ id }) => id === view.id)?.roundTrip?.session;
  const limits = { timeoutMs: probe.timeoutMs * WRITE_FACTOR, signal: probe.signal, after };
  return { ...view, roundTrip: await writeThroughAny(server, ({ address }) => probe.probe.roundTrip(address, limits)) };
}

/** Returns the members whose answers can be compared: no balancers, and no members of another ensemble. */
function selectEnsemble(members: readonly ExternalMember[], identity: EnsembleIdentity): ExternalMember[] {
  // A standalone server stays: among others, that is reported for each of them.
  const isApart = ({ server, view }: ExternalMember): boolean =>
    server.isBalanced || (isOutsider(server, identity) && view.health.status?.mode !== 'standalone');
  const apart = members.filter(isApart).length;
  return members
    .filter((member) => !isApart(member))
    .map(({ server, view }) => ({
      server,
      view: { ...view, foreign: { unnamed: Math.max(view.foreign?.unnamed ?? 0, apart) } },
    }));
}

/** Needs the leader's answer to `mntr`. */
async function findNonMembers(
  members: readonly ExternalMember[],
  probe: ProofOptions,
): Promise<NonMembers | undefined> {
  const views = members.map(({ view }) => view);
  const servers = findLeader(views)?.health.servers;
  if (!servers || hasSeveralLeaders(views)) return undefined;
  const readCounts = async ({ server, view: { health } }: ExternalMember): Promise<LearnerCounts | undefined> => {
    const target = { id: health.id, role: health.role, address: server.address };
    return health.learners && (await probeMember(target, probe, ['mntr'])).learners;
  };
  const counts = views.map(({ health }) => health.learners);
  const count = await confirmUnlisted(counts, servers, () => Promise.all(members.map(readCounts)));
  return count > 0 ? { count } : undefined;
}

const roleIn = (line: string): Role => (isObserverLine(line) ? 'observer' : 'participant');
