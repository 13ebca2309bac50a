/** Reads the ids and the members from the servers' files, because a server without a quorum reports neither. */
import { loadServerInspector, type Connection, type ServerInspector } from '../../connection/index.js';
import { loadServerAccess } from '../probes/load-server-access.js';
import type { ProbedServer } from './probe-servers.js';

interface ConfigurationQuery {
  /** Without it, only the platform of the connection reaches the files. */
  readonly inspector: ServerInspector | undefined;
  /** The result of a recent check, which replaces the files. */
  readonly earlier?: readonly ProbedServer[];
}

const isWithoutQuorum = ({ health }: ProbedServer): boolean =>
  health.probeFailure === 'not-serving' || health.status?.isReadOnly === true;

/** Adds what their configuration says to the running servers, unless any server has reported the members. */
export async function withConfiguredMembers(
  connection: Connection,
  probed: readonly ProbedServer[],
  { inspector, earlier = [] }: ConfigurationQuery,
): Promise<readonly ProbedServer[]> {
  if (probed.some(({ health }) => health.servers) || !probed.some(isWithoutQuorum)) return probed;
  const source = inspector ?? (await inspectPlatform(connection));
  if (!source) return probed;
  const { ifAvailable, toNetworkSettings } = await loadServerAccess();
  const readIdentity = async ({ server }: ProbedServer) => {
    const known = earlier.find((other) => other.server.name === server.name);
    if (known) return known.health;
    const facts = ifAvailable(await source.readProcessFacts(server.address));
    return facts && toNetworkSettings(facts);
  };
  const complete = async (server: ProbedServer): Promise<ProbedServer> => {
    const identity = isWithoutQuorum(server) ? await readIdentity(server) : undefined;
    if (!identity?.servers?.size) return server;
    return { ...server, health: { ...server.health, servers: identity.servers, serverId: identity.serverId } };
  };
  return Promise.all(probed.map(complete));
}

/** Returns an inspector that reaches only the platform of the connection, if it has one. */
export async function inspectPlatform(
  connection: Connection,
  interruption?: () => AbortSignal,
): Promise<ServerInspector | undefined> {
  if (!connection.platform) return undefined;
  const { ServerInspector: Inspector } = await loadServerInspector();
  return new Inspector(connection, {
    adminUrls: [],
    queryEngine: async () => undefined,
    warn: () => undefined,
    interruption,
  });
}
