/** `env`: prints how to reach an ensemble, as variables in formats that shells and CI systems can read. */
import type { Access } from '../../servers/connection/index.js';
import { isUp, type Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { inShellQuotes } from '../../runtime/text/encode-text.js';
import { parseConnectString, type TlsOptions } from '../../zookeeper/index.js';
import { usesTls } from '../model/security.js';
import { describeAddresses, externalAddress, ensembleReachability, recordInUse } from './addresses.js';
import { desiredMembers, type DesiredMember } from '../model/members.js';
import type { EnsembleRecord } from '../model/record.js';
import { trustedCaCertificate } from '../model/keys.js';
import { loadKeys, requireKeys } from './security/keys.js';
import { noSuchEnsemble, observe, type ObservedEnsemble } from './observe.js';
import { suggestPortConflictFixes } from '../topology/port-holder.js';
import { unreachableError } from './reachability.js';
import { topologyOf } from '../topology/topology-of.js';

export interface Environment {
  readonly ZKD_CONNECT: string;
  readonly ZKD_CLUSTER: string;
  readonly ZOOKEEPER_INTERNAL_CONNECT: string;
  /** A line for /etc/hosts that makes the members' names resolvable on this machine. Empty if no client needs it. */
  readonly HOSTS_ENTRY: string;
  /**
   * The name of the ensemble, if it is secure. With this variable, zkd uses TLS at once instead of first trying a plain
   * connection.
   */
  readonly ZKD_TLS_CLUSTER?: string;
}

/**
 * Returns the variables with which a client in zkd's environment can reach an ensemble. The ensemble need not be
 * running. Rejects with `zookeeper-unavailable` if the ensemble cannot be reached from here, or if another container
 * has its port. A wrong address would otherwise cause a failure much later.
 */
export async function readEnvironment(engine: Engine, name: string): Promise<Environment> {
  const observed = await observe(engine, name, { readsVolumes: true });
  return { ...(await readAddresses(engine, observed)), ...(usesTls(observed.record) && { ZKD_TLS_CLUSTER: name }) };
}

async function readAddresses(engine: Engine, observed: ObservedEnsemble): Promise<Environment> {
  const { name, record } = observed;
  if (!record) throw noSuchEnsemble(name);
  const reachability = ensembleReachability(engine, observed);
  if (reachability.kind === 'none') throw unreachableError(name, reachability);
  const topology = topologyOf(record.settings);
  const { internalConnect } = describeAddresses(observed, engine.endpoint);
  const usesInternalAddresses = await topology.canUseInternalAddresses(record, reachability);
  return {
    ZKD_CONNECT: usesInternalAddresses ? internalConnect : await listPublishedAddresses(engine, observed, record),
    ZKD_CLUSTER: name,
    ZOOKEEPER_INTERNAL_CONNECT: internalConnect,
    HOSTS_ENTRY: await topology.hostsEntry(record, reachability),
  };
}

/**
 * Returns the servers and TLS options for zkd's own sessions. For a secure ensemble, zkd uses its own keys unless the
 * user passes others.
 */
export async function readAccess(
  engine: Engine,
  name: string,
  readExplicitTls?: () => Promise<TlsOptions | undefined>,
): Promise<Access> {
  const observed = await observe(engine, name);
  const { servers } = parseConnectString((await readAddresses(engine, observed)).ZKD_CONNECT);
  // On a swarm, too, each member publishes its port on its own host, and not through the routing mesh.
  const access = { servers, directServers: servers };
  if (!usesTls(observed.record)) return access;
  const explicitTls = await readExplicitTls?.();
  return { ...access, tls: explicitTls ?? (await requireKeys(engine, observed)).tls };
}

/**
 * Returns the members' published addresses. A stopped member is left out if another container now has its port, because
 * clients that connect to that port would read and change the data of another ensemble.
 */
async function listPublishedAddresses(
  engine: Engine,
  observed: ObservedEnsemble,
  latest: EnsembleRecord,
): Promise<string> {
  const { name, ownContainer } = observed;
  const record = recordInUse(observed) ?? latest;
  const members = desiredMembers(record);
  const isDown = ({ id }: DesiredMember): boolean => !isUp(observed.members.get(id)?.container ?? { state: 'exited' });
  const holders = await topologyOf(record.settings).findPortHolders(engine, record, members.filter(isDown));
  const usable = members.filter(({ id }) => !holders.has(id));
  if (usable.length > 0)
    return usable.map(({ id }) => externalAddress({ endpoint: engine.endpoint, ownContainer }, record, id)).join(',');
  const [first] = members;
  const holder = first && holders.get(first.id);
  throw new ZkdError(
    'zookeeper-unavailable',
    `Ensemble "${name}" is not running, and container "${holder?.name}" now uses its port ${first?.port}`,
    { suggestions: suggestPortConflictFixes(record, holder), details: { cluster: name, reason: 'port-taken' } },
  );
}

interface InternalAccess {
  readonly network: string;
  readonly connect: string;
  readonly id: string;
  readonly isOnSwarm: boolean;
  /** The compose project that the ensemble belongs to. */
  readonly project?: string;
  /** Reads the CA that verifies every member, even during a rotation. Returns undefined if there are no keys. */
  readonly readCaCertificate: () => Promise<string | undefined>;
}

/**
 * Determines how containers on the ensemble's network can reach it, whether it runs or not. Rejects with `not-found` if
 * it does not exist.
 */
export async function readInternalAccess(engine: Engine, name: string): Promise<InternalAccess> {
  const observed = await observe(engine, name);
  if (!observed.record) throw noSuchEnsemble(name);
  const { network, internalConnect } = describeAddresses(observed, engine.endpoint);
  const { ensemble: id, security, settings, project } = observed.record;
  const readCaCertificate = async (): Promise<string | undefined> => {
    const keys = await loadKeys(engine, observed);
    return keys && trustedCaCertificate(keys, security);
  };
  return {
    network,
    connect: internalConnect,
    id,
    isOnSwarm: settings.swarm,
    project: project?.name,
    readCaCertificate,
  };
}

export const ENVIRONMENT_FORMATS = ['shell', 'dotenv', 'json', 'github'] as const;
export type EnvironmentFormat = (typeof ENVIRONMENT_FORMATS)[number];

/** Formats the variables. The `shell` format is safe to `eval`. Pure. */
export function formatEnvironment(environment: Environment, format: EnvironmentFormat): string {
  const entries = Object.entries(environment) as [string, string][];
  switch (format) {
    case 'shell':
      return entries.map(([key, value]) => `export ${key}=${inShellQuotes(value)}`).join('\n');
    // Values are not quoted, because docker's --env-file would keep the quotes as part of the value.
    case 'dotenv':
    case 'github':
      return entries.map(([key, value]) => `${key}=${value}`).join('\n');
    case 'json':
      return JSON.stringify(environment, null, 2);
  }
}
