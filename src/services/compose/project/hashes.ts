/**
 * Computes the hashes that compose stores in labels, but that `config --hash` does not print. Each is the SHA-256 of a
 * definition as Go's encoding/json writes it, with the fields in the order of `config --format json`. Pure.
 */
import { createHash } from 'node:crypto';
import { compare } from '../../../runtime/compare.js';
import { isObject } from '../../../runtime/stored-format.js';
import type { ResourceModel, ServiceModel } from './model.js';

const NAMESPACES = ['network_mode', 'ipc', 'pid'] as const;
const SERVICE_PREFIX = 'service:';
const UNHASHED_FIELDS = ['build', 'pull_policy', 'scale', 'depends_on', 'profiles'];

export const hashNetwork = (network: ResourceModel): string => hash(network);

export const hashVolume = ({ name, driver = 'local', ...rest }: ResourceModel): string =>
  hash({ name, driver, ...rest });

/** Lists the services whose namespaces or volumes this one uses. */
export function listSharedServices(service: ServiceModel): string[] {
  const ofNamespaces = NAMESPACES.flatMap((field) => serviceOfMode(service[field]) ?? []);
  const sources = (service.volumes_from ?? []).map((source) => source.replace(/:.*/, ''));
  return [...new Set([...ofNamespaces, ...sources.filter((name) => name !== 'container')])];
}

/** Returns the hash of a service after compose has replaced the names of other services with their containers. */
export function hashSharingService(service: ServiceModel, containerIds: ReadonlyMap<string, string>): string {
  const resolved = new Map<string, unknown>(Object.entries(service));
  for (const field of UNHASHED_FIELDS) resolved.delete(field);
  if (service.deploy) resolved.set('deploy', { ...service.deploy, replicas: undefined });
  for (const field of NAMESPACES) {
    const other = serviceOfMode(service[field]);
    if (other !== undefined) resolved.set(field, `container:${containerIds.get(other) ?? ''}`);
  }
  const sources = service.volumes_from?.map((source) => {
    const [name = '', container] = source.split(':');
    return name === 'container' ? container : containerIds.get(name);
  });
  resolved.set('volumes_from', sources);
  return hash(Object.fromEntries(resolved));
}

const serviceOfMode = (mode: string | undefined): string | undefined =>
  mode?.startsWith(SERVICE_PREFIX) ? mode.slice(SERVICE_PREFIX.length) : undefined;

function hash(definition: object): string {
  const escape = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  const json = marshal(definition).replaceAll(/[<>&\u2028\u2029]/g, escape);
  return createHash('sha256').update(json).digest('hex');
}

function marshal(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(marshal).join(',')}]`;
  if (!isObject(value)) return JSON.stringify(value ?? null);
  const keys = Object.keys(value).filter((key) => value[key] !== undefined);
  // JavaScript moves numeric keys to the front. Only a map can have them, and Go sorts the keys of a map as text.
  if (keys.some((key) => /^\d+$/.test(key))) keys.sort(compare);
  return `{${keys.map((key) => `${JSON.stringify(key)}:${marshal(value[key])}`).join(',')}}`;
}
