/**
 * The read-only operations that differ between an ensemble on one engine and one on a swarm. The operations that change
 * an ensemble are in `Placement`. They are separate because `observe/` needs the read-only ones, and must not import
 * `Placement`.
 */
import type { ContainerSummary, Engine, SwarmHost } from '../../engine/index.js';
import type { Keys } from '../model/keys.js';
import type { DesiredMember } from '../model/members.js';
import type { EnsembleRecord } from '../model/record.js';
import type { MemberContainer, MemberTrust } from './member-trust.js';
import type { PublishedEndpoint, Reachability, ClientLocation } from './client-location.js';

export type MemberFilter = (member: { readonly id: number }) => boolean;

export interface Topology {
  /** Whether zkd can read and write the files of every member through the engine, even if the member is stopped. */
  readonly hasFileAccess: boolean;
  /** Whether a prune can remove the latest saved record, so that the remaining labels are out of date. */
  readonly canLoseRecord: boolean;

  /** Lists all hosts that could run a member. Returns undefined if all members run on the engine itself. */
  listHosts(engine: Engine): Promise<readonly SwarmHost[] | undefined>;
  /** Returns a filter for the members on the engine's own host. Rejects with `refused` if there are none. */
  findLocalMembers(engine: Engine, record: EnsembleRecord): Promise<MemberFilter>;
  /** Throws `refused` if zkd cannot inject faults into the ensemble. */
  assertSupportsFaults(cluster: string): void;

  /** Determines how zkd reaches the members when it does not run on the ensemble's network. */
  reachPublishedPorts(location: ClientLocation, published: PublishedEndpoint): Reachability;
  /** Returns whether clients on this machine can connect to the members by their internal addresses. */
  canUseInternalAddresses(record: EnsembleRecord, reachability: Reachability): Promise<boolean>;
  /** Returns the line for /etc/hosts that resolves the members' names on this machine, or '' if none is needed. */
  hostsEntry(record: EnsembleRecord, reachability: Reachability): Promise<string>;
  /** Finds the containers that have taken the ports of stopped members. The keys are member ids. */
  findPortHolders(
    engine: Engine,
    record: EnsembleRecord,
    stopped: readonly DesiredMember[],
  ): Promise<ReadonlyMap<number, ContainerSummary>>;
  /** Returns the names of the members' containers, or undefined if the engine does not report their IP addresses. */
  addressableContainers(containers: readonly string[]): readonly string[] | undefined;
  /** Returns the advice to stop `count` servers that follow the leader but are not members. */
  suggestStoppingNonMembers(cluster: string, count: number): string;

  /** Returns the names to add to the members' certificates if zkd reaches the engine by this name. */
  certificateNamesFor(engineName: string): readonly string[];
  /** Reads the copy of the keys that is stored outside the members' containers, if there is one. */
  readStoredKeys(engine: Engine, record: EnsembleRecord, generation: number): Promise<Keys | undefined>;
  /** Reads which users a member trusts. Returns undefined if its container has just been removed. */
  readTrust(engine: Engine, member: MemberContainer): Promise<MemberTrust | undefined>;
}
