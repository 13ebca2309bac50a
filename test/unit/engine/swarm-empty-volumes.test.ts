import { describe, expect, it } from 'vitest';
import { VolumeEmptier } from '../../../src/engine/swarm/empty-volumes.js';
import type { Services } from '../../../src/engine/swarm/services.js';
import { ZkdError } from '../../../src/errors.js';

describe('a volume on a host that does not have the image', () => {
  const services = {
    hosts: async () => [{ id: 'n2', name: 'host2', unavailableReason: null }],
    jobs: {
      run: () => Promise.reject(new ZkdError('not-found', 'No image', { details: { reason: 'no-such-image' } })),
    },
  };
  const empty = (hasData: boolean): Promise<void> => {
    const volume = { name: 'data', source: 'data', host: 'n2', image: 'zookeeper:3.9', folders: [], hasData };
    return new VolumeEmptier(services as unknown as Services).empty(volume);
  };

  it('is not reported as emptied if it has data', async () => {
    await expect(empty(true)).rejects.toThrow('on host host2 until that host has the image zookeeper:3.9');
  });

  it('needs no emptying if its member has never started', async () => {
    await expect(empty(false)).resolves.toBeUndefined();
  });
});
