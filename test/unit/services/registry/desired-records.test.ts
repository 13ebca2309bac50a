import { describe, expect, it } from 'vitest';
import type { ContainerDetails, ExposedPort } from '../../../../src/engine/index.js';
import { desiredRecords, type RegistrationRules } from '../../../../src/services/registry/records/desired-records.js';

const port = (number: number, ...at: [string, number][]): ExposedPort => ({
  port: number,
  protocol: 'tcp',
  bindings: at.map(([hostAddress, hostPort]) => ({ hostAddress, hostPort })),
});
const container = {
  id: 'a'.repeat(64),
  name: 'web-1',
  image: 'web:1',
  labels: { 'zkd.service': 'web' },
  env: {},
  state: 'running',
  health: null,
  networks: [{ name: 'app', id: 'n', address: '172.18.0.5' }],
  networkMode: 'app',
  exposedPorts: [],
  declaredPorts: [port(80)],
} as unknown as ContainerDetails;
const RULES: RegistrationRules = {
  root: '/docker',
  advertise: 'network',
  isExplicit: false,
  tags: [],
  payload: 'none',
};
const identity = { id: 'ENGINE', name: 'host-1' };

function desired(
  overrides: Partial<ContainerDetails>,
  rules: Partial<RegistrationRules> = {},
  ...others: Partial<ContainerDetails>[]
) {
  const known = others.map((other) => ({ ...container, ...other }));
  const { records, problems } = desiredRecords(
    { ...container, ...overrides },
    { ...RULES, ...rules },
    { identity, find: (id) => known.find((one) => one.id === id), list: () => known },
  );
  return { at: records.map(({ path, record }) => `${path} ${record.address}:${record.port}`), problems };
}

describe('the desired records of a container', () => {
  it('contain the address at which it can be reached', () => {
    expect(desired({})).toEqual({ at: ['/docker/web/aaaaaaaaaaaa-80 172.18.0.5:80'], problems: [] });
    const exposedPorts = [port(80, ['10.0.0.5', 8080])];
    expect(desired({ exposedPorts }, { advertise: 'published' }).at).toEqual([
      '/docker/web/aaaaaaaaaaaa-80 10.0.0.5:8080',
    ]);
    expect(desired({}, { advertise: 'host', hostAddress: 'box' }).at).toEqual(['/docker/web/aaaaaaaaaaaa-80 box:80']);
    expect(desired({ labels: { ...container.labels, 'zkd.id': 'a/b' } }).at).toEqual([
      '/docker/web/a%2Fb 172.18.0.5:80',
    ]);
  });

  it('are empty while it is not running or not healthy', () => {
    for (const overrides of [
      { state: 'paused' },
      { state: 'exited' },
      { health: 'starting' },
      { health: 'unhealthy' },
    ] as const)
      expect(desired(overrides)).toEqual({ at: [], problems: [] });
    expect(desired({ health: 'healthy' }).at).toHaveLength(1);
    expect(desired({ health: 'starting', labels: { ...container.labels, 'zkd.health': 'ignore' } }).at).toHaveLength(1);
  });

  it('are empty if it has no reachable address, with the reason', () => {
    const networks = [...container.networks, { name: 'back', id: 'm', address: '172.19.0.5' }];
    expect(desired({ networks })).toEqual({
      at: [],
      problems: [expect.stringContaining('is on several networks') as string],
    });
    expect(desired({ networks }, { network: 'back' }).at).toEqual(['/docker/web/aaaaaaaaaaaa-80 172.19.0.5:80']);
    expect(
      desired({ networks, labels: { ...container.labels, 'zkd.network': 'app' } }, { network: 'back' }).at,
    ).toEqual(['/docker/web/aaaaaaaaaaaa-80 172.18.0.5:80']);
    expect(desired({ networks: [{ name: 'none', id: 'x', address: '' }], networkMode: 'none' }).problems).toEqual([
      expect.stringContaining('has no network address of its own') as string,
    ]);
    const exposedPorts = [port(80, ['127.0.0.1', 8080])];
    expect(desired({ exposedPorts }, { advertise: 'published' })).toEqual({
      at: [],
      problems: [expect.stringContaining('127.0.0.1 only') as string],
    });
    expect(desired({ exposedPorts }, { advertise: 'published', hostAddress: '127.0.0.1' }).at).toHaveLength(1);
  });

  it("contain the host's address if it is on the host's network", () => {
    const host = { networkMode: 'host', networks: [{ name: 'host', id: 'h', address: '' }] };
    expect(desired(host).problems).toEqual([expect.stringContaining('--host-address') as string]);
    for (const advertise of ['network', 'published', 'host'] as const)
      expect(desired(host, { advertise, hostAddress: 'box' }).at).toEqual(['/docker/web/aaaaaaaaaaaa-80 box:80']);
    expect(desired({ ...host, declaredPorts: [] }, { hostAddress: 'box' }).problems).toEqual([
      expect.stringContaining('no exposed port') as string,
    ]);
  });

  it('contain the address of the container whose network it shares', () => {
    const holder = {
      id: 'b'.repeat(64),
      networks: [{ name: 'app', id: 'n', address: '172.18.0.9' }],
      exposedPorts: [port(80, ['10.0.0.5', 8080]), port(443, ['10.0.0.5', 8443])],
    };
    const guest = { networkMode: `container:${holder.id}`, networks: [] };
    expect(desired(guest, {}, holder).at).toEqual(['/docker/web/aaaaaaaaaaaa-80 172.18.0.9:80']);
    expect(desired(guest, { advertise: 'published' }, holder).at).toEqual([
      '/docker/web/aaaaaaaaaaaa-80 10.0.0.5:8080',
    ]);
    expect(desired(guest, {}).problems).toHaveLength(1);
  });

  it('include one record for each eligible port', () => {
    const exposedPorts = [
      port(80, ['10.0.0.5', 8080]),
      port(81, ['10.0.0.5', 8081]),
      { ...port(80, ['10.0.0.5', 8053]), protocol: 'udp' as const },
    ];
    expect(desired({ labels: {}, exposedPorts }, { advertise: 'published' }).at).toEqual([
      '/docker/web-80/aaaaaaaaaaaa-80 10.0.0.5:8080',
      '/docker/web-80/aaaaaaaaaaaa-80-udp 10.0.0.5:8053',
      '/docker/web-81/aaaaaaaaaaaa-81 10.0.0.5:8081',
    ]);
  });
});
