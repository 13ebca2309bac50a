import { describe, expect, it } from 'vitest';
import * as fc from 'fast-check';
import { formatRecord, parseRecord, type ZkdRecord } from '../../../../src/services/registry/records/records.js';

const ID = 'a'.repeat(64);
const own: ZkdRecord = {
  service: 'web',
  id: 'web-1',
  address: '172.18.0.5',
  port: 80,
  registeredAtMs: Date.UTC(2026, 0, 2, 3, 4, 5),
  payload: 'none',
  tags: ['blue'],
  metadata: { zone: 'a' },
  weight: 3,
  container: { id: ID, name: 'web-1', image: 'nginx:1' },
  engine: { id: 'ENGINE', name: 'host-1' },
};
const parse = (value: unknown, node = 'node') =>
  parseRecord(`/docker/web/${node}`, Buffer.from(typeof value === 'string' ? value : JSON.stringify(value)));

describe('a record of zkd', () => {
  it('is a Curator ServiceInstance without a payload', () => {
    const { zkd, ...instance } = JSON.parse(formatRecord(own)) as Record<string, unknown>;
    expect(instance).toEqual({
      name: 'web',
      id: 'web-1',
      address: '172.18.0.5',
      port: 80,
      sslPort: null,
      payload: null,
      registrationTimeUTC: Date.UTC(2026, 0, 2, 3, 4, 5),
      serviceType: 'DYNAMIC',
      uriSpec: {
        parts: [
          { value: 'scheme', variable: true },
          { value: '://', variable: false },
          { value: 'address', variable: true },
          { value: ':', variable: false },
          { value: 'port', variable: true },
        ],
      },
    });
    expect(zkd).toMatchObject({ container: { id: ID }, engine: { id: 'ENGINE' } });
  });

  it.each(['none', 'spring'] as const)('is read as it was written, with payload %s', (payload) => {
    expect(parse(formatRecord({ ...own, payload }))).toEqual({
      format: payload === 'none' ? 'curator' : 'spring',
      name: 'web-1',
      address: '172.18.0.5',
      port: 80,
      registeredAt: '2026-01-02T03:04:05.000Z',
      tags: ['blue'],
      metadata: { zone: 'a' },
      weight: 3,
      isOutOfService: false,
      isDrained: false,
      containerId: ID,
      container: { name: 'web-1', image: 'nginx:1' },
      engineId: 'ENGINE',
      engineName: 'host-1',
      isAgentManaged: false,
      problem: null,
    });
  });
});

