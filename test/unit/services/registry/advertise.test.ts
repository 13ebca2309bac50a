import { describe, expect, it } from 'vitest';
import type { ContainerSummary, ExposedPort } from '../../../../src/engine/index.js';
import { serviceAddress, type Advertisement } from '../../../../src/services/registry/records/advertise.js';
import { failureOf } from '../../../support/failure-of.js';

const published = (port: number, ...at: [string, number][]): ExposedPort => ({
  port,
  protocol: 'tcp',
  bindings: at.map(([hostAddress, hostPort]) => ({ hostAddress, hostPort })),
});
const container = {
  name: 'web-1',
  networks: [
    { name: 'app', id: 'n1', address: '172.18.0.5' },
    { name: 'back', id: 'n2', address: '172.19.0.5' },
  ],
  exposedPorts: [
    published(80, ['127.0.0.1', 8080]),
    published(81, ['0.0.0.0', 8081]),
    published(82, ['127.0.0.1', 8082], ['10.0.0.7', 9082]),
    published(83),
    { ...published(80, ['10.0.0.7', 53]), protocol: 'udp' },
  ],
} as unknown as ContainerSummary;
const addressFor = (options: Partial<Advertisement>, of: Partial<ContainerSummary> = {}) =>
  serviceAddress({ ...container, ...of }, { advertise: 'network', port: 80, ...options });
const rejection = async (options: Partial<Advertisement>, of: Partial<ContainerSummary> = {}) =>
  failureOf(Promise.resolve().then(() => addressFor(options, of)));

describe('the address on a network', () => {
  it('is taken from the only network, or from the selected one', async () => {
    expect(addressFor({ network: 'back' })).toEqual({ address: '172.19.0.5', port: 80 });
    expect(addressFor({}, { networks: container.networks.slice(0, 1) })).toEqual({ address: '172.18.0.5', port: 80 });
    expect(await rejection({})).toMatchObject({ code: 'usage', suggestions: ['--network app', '--network back'] });
    expect(await rejection({ network: 'none' })).toMatchObject({
      code: 'conflict',
      message: 'Container "web-1" has no address on network "none"',
    });
  });

  it("does not exist on the host's network", async () => {
    const host = { networks: [{ name: 'host', id: 'h', address: '' }] };
    expect(await rejection({}, host)).toMatchObject({
      code: 'conflict',
      suggestions: ['--advertise host --host-address ADDRESS'],
    });
  });
});

describe('the published address', () => {
  it('is one that other machines can reach', async () => {
    expect(addressFor({ advertise: 'published', port: 82 })).toEqual({ address: '10.0.0.7', port: 9082 });
    expect(addressFor({ advertise: 'published', port: 81, hostAddress: 'box' })).toEqual({
      address: 'box',
      port: 8081,
    });
    expect(await rejection({ advertise: 'published', port: 81 })).toMatchObject({ code: 'usage' });
    expect(addressFor({ advertise: 'published', port: 80, protocol: 'udp' })).toEqual({
      address: '10.0.0.7',
      port: 53,
    });
    expect(await rejection({ advertise: 'published', port: 90 })).toMatchObject({
      code: 'conflict',
      details: { published: [80, 81, 82, 80] },
    });
  });

  it('is rejected on loopback, unless --host-address is passed', async () => {
    expect(await rejection({ advertise: 'published' })).toMatchObject({
      code: 'refused',
      details: { override: '--host-address' },
    });
    expect(addressFor({ advertise: 'published', hostAddress: '127.0.0.1' })).toEqual({
      address: '127.0.0.1',
      port: 8080,
    });
  });
});

it("--advertise host requires the host's address", async () => {
  expect(addressFor({ advertise: 'host', hostAddress: 'box' })).toEqual({ address: 'box', port: 80 });
  expect(await rejection({ advertise: 'host' })).toMatchObject({ code: 'usage' });
});

it('in a swarm, the published port is registered instead of an address on a bridge', () => {
  const overlay = { name: 'app', id: 'n1', address: '172.18.0.5' };
  const bridge = { networks: [{ ...overlay, gateway: '172.18.0.1' }] };
  const options = { swarmAddress: '10.0.0.2', port: 81 };
  expect(addressFor(options, bridge)).toEqual({ address: '10.0.0.2', port: 8081 });
  for (const own of [
    addressFor(options, { networks: [overlay] }),
    addressFor({ ...options, network: 'app' }, bridge),
    addressFor({ ...options, port: 80 }, bridge),
  ])
    expect(own.address).toBe('172.18.0.5');
});
