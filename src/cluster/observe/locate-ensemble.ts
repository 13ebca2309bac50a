/**
 * Finds the ensemble whose address a connection string is, also while it is stopped or starting. The ports of a stopped
 * ensemble are free, so its addresses count only as long as no other server responds there.
 */
import type { Engine } from '../../engine/index.js';
import { hasReason, ZkdError } from '../../errors.js';
import { findRunningContainers, findStoppedContainers } from '../../servers/access/index.js';
import type { FourLetterProbe, ServerAddress } from '../../zookeeper/index.js';
import { memberClusterOf } from '../model/names.js';
import { portsInUse } from '../model/record.js';
import { findAddressOwners, hasMemberAt } from './address-owners.js';
import { recordInUse } from './addresses.js';
import { listLabelled } from './list.js';
import { observe, type ObservedEnsemble } from './observe.js';

const PROBE_TIMEOUT_MS = 1000;

export interface LocationContext {
  readonly engine: Engine;
  readonly probe: FourLetterProbe;
}

export interface AddressCandidates {
  readonly ensembles: readonly string[];
  /** Whether a stopped ZooKeeper container that zkd does not manage has the same address as a stopped ensemble. */
  readonly isShared: boolean;
}

/** Returns the ensembles that have these addresses. Several stopped ensembles can have the same ports. */
export async function locateEnsembles(
  servers: readonly ServerAddress[],
  context: LocationContext,
): Promise<AddressCandidates> {
  const { engine } = context;
  const running = await listRunningEnsembles(engine, servers);
  if (running.length > 0) return { ensembles: running, isShared: false };
  const stopped = await listRecordedEnsembles(engine, servers);
  if (stopped.length === 0) return { ensembles: [], isShared: false };
  // A member may have started since the first list.
  if (await isAnyInUse(servers, context))
    return { ensembles: await listRunningEnsembles(engine, servers), isShared: false };
  const containers = await findStoppedContainers(engine, await engine.listContainers({}), servers);
  const isShared = containers.flat().some(({ labels }) => memberClusterOf(labels) === undefined);
  return { ensembles: stopped, isShared };
}

/**
 * How addresses relate to a named ensemble:
 * - `own`: they are its addresses. After a resize, one common address is enough.
 * - `other`: they are not, or a running member of another ensemble has one of them too.
 * - `taken`: it is stopped, and something else responds at its addresses.
 * - `gone`: it does not exist, and nothing responds there.
 * - `absent`: it does not exist while something responds there, or its restore with other ports has not finished.
 */
export type AddressRelation = 'own' | 'other' | 'taken' | 'gone' | 'absent';

export async function compareAddresses(
  name: string,
  servers: readonly ServerAddress[],
  context: LocationContext,
): Promise<AddressRelation> {
  const { engine } = context;
  const running = await listRunningEnsembles(engine, servers);
  if (running.includes(name)) return running.length === 1 ? 'own' : 'other';
  const observed = await observe(engine, name);
  if (!observed.record) return running.length > 0 || (await isAnyInUse(servers, context)) ? 'absent' : 'gone';
  if (running.length > 0 || !(await hasRecordedAddress(engine, observed, servers)))
    return observed.restore ? 'absent' : 'other';
  if (!(await isAnyInUse(servers, context))) return 'own';
  // A member may have started since the first list.
  return (await listRunningEnsembles(engine, servers)).includes(name) ? 'own' : 'taken';
}

/** Returns the ensembles that have these addresses, if the named one exists and has others. */
export async function locateOtherEnsembles(
  name: string,
  servers: readonly ServerAddress[],
  context: LocationContext,
): Promise<string[]> {
  const { ensembles, isShared } = await locateEnsembles(servers, context);
  if (ensembles.length === 0 || ensembles.includes(name) || isShared) return [];
  return (await compareAddresses(name, servers, context)) === 'other' ? [...ensembles] : [];
}

/** The records have the addresses that zkd prints. The containers also show others, such as those of this machine. */
async function listRunningEnsembles(engine: Engine, servers: readonly ServerAddress[]): Promise<string[]> {
  const owners = await findAddressOwners(engine, servers);
  if (owners.length > 0) return owners;
  const containers = await findRunningContainers(engine, servers);
  return [...new Set(containers.flatMap(({ labels }) => memberClusterOf(labels) ?? []))];
}

async function listRecordedEnsembles(engine: Engine, servers: readonly ServerAddress[]): Promise<string[]> {
  const [ensembles, ownContainer] = await Promise.all([listLabelled(engine), engine.findOwnContainer()]);
  const location = { endpoint: engine.endpoint, ownContainer };
  return ensembles
    .map(({ record, containers }) => ({ ...record, ports: portsInUse(record, containers) }))
    .filter((record) => hasMemberAt(location, record, servers))
    .map(({ cluster }) => cluster);
}

async function hasRecordedAddress(
  engine: Engine,
  observed: ObservedEnsemble,
  servers: readonly ServerAddress[],
): Promise<boolean> {
  const location = { endpoint: engine.endpoint, ownContainer: observed.ownContainer };
  const matches = (ensemble: ObservedEnsemble): boolean => {
    const record = recordInUse(ensemble);
    return record !== undefined && hasMemberAt(location, record, servers);
  };
  if (matches(observed)) return true;
  // The labels of a volume have the ports of its creation. Reading its files takes a container, so that comes last.
  return observed.members.size === 0 && matches(await observe(engine, observed.name, { readsVolumes: true }));
}

/** Returns whether anything accepts a connection at one of the addresses. A lost host is silent. */
async function isAnyInUse(servers: readonly ServerAddress[], { probe }: LocationContext): Promise<boolean> {
  const isInUse = async (server: ServerAddress): Promise<boolean> => {
    try {
      await probe(server, 'srvr', { timeoutMs: PROBE_TIMEOUT_MS });
      return true;
    } catch (error) {
      if (!(error instanceof ZkdError)) throw error;
      return !hasReason(error, 'port-closed') && !isUnreachable(error);
    }
  };
  return (await Promise.all(servers.map(isInUse))).includes(true);
}

/** A server that accepts the connection and then says nothing, such as a paused one, has no such cause. */
const isUnreachable = (error: ZkdError): boolean => hasReason(error, 'silent') && error.cause !== undefined;