describe('a record of another program', () => {
  it('can be read from a plain Java service', () => {
    const instance = {
      name: 'web',
      id: '1',
      address: 'h',
      port: null,
      sslPort: 443,
      payload: 'x',
      registrationTimeUTC: 0,
      serviceType: 'STATIC',
    };
    expect(parse(instance)).toMatchObject({
      format: 'curator',
      name: 'web',
      address: 'h',
      port: 443,
      containerId: null,
      problem: null,
    });
    expect(parse({ ...instance, enabled: false })).toMatchObject({ isOutOfService: true });
    expect(parse({ ...instance, registrationTimeUTC: 1e300 })).toMatchObject({ registeredAt: null });
  });

  it('can be read from Spring Cloud, in service or not', () => {
    const record = (status: string) => ({
      ...(JSON.parse(formatRecord({ ...own, payload: 'spring' })) as object),
      zkd: undefined,
      payload: {
        '@class': 'org.springframework.cloud.zookeeper.discovery.ZookeeperInstance',
        id: 'application-1',
        name: 'web',
        metadata: { instance_status: status, zone: 'b' },
      },
    });
    expect(parse(record('UP'))).toMatchObject({ format: 'spring', isOutOfService: false, metadata: { zone: 'b' } });
    expect(parse(record('OUT_OF_SERVICE'))).toMatchObject({ format: 'spring', isOutOfService: true });
  });

  it("can be read from registrator, with the container's short id if that is its host name", () => {
    const record = {
      Name: 'web',
      IP: '10.0.0.1',
      PublicPort: 8080,
      PrivatePort: 80,
      ContainerID: 'abcdef012345',
      Tags: null,
      Attrs: { region: 'x' },
    };
    expect(parse(record, '10.0.0.1:8080')).toMatchObject({
      format: 'registrator',
      name: 'web',
      address: '10.0.0.1',
      port: 8080,
      tags: [],
      metadata: { region: 'x' },
      containerId: 'abcdef012345',
    });
    expect(parse({ ...record, ContainerID: 'web.example' })).toMatchObject({ containerId: null });
  });

  it('can have its port as a string', () => {
    expect(parse({ host: 'h', port: '80' })).toMatchObject({ port: 80, problem: null });
    expect(parse({ name: 'web', address: 'h', port: '80', serviceType: 'DYNAMIC' })).toMatchObject({
      port: 80,
      problem: null,
    });
  });

  it('belongs to no container if its container id is too short', () => {
    const record = JSON.parse(formatRecord(own)) as { zkd: object };
    expect(parse({ ...record, zkd: { ...record.zkd, container: { id: 'a', name: 'x', image: 'y' } } })).toMatchObject({
      containerId: null,
    });
  });

  it("can be read from nerve, from the data or from the node's name", () => {
    const record = { host: '10.0.0.2', port: 90, name: 'i-1', weight: 5, labels: { az: 'a' } };
    const read = { format: 'nerve', name: 'i-1', address: '10.0.0.2', port: 90, weight: 5, metadata: { az: 'a' } };
    expect(parse(record, 'i-1_0000000001')).toMatchObject(read);
    const text = JSON.stringify(record);
    const name = `base64_${text.length}_${Buffer.from(text).toString('base64url')}_`;
    // After the highest sequence number, servers continue with negative ones.
    for (const number of ['0000000001', '-2147483648']) expect(parse('', `${name}${number}`)).toMatchObject(read);
  });
});

describe('an invalid record', () => {
  it.each([
    ['', 'is empty'],
    ['hello', 'is not JSON'],
    ['[1]', 'is not a JSON object'],
    ['null', 'is not a JSON object'],
    ['{"a":1}', 'does not match any known format'],
    ['{"host":"","port":null}', 'has no address and no port'],
    ['{"host":1,"port":"x"}', 'has the invalid address 1 and the invalid port "x"'],
    ['{"host":"h","port":70000}', 'has the invalid port 70000'],
    ['{"host":"10.0.0.9/admin?x=","port":80}', 'has the invalid address "10.0.0.9/admin?x="'],
    ['{"host":"10.0.0.9:80\\nlisten admin","port":80}', 'has the invalid address "10.0.0.9:80\nlisten admin"'],
    ['{"name":"web","serviceType":"DYNAMIC","port":1,"zkd":7}', 'has no address'],
  ])('%s %s', (data, problem) => {
    expect(parse(data)).toMatchObject({ problem });
  });

  it('is always reported as a problem, and never throws', async () => {
    const junk = fc.oneof(
      fc.uint8Array().map((bytes) => Buffer.from(bytes)),
      fc.json().map((json) => Buffer.from(json)),
      fc
        .record(
          {
            host: fc.jsonValue(),
            port: fc.jsonValue(),
            IP: fc.jsonValue(),
            PublicPort: fc.jsonValue(),
            zkd: fc.jsonValue(),
          },
          { requiredKeys: [] },
        )
        .map((value) => Buffer.from(JSON.stringify(value))),
    );
    await fc.assert(
      fc.property(junk, fc.stringMatching(/^[A-Za-z0-9_=-]{1,30}$/), (data, node) => {
        const { problem, address, port } = parseRecord(`/docker/web/${node}`, data);
        expect(problem === null).toBe(address !== null && port !== null);
      }),
    );
  });
});
