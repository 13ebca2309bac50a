/**
 * Converts images, networks and volumes between zkd's types and a Docker engine's JSON. Pure. The types for the JSON
 * are defined here, and every field that some engine version omits is optional. Formats: Docker Engine API 1.41.
 */
import type { ImageSummary, LabelFilter, Labels, NetworkSpec, NetworkSummary, VolumeSummary } from '../engine.js';
import { toUtc, parseEnvEntry } from './containers.js';
import { exposedPorts } from './ports.js';

type Nullable<T> = T | null | undefined;

/** `GET /images/{name}/json`, and an entry of `GET /images/json`. */
export interface DockerImage {
  readonly Id: string;
  readonly RepoTags?: Nullable<readonly string[]>;
  readonly RepoDigests?: Nullable<readonly string[]>;
  /** Seconds in a list, text in an inspection; absent if the image has no creation time. */
  readonly Created?: Nullable<number | string>;
  readonly Labels?: Nullable<Labels>;
  readonly Config?: Nullable<{
    Labels?: Nullable<Labels>;
    Env?: Nullable<readonly string[]>;
    Entrypoint?: Nullable<readonly string[]>;
    Cmd?: Nullable<readonly string[]>;
    ExposedPorts?: Nullable<Record<string, unknown>>;
    Volumes?: Nullable<Record<string, unknown>>;
    Healthcheck?: Nullable<{ Test?: Nullable<readonly string[]> }>;
  }>;
  readonly Metadata?: Nullable<{ LastTagTime?: string }>;
}

/** An entry of `GET /networks`, and `GET /networks/{id}`. */
export interface DockerNetwork {
  readonly Id: string;
  readonly Name: string;
  readonly Created: string;
  readonly Driver: string;
  readonly Labels?: Nullable<Labels>;
  readonly Containers?: Nullable<Record<string, { Name?: string }>>;
}

/** An entry of `GET /volumes`. */
export interface DockerVolume {
  readonly Name: string;
  readonly CreatedAt?: string;
  readonly Labels?: Nullable<Labels>;
}

/** Converts an image. */
export function toImageSummary({
  Id,
  RepoTags,
  RepoDigests,
  Created,
  Labels: listed,
  Config,
  Metadata,
}: DockerImage): ImageSummary {
  const references = [...(RepoTags ?? []), ...(RepoDigests ?? [])].filter((reference) => !reference.includes('<none>'));
  const createdAt = typeof Created === 'number' ? new Date(Created * 1000).toISOString() : toUtc(Created ?? '');
  const labels = listed ?? Config?.Labels ?? {};
  const inspected = Config && {
    env: Object.fromEntries((Config.Env ?? []).map(parseEnvEntry)),
    command: [...(Config.Entrypoint ?? []), ...(Config.Cmd ?? [])],
    exposedPorts: exposedPorts(Config.ExposedPorts).map(({ port, protocol }) => ({ port, protocol })),
    volumes: Object.keys(Config.Volumes ?? {}),
    hasHealthCheck: (Config.Healthcheck?.Test?.[0] ?? 'NONE') !== 'NONE',
    taggedAt: Metadata?.LastTagTime,
  };
  return { id: Id, references, labels, createdAt, ...inspected };
}

/** Converts a network. */
export function toNetworkSummary({ Id, Name, Created, Driver, Labels: labels }: DockerNetwork): NetworkSummary {
  return { id: Id, name: Name, labels: labels ?? {}, createdAt: toUtc(Created), driver: Driver };
}

/** Converts a volume. */
export function toVolumeSummary({ Name, CreatedAt, Labels: labels }: DockerVolume): VolumeSummary {
  return { name: Name, labels: labels ?? {}, createdAt: toUtc(CreatedAt ?? '') };
}

/** Returns the body of the request that creates a network. */
export function toNetworkBody({
  name,
  labels,
  subnet,
  isOverlay = false,
}: NetworkSpec): Record<string, unknown> & { Name: string } {
  return {
    Name: name,
    ...(isOverlay ? { Driver: 'overlay', Attachable: true, CheckDuplicate: true } : { Driver: 'bridge' }),
    Labels: labels ?? {},
    ...(subnet === undefined ? {} : { IPAM: { Config: [{ Subnet: subnet }] } }),
  };
}

/** Returns the `filters` parameter of a list request. */
export function formatFilters(
  labels: LabelFilter | undefined,
  otherFilters: Readonly<Record<string, readonly string[]>> = {},
): string {
  const label = Object.entries(labels ?? {}).map(([key, value]) => (value === true ? key : `${key}=${value}`));
  return JSON.stringify({ ...otherFilters, ...(label.length > 0 && { label }) });
}

/**
 * Returns the query that pulls exactly one image: without a tag, the engine would pull all tags. A digest takes
 * precedence over a tag.
 */
export function toPullQuery(reference: string): { fromImage: string; tag: string } {
  const [name = '', digest] = reference.split('@');
  const colon = name.indexOf(':', name.lastIndexOf('/') + 1);
  const fromImage = colon === -1 ? name : name.slice(0, colon);
  return { fromImage, tag: digest ?? (colon === -1 ? 'latest' : name.slice(colon + 1)) };
}
