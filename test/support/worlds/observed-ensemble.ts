/** Builders for the results of `observe`. */
import { memberIds } from '../../../src/cluster/model/members.js';
import { containerName, networkName, VOLUME_KINDS, volumeName } from '../../../src/cluster/model/names.js';
import { volumeKey, type ObservedEnsemble, type ObservedMember } from '../../../src/cluster/observe/observe.js';
import { memberLabels, type EnsembleRecord } from '../../../src/cluster/model/record.js';
import type { ContainerDetails, NetworkSummary } from '../../../src/engine/index.js';
import { sampleMembers } from './sample-ensemble.js';

export const CREATED_AT = '2026-01-01T10:00:00.000Z';
const OLD_VOLUME_CREATED_AT = '2025-12-01T10:00:00.000Z';

export interface Observation {
  /** The stored record, or undefined if the ensemble does not exist. */
  readonly record?: EnsembleRecord;
  /** The differences from a running container by member id, or null if the member has no container. */
  readonly members?: Readonly<Record<number, Partial<ContainerDetails> | null>>;
  readonly orphans?: readonly ObservedMember[];
  /** The missing volumes, such as `2/data`. */
  readonly lostVolumes?: readonly string[];
  /** The volumes that are older than the containers. */
  readonly oldVolumes?: boolean;
  /** The ensemble's networks. The default is one network if there is a record. */
  readonly networks?: readonly string[];
  readonly externalNetwork?: string;
  readonly conflicts?: Partial<ObservedEnsemble['conflicts']>;
}

const network = (name: string, id: string, labels = {}): NetworkSummary => ({
  id,
  name,
  labels,
  createdAt: CREATED_AT,
  driver: 'bridge',
});

/** Returns a member's container that is running, attached and healthy, except for the overrides. */
export function observedMember(
  record: EnsembleRecord,
  id: number,
  overrides: Partial<ContainerDetails> = {},
): ObservedMember {
  const member = sampleMembers(record).find((candidate) => candidate.id === id);
  if (!member) throw new Error(`No member ${id}`);
  const isRunning = (overrides.state ?? 'running') === 'running';
  const container: ContainerDetails = {
    id: `id-${id}`.padEnd(64, '0'),
    name: containerName(record.cluster, id),
    image: record.image.used,
    imageId: record.image.id,
    labels: memberLabels(record, member),
    state: 'running',
    createdAt: CREATED_AT,
    ports: [],
    exposedPorts: [],
    networkMode: record.settings.network ?? networkName(record.cluster),
    declaredPorts: [],
    stopSignal: 'SIGTERM',
    lastHealthCheck: null,
    hasOwnPidNamespace: true,
    networkAliases: {},
    networks: [
      {
        name: record.settings.network ?? networkName(record.cluster),
        id: isRunning ? 'net-1' : '',
        address: isRunning ? '172.20.0.2' : '',
      },
    ],
    volumes: Object.fromEntries(VOLUME_KINDS.map((kind) => [`/${kind}`, volumeName(record.cluster, id, kind)])),
    restarts: 0,
    exitCode: isRunning ? null : 143,
    outOfMemory: false,
    startError: '',
    startedAt: CREATED_AT,
    finishedAt: null,
    restartPolicy: record.settings.restart,
    health: null,
    env: {},
    hostname: containerName(record.cluster, id),
    user: '1000:1000',
    memoryBytes: 0,
    tty: false,
    command: [],
    configuredPorts: [],
    ...overrides,
  };
  return { id, role: member.role, container, details: container };
}

export function observedEnsemble({
  record,
  members = {},
  lostVolumes = [],
  ...observation
}: Observation = {}): ObservedEnsemble {
  const ids = record ? memberIds(record) : [];
  const observedMembers = record
    ? ids.flatMap((id) => {
        const overrides = members[id];
        return overrides === null ? [] : [[id, observedMember(record, id, overrides)] as const];
      })
    : [];
  const hasVolumes = record !== undefined && !record.settings.ephemeral;
  const keys = hasVolumes ? ids.flatMap((id) => VOLUME_KINDS.map((kind) => [id, kind] as const)) : [];
  return {
    name: record?.cluster ?? 'zk',
    record,
    members: new Map(observedMembers),
    orphans: observation.orphans ?? [],
    networks: (observation.networks ?? (record && record.settings.network === null ? ['net-1'] : [])).map((id) =>
      network('zkd-zk', id),
    ),
    externalNetwork:
      observation.externalNetwork === undefined ? undefined : network(observation.externalNetwork, 'foreign'),
    volumes: new Map(
      keys
        .filter(([id, kind]) => !lostVolumes.includes(volumeKey(id, kind)))
        .map(([id, kind]) => [
          volumeKey(id, kind),
          {
            name: volumeName('zk', id, kind),
            labels: {},
            createdAt: observation.oldVolumes ? OLD_VOLUME_CREATED_AT : CREATED_AT,
          },
        ]),
    ),
    settingsVolumes: [],
    oldFiles: [],
    restore: undefined,
    leftovers: [],
    conflicts: { volumes: [], networks: [], ...observation.conflicts },
    ownContainer: undefined,
  };
}

/** Returns the state after `down`: volumes, but no containers. */
export const NO_CONTAINERS = Object.fromEntries(Array.from({ length: 18 }, (_, index) => [index + 1, null]));
