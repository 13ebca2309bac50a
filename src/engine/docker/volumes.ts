/** The Docker engine calls for volumes. */
import type { VolumeCalls } from '../engine.js';
import type { DockerLink } from './link.js';
import { hasLabels } from './podman.js';
import { formatFilters, toVolumeSummary, type DockerVolume } from './resources.js';

export const volumeCalls = (link: DockerLink): VolumeCalls => ({
  createVolume: (Name, Labels = {}) =>
    link.execute(`create volume "${Name}"`, (docker) => docker.createVolume({ Name, Labels })),

  async listVolumes({ labels, names }) {
    if (names?.length === 0) return [];
    const query = { filters: formatFilters(labels, names === undefined ? {} : { name: names }) };
    const { Volumes } = await link.attempt<{ Volumes: DockerVolume[] | null }>('list volumes', (docker) =>
      docker.listVolumes(query),
    );
    return (Volumes ?? [])
      .map(toVolumeSummary)
      .filter((volume) => hasLabels(volume, labels) && (names === undefined || names.includes(volume.name)));
  },

  removeVolume: (name) =>
    link.execute(`remove volume "${name}"`, (docker) => docker.getVolume(name).remove(), /no such volume/i),
});
