/** Decides what `lb up` has to do, and describes it. Shared by the plan and its execution. Pure. */
import { hasLostNetwork } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { DEFAULT_IMAGE } from './model/names.js';
import { DEFAULTS, type CreationSettings, type LiveSettings, type Publication } from './model/settings.js';
import type { Balancer } from './observe.js';
import type { SyncOutcome } from './sync.js';
import type { UpRequest } from './up-request.js';

export const pickLiveSettings = (explicit: UpRequest['explicit']): Partial<LiveSettings> =>
  Object.fromEntries(Object.entries(explicit).filter(([key]) => key in DEFAULTS));

export function resolveCreationSettings(
  { service, registry, explicit, network, project }: UpRequest,
  existing: Balancer | undefined,
  publish: Publication | undefined,
): CreationSettings {
  const old = existing?.creation;
  const desiredNetwork = explicit.network ?? old?.network ?? network;
  if (desiredNetwork === undefined) {
    throw new ZkdError('usage', '--connect requires --network, to name the network of the servers', {
      suggestions: ['--network NAME'],
    });
  }
  const kept = project === undefined ? old : undefined;
  return {
    ...(project !== undefined && { project }),
    ...old,
    service,
    registry: old?.registry ?? registry,
    publish: publish ?? kept?.publish ?? null,
    network: desiredNetwork,
    image: explicit.image ?? kept?.image ?? DEFAULT_IMAGE,
  };
}

/** The action to take on the container, with its line in the plan. */
export type ContainerStep =
  | { readonly action: 'create'; readonly text: string }
  | { readonly action: 'replace' | 'start' | 'connect'; readonly text: string; readonly existing: Balancer }
  | { readonly action: 'keep'; readonly existing: Balancer };

/** Whether HAProxy keeps running, and so gets its changes through its socket or by a reload. */
export const keepsRunning = ({ action }: ContainerStep): boolean => action === 'keep' || action === 'connect';

export function chooseContainerStep(
  name: string,
  existing: Balancer | undefined,
  desired: CreationSettings,
): ContainerStep {
  if (!existing) return { action: 'create', text: `create container ${name}` };
  const keys = ['publish', 'network', 'image'] as const;
  const differences = keys.filter((key) => JSON.stringify(existing.creation[key]) !== JSON.stringify(desired[key]));
  if (differences.length > 0)
    return { action: 'replace', text: `replace container ${name} (${differences.join(', ')})`, existing };
  if (existing.container.state !== 'running') return { action: 'start', text: `start container ${name}`, existing };
  if (!hasLostNetwork(existing.container, desired.network)) return { action: 'keep', existing };
  return { action: 'connect', text: `connect container ${name} to network ${desired.network}`, existing };
}

export function describeServerChanges({
  how,
  added,
  removed,
  reweighted,
}: Pick<SyncOutcome, 'how' | 'added' | 'removed' | 'reweighted'>): string[] {
  return [
    ...(how === 'reload' ? ['reload HAProxy'] : []),
    ...added.map((server) => `add server ${server}`),
    ...removed.map((server) => `remove server ${server}`),
    ...reweighted.map((server) => `change weight of server ${server}`),
  ];
}

/** Returns the line of the plan for a change of settings that affects only the configuration file. */
export const describeSettingsChange = (
  before: LiveSettings,
  after: LiveSettings,
  { how }: Pick<SyncOutcome, 'how'>,
): string[] => (how !== 'reload' && JSON.stringify(before) !== JSON.stringify(after) ? ['save settings'] : []);
