/** Decides which containers of a compose project are clients of these servers. Pure. */
import { isLoopback } from '../../../runtime/loopback.js';
import { ifAvailable, type ComposeService, type ServerRuntime } from '../../../servers/access/index.js';
import {
  findDestination,
  type ClientAnalysis,
  type Destination,
  type DialledServer,
} from '../../../servers/client-log/index.js';
import type { Facts } from '../facts.js';
import { readMemberLines } from '../members.js';
import type { ServerFacts } from '../server-facts.js';

export interface ProjectClient {
  readonly runtime: ServerRuntime;
  readonly compose: ComposeService;
  readonly analysis: ClientAnalysis;
  readonly start: ClientAnalysis | undefined;
  readonly destination: Destination;
}

const SESSION_ELSEWHERE = /complete on server (?!\S*(?:localhost|127\.0\.|::1))/;
const ENGINE_HOST = /^(?:host\.(?:docker|containers)\.internal|172\.\d+\.0\.1)$/;

export function listProjectClients(facts: Facts): ProjectClient[] {
  return (facts.project?.containers ?? []).flatMap(({ runtime, log, start }) => {
    // Without a recent line about ZooKeeper, the failures of the start are over.
    const analysis = ifAvailable(log) ?? (start && { ...start, problems: [], consequences: [] });
    const compose = runtime.container?.compose;
    if (!analysis || !compose) return [];
    const client = { runtime, compose, analysis, start, destination: findDestination(analysis, runtime.env) };
    return usesOtherZooKeeper(client, facts) ? [] : client;
  });
}

function hasHost(runtime: ServerRuntime | undefined, { host, ip }: DialledServer): boolean {
  const { compose, hostNames = [], networks = [] } = runtime?.container ?? {};
  const names = [runtime?.name ?? [], compose?.service ?? [], hostNames].flat();
  // A reverse lookup appends the name of the network.
  return names.some((name) => [host, ip].includes(name) || networks.some((network) => host === `${name}.${network}`));
}

export const findDialledServer = (dialled: DialledServer, { servers }: Facts): ServerFacts | undefined =>
  servers.find(({ runtime }) => hasHost(runtime, dialled));

export const dialsItself = ({ runtime, destination: { servers } }: ProjectClient): boolean =>
  runtime.sharedNetwork === undefined && servers.length > 0 && servers.every(({ host }) => isLoopback(host));

/** With `--docker`, the address of a server has the port in its container. */
export const clientPortOf = ({ name }: ServerFacts): number => Number(name.split(':').at(-1));

export const listConnects = ({ start, analysis }: ProjectClient): ClientAnalysis['connects'] => [
  ...(start?.connects ?? []),
  ...analysis.connects,
];

/** A session elsewhere would show that the address was changed instead. */
const hasEmbeddedServer = (connects: ClientAnalysis['connects']): boolean =>
  connects.length > 0 && !connects.some(({ entry }) => SESSION_ELSEWHERE.test(entry.message));

function usesOtherZooKeeper(client: ProjectClient, facts: Facts): boolean {
  if (dialsItself(client)) return hasEmbeddedServer(listConnects(client));
  const { servers } = client.destination;
  return servers.length > 0 && !servers.some((dialled) => mayMeanServers(dialled, client, facts));
}

function mayMeanServers(dialled: DialledServer, client: ProjectClient, facts: Facts): boolean {
  const { host, port } = dialled;
  if (isLoopback(host) || ENGINE_HOST.test(host)) return facts.servers.some((server) => hasPort(server, port));
  if (findDialledServer(dialled, facts)) return true;
  if (facts.servers.flatMap(readMemberLines).some((line) => line.host === host)) return true;
  // A short name that nothing has is a mistake.
  const isUnresolved = client.analysis.problems.some(({ row }) => row.family === 'unresolved-name');
  const { containers = [], otherNames = [] } = facts.project ?? {};
  const isTaken = otherNames.includes(host) || containers.some(({ runtime }) => hasHost(runtime, dialled));
  return isUnresolved && !isTaken && !host.includes('.') && listConnects(client).length === 0;
}

const hasPort = (server: ServerFacts, port: number): boolean =>
  clientPortOf(server) === port || server.runtime?.publishedPorts.some(({ hostPort }) => hostPort === port) === true;
