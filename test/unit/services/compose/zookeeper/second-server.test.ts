import { describe, expect, it } from 'vitest';
import type { Engine } from '../../../../../src/engine/index.js';
import { describeService } from '../../../../../src/services/compose/project/describe-service.js';
import type { Compose, Project } from '../../../../../src/services/compose/project/index.js';
import type { ServiceModel } from '../../../../../src/services/compose/project/model.js';
import { rejectSecondZooKeeper } from '../../../../../src/services/compose/zookeeper/index.js';

const MODEL = { name: 'shop', networks: { default: { name: 'shop_default' }, back: { name: 'shop_back' } } };
const ON_DEFAULT = { networks: { default: null } };

function check(name: string, service: ServiceModel): Promise<void> {
  const project = {
    services: [describeService(name, service, MODEL)],
    inactiveServices: [],
    defaultNetwork: 'shop_default',
    cluster: { settings: { alias: ['zk'] } },
  } as unknown as Project;
  const zookeeper = { kind: 'managed', cluster: 'shop' } as const;
  return rejectSecondZooKeeper({ project, compose: {} as Compose, zookeeper }, {} as Engine);
}

describe('a service beside x-zkd.cluster', () => {
  it.each([
    ['its name', 'zookeeper', ON_DEFAULT],
    ['an alias', 'old', { networks: { default: { aliases: ['ZooKeeper'] } } }],
    ["its container's name", 'old', { ...ON_DEFAULT, container_name: 'zookeeper' }],
    ['its host name', 'old', { ...ON_DEFAULT, hostname: 'zookeeper' }],
    ['a name that the file gives to the ensemble', 'zk', ON_DEFAULT],
  ])('cannot answer for the ensemble through %s', async (_, name, service) => {
    await expect(check(name, service)).rejects.toMatchObject({ code: 'usage', details: { service: name } });
  });

  it('can have that name on another network', async () => {
    const service = { networks: { default: null, back: { aliases: ['zookeeper'] } } };
    await expect(check('other', service)).resolves.toBeUndefined();
  });
});
