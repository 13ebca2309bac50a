/** Traefik's template in docs/services.md, on fakes. test/soak/traefik.test.ts runs the whole guide with Traefik. */
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { findFile, readTraefikGuide } from '../../support/scenarios/traefik-guide.js';
import { createZnodeWorld } from '../../support/worlds/znode-world.js';

it("the guide's template routes each host name to the instances that are in service", async () => {
  const world = createZnodeWorld('config');
  for (const service of ['shop', 'blog'])
    world.znodes.put(`/config/routes/${service}`, { data: `${service}.example.com` });
  for (const [id, enabled] of [true, false].entries()) {
    const record = {
      name: 'shop',
      id: `s${id}`,
      address: `10.0.0.${id + 1}`,
      port: 80,
      serviceType: 'DYNAMIC',
      enabled,
    };
    world.znodes.put(`/docker/shop/s${id}`, { data: JSON.stringify(record) });
  }
  const { stdout } = await world.run('render', ['-'], { input: findFile(readTraefikGuide(), 'routes.hbs') });
  expect(parse(stdout)).toMatchObject({
    http: {
      routers: {
        shop: { rule: 'Host(`shop.example.com`)', service: 'shop' },
        blog: { rule: 'Host(`blog.example.com`)', service: 'blog' },
      },
      services: {
        shop: { loadBalancer: { servers: [{ url: 'http://10.0.0.1:80' }] } },
        blog: { loadBalancer: { servers: [] } },
      },
    },
  });
});
