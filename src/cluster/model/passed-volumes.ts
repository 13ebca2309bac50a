/**
 * Marks the anonymous volumes that a container has got from the one that it replaces. They are mounted by name, so the
 * engine no longer removes them with the container. Pure.
 */
import type { ContainerSpec, ContainerSummary } from '../../engine/index.js';

/** The label with the names of these volumes, separated by commas. */
const PASSED_LABEL = 'zkd.passed-volumes';

/** Leaves out volumes that the container does not mount, because `docker commit` copies the label into an image. */
export function listPassedVolumes({ labels, volumes }: ContainerSummary): string[] {
  const listed = labels[PASSED_LABEL]?.split(',') ?? [];
  return Object.values(volumes).filter((volume) => listed.includes(volume));
}

export function withPassedVolumes(
  spec: ContainerSpec,
  passed: readonly { readonly target: string; readonly volume: string }[],
): ContainerSpec {
  const { [PASSED_LABEL]: _, ...labels } = spec.labels ?? {};
  if (passed.length === 0) return { ...spec, labels };
  const otherMounts = (spec.mounts ?? []).filter(({ target }) => passed.every((mount) => mount.target !== target));
  return {
    ...spec,
    mounts: [...otherMounts, ...passed.map(({ target, volume }) => ({ target, volume }))],
    labels: { ...labels, [PASSED_LABEL]: passed.map(({ volume }) => volume).join(',') },
  };
}
