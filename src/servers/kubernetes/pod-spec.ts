/** Reads a server's memory and volumes from the specification of its pod, which works while it is down. Pure. */
import { findConfiguredHeap } from '../../runtime/java-memory.js';
import type { PodMount } from '../access/index.js';
import type { Container, PodSpec } from './objects.js';

const QUANTITY = /^([\d.]+(?:e\d+)?)(?:([kKMGT])(i)?|(m))?$/;
export const CONFIGURATION_VOLUMES = ['configMap', 'secret', 'projected', 'downwardAPI'];

export const readVariables = ({ env = [] }: Container): Record<string, string> =>
  Object.fromEntries(env.map(({ name, value = '' }) => [name, value]));

/** Returns the maximum heap in the format of `-Xmx`. */
export function findHeap(container: Container): string | undefined {
  const { command = [], args = [] } = container;
  return findConfiguredHeap(readVariables(container), [...command, ...args]);
}

export function findMemoryLimit({ resources }: Container): number | undefined {
  const [, digits, unit, binary, milli] = QUANTITY.exec(resources?.limits?.memory ?? '') ?? [];
  if (digits === undefined) return undefined;
  const exponent = milli ? -1 : ['', 'K', 'M', 'G', 'T'].indexOf(unit?.toUpperCase() ?? '');
  return Math.ceil(Number(digits) * (binary ? 1024 : 1000) ** exponent) || undefined;
}

/** Returns the mounts to which the container can write. */
export function findMounts({ volumeMounts = [] }: Container, { volumes = [] }: PodSpec): PodMount[] {
  return volumeMounts.flatMap(({ name, mountPath, readOnly }) => {
    const types = Object.keys(volumes.find((volume) => volume.name === name) ?? {});
    if (readOnly || CONFIGURATION_VOLUMES.some((type) => types.includes(type))) return [];
    const storage = (['emptyDir', 'ephemeral'] as const).find((type) => types.includes(type)) ?? 'persistent';
    return [{ volume: name, path: mountPath.replace(/(?<=.)\/$/, ''), storage }];
  });
}
