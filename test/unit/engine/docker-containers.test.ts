import { describe, expect, it } from 'vitest';
import { toContainerDetails, toContainerSummary, toUtc } from '../../../src/engine/docker/containers.js';
import type { InspectedContainer, ListedContainer } from '../../../src/engine/docker/containers.js';
import { formatFilters, toImageSummary, toNetworkBody, toPullQuery } from '../../../src/engine/docker/resources.js';
import { toCreateBody } from '../../../src/engine/docker/create-body.js';
import { toEngineEvent } from '../../../src/engine/docker/events.js';

const NETWORK_ID = '3fd3bbd242e58f2969c3b2dfac89876efd9532282ef65c955f580b24faad0769';

const LISTED: ListedContainer = {
  Id: 'c1',
  Names: ['/other/alias', '/zkd-dev-1'],
  Image: 'zookeeper:3.9',
  ImageID: 'sha256:i',
  State: 'running',
  Created: 1_700_000_000,
  Ports: [
    { IP: '0.0.0.0', PrivatePort: 2181, PublicPort: 21811, Type: 'tcp' },
    { IP: '::', PrivatePort: 2181, PublicPort: 21811, Type: 'tcp' },
    { PrivatePort: 2888, Type: 'tcp' },
    { IP: '0.0.0.0', PrivatePort: 53, PublicPort: 53, Type: 'udp' },
  ],
  Mounts: [
    { Type: 'volume', Name: 'v', Destination: '/data' },
    { Type: 'bind', Destination: '/etc/hosts' },
  ],
};

const INSPECTED: InspectedContainer = {
  Id: 'c1',
  Name: '/zkd-dev-1',
  Image: 'sha256:i',
  Created: '2026-11-22T15:48:29.938519327Z',
  State: { Status: 'created', ExitCode: 0, StartedAt: '0001-01-01T00:00:00Z', FinishedAt: '0001-01-01T00:00:00Z' },
  Config: { Image: 'zookeeper:3.9', Env: ['A=b=c', 'EMPTY=', 'BARE'] },
  HostConfig: { PortBindings: { '2181/tcp': [{ HostIp: '', HostPort: '2181' }] } },
  NetworkSettings: { Ports: { '2181/tcp': null } },
};

describe('a listed container', () => {
  it('has each published port once, and its own name', () => {
    expect(toContainerSummary(LISTED)).toEqual({
      id: 'c1',
      exitCode: null,
      name: 'zkd-dev-1',
      image: 'zookeeper:3.9',
      imageId: 'sha256:i',
      labels: {},
      state: 'running',
      createdAt: '2023-11-14T22:13:20.000Z',
      ports: [{ containerPort: 2181, hostAddress: '0.0.0.0', hostPort: 21811 }],
      exposedPorts: [
        { port: 53, protocol: 'udp', bindings: [{ hostAddress: '0.0.0.0', hostPort: 53 }] },
        { port: 2181, protocol: 'tcp', bindings: [{ hostAddress: '0.0.0.0', hostPort: 21811 }] },
        { port: 2888, protocol: 'tcp', bindings: [] },
      ],
      networks: [],
      networkMode: '',
      volumes: { '/data': 'v' },
      health: null,
    });
  });

  it('has the health that its status text reports', () => {
    const status = [
      'Up 2 minutes (healthy)',
      'Up 1 second (health: starting)',
      'Up 5 days (unhealthy)',
      'Up 2 hours',
      'Up 2 hours (Paused)',
    ];
    expect(status.map((Status) => toContainerSummary({ ...LISTED, Status }).health)).toEqual([
      'healthy',
      'starting',
      'unhealthy',
      null,
      null,
    ]);
    expect(toContainerSummary(LISTED).health).toBeNull();
  });

  it('may omit the fields that some engines leave out', () => {
    expect(
      toContainerSummary({ ...LISTED, Names: null, Labels: null, Ports: null, Mounts: null, NetworkSettings: null }),
    ).toMatchObject({
      name: '',
      labels: {},
      ports: [],
    });
  });
});

describe('an inspected container', () => {
  it('has the gateway of each network', () => {
    const Networks = {
      zk: { NetworkID: 'n', IPAddress: '172.20.0.2', Gateway: '172.20.0.1' },
      inner: { NetworkID: 'm', IPAddress: '172.21.0.2', Gateway: '' },
    };
    const seen = toContainerDetails({ ...INSPECTED, NetworkSettings: { Networks } });
    expect(seen.networks).toEqual([
      { name: 'zk', id: 'n', address: '172.20.0.2', gateway: '172.20.0.1' },
      { name: 'inner', id: 'm', address: '172.21.0.2' },
    ]);
    expect(toContainerSummary({ ...LISTED, NetworkSettings: { Networks } }).networks).toEqual(seen.networks);
  });

  it('that never ran has no exit code and no times', () => {
    expect(toContainerDetails(INSPECTED)).toMatchObject({
      exitCode: null,
      startedAt: null,
      finishedAt: null,
      restarts: 0,
      restartPolicy: 'no',
      health: null,
      env: { A: 'b=c', EMPTY: '', BARE: '' },
      ports: [],
      configuredPorts: [{ containerPort: 2181, hostAddress: '0.0.0.0', hostPort: 2181 }],
    });
  });

  it('has its last health check, and reports whether it has its own PID namespace', () => {
    const Log = [0, 1].map((ExitCode) => ({ Start: `2026-11-22T15:48:3${ExitCode}.5+01:00`, ExitCode }));
    const State = { ...INSPECTED.State, Status: 'running', Health: { Status: 'healthy', Log } };
    expect(toContainerDetails({ ...INSPECTED, State, HostConfig: { PidMode: 'host' } })).toMatchObject({
      health: 'healthy',
      lastHealthCheck: { startedAt: '2026-11-22T14:48:31.5Z', hasPassed: false },
      hasOwnPidNamespace: false,
    });
    expect(toContainerDetails(INSPECTED)).toMatchObject({ lastHealthCheck: null, hasOwnPidNamespace: true });
  });

  it('has its declared and published ports, and its stop signal', () => {
    const seen = toContainerDetails({
      ...INSPECTED,
      Config: {
        ...INSPECTED.Config,
        ExposedPorts: { '80/tcp': {}, '53/udp': {}, '9/sctp': {} },
        StopSignal: 'SIGQUIT',
      },
      HostConfig: { NetworkMode: 'host' },
      NetworkSettings: { Ports: { '80/tcp': [{ HostIp: '', HostPort: '8080' }], '53/udp': null } },
    });
    expect(seen).toMatchObject({
      exposedPorts: [
        { port: 53, protocol: 'udp', bindings: [] },
        { port: 80, protocol: 'tcp', bindings: [{ hostAddress: '0.0.0.0', hostPort: 8080 }] },
      ],
      declaredPorts: [{ port: 53 }, { port: 80, bindings: [] }],
      networkMode: 'host',
      stopSignal: 'SIGQUIT',
    });
    expect(toContainerDetails(INSPECTED).stopSignal).toBe('SIGTERM');
  });

  it('keeps the exit code of the last run while it waits to be restarted', () => {
    const state = (Status: string): InspectedContainer => ({
      ...INSPECTED,
      State: { ...INSPECTED.State, Status, ExitCode: 3 },
    });
    expect(
      ['created', 'running', 'paused', 'restarting', 'exited', 'dead'].map(
        (status) => toContainerDetails(state(status)).exitCode,
      ),
    ).toEqual([null, null, null, 3, 3, 3]);
  });

  it('that has run is not "created", which podman 4 reports after a power failure', () => {
    const StartedAt = '2026-12-23T17:50:24.411023884Z';
    expect(toContainerDetails({ ...INSPECTED, State: { ...INSPECTED.State, StartedAt } }).state).toBe('exited');
    expect(toContainerDetails(INSPECTED).state).toBe('created');
  });

  it('has a health status only if it has a check and is running', () => {
    const health = (Status: string, state = 'running'): unknown =>
      toContainerDetails({ ...INSPECTED, State: { ...INSPECTED.State, Status: state, Health: { Status } } }).health;
    expect(['healthy', 'unhealthy', 'starting', 'none'].map((word) => health(word))).toEqual([
      'healthy',
      'unhealthy',
      'starting',
      null,
    ]);
    expect(health('unhealthy', 'exited')).toBeNull();
  });
});

describe('the body that creates a container', () => {
  it('contains nothing that was not specified', () => {
    expect(toCreateBody({ name: 'n', image: 'i' })).toEqual({
      Image: 'i',
      ExposedPorts: {},
      HostConfig: { RestartPolicy: { Name: 'no' }, PortBindings: {} },
    });
  });

  it('repeats the id of a network, so that its name cannot be ambiguous', () => {
    const endpoint = (network: string): unknown =>
      toCreateBody({ name: 'n', image: 'i', network, networkAliases: ['a'] })['NetworkingConfig'];
    expect(endpoint(NETWORK_ID)).toEqual({
      EndpointsConfig: { [NETWORK_ID]: { Aliases: ['a'], NetworkID: NETWORK_ID } },
    });
    expect(endpoint('zkd-dev')).toEqual({ EndpointsConfig: { 'zkd-dev': { Aliases: ['a'] } } });
  });
});

describe('times of an engine', () => {
  it('are UTC with all their digits', () => {
    expect(toUtc('2026-11-22T15:48:29.938519327Z')).toBe('2026-11-22T15:48:29.938519327Z');
    expect(toUtc('2026-11-22T01:48:29.938519327+02:00')).toBe('2026-11-21T23:48:29.938519327Z');
    expect(toUtc('2026-11-22T15:48:29-01:30')).toBe('2026-11-22T17:18:29Z');
    expect(toUtc('')).toBe('');
  });

  it('keep their nanoseconds in events, where a JSON number loses them', () => {
    const line =
      '{"Type":"container","Action":"die","Actor":{"ID":"c1","Attributes":{"x":"\\"timeNano\\":1}"}},"time":1700000000,"timeNano":1700000000123456789}';
    expect(toEngineEvent(JSON.parse(line) as Parameters<typeof toEngineEvent>[0], line)).toEqual({
      time: '2023-11-14T22:13:20.123456789Z',
      type: 'container',
      action: 'die',
      id: 'c1',
      attributes: { x: '"timeNano":1}' },
    });
  });

  it.each([
    [{ Type: 'container', Action: 'health_status', HealthStatus: 'healthy' }, 'health_status: healthy'],
    [{ Type: 'container', Action: 'remove' }, 'destroy'],
    [{ Type: 'volume', Action: 'remove' }, 'remove'],
  ])('%o of podman is %s', (event, action) => {
    expect(toEngineEvent({ ...event, Actor: { ID: 'c1' }, time: 1 }, '').action).toBe(action);
  });
});

describe('other resources', () => {
  it.each([
    ['zookeeper', 'zookeeper', 'latest'],
    ['zookeeper:3.9', 'zookeeper', '3.9'],
    ['localhost:5000/a/b', 'localhost:5000/a/b', 'latest'],
    ['localhost:5000/a/b:1', 'localhost:5000/a/b', '1'],
    ['a/b@sha256:abc', 'a/b', 'sha256:abc'],
    ['a/b:1@sha256:abc', 'a/b', 'sha256:abc'],
  ])('a pull of %s requests exactly one image', (reference, fromImage, tag) => {
    expect(toPullQuery(reference)).toEqual({ fromImage, tag });
  });

  it('filters list labels by key or by value, or are empty', () => {
    expect(formatFilters({ a: true, b: 'c' }, { name: ['n'] })).toBe('{"name":["n"],"label":["a","b=c"]}');
    expect([formatFilters({}), formatFilters(undefined)]).toEqual(['{}', '{}']);
  });

  it('an image without a name has no references', () => {
    expect(toImageSummary({ Id: 'i', RepoTags: ['<none>:<none>'], RepoDigests: null, Created: 0 })).toMatchObject({
      references: [],
      labels: {},
    });
  });

  it('a network has the subnet it was given', () => {
    expect(toNetworkBody({ name: 'n', subnet: '10.0.0.0/24' })).toMatchObject({
      Driver: 'bridge',
      IPAM: { Config: [{ Subnet: '10.0.0.0/24' }] },
    });
    expect(toNetworkBody({ name: 'n' })).not.toHaveProperty('IPAM');
  });
});

it.each(['/data', '/data/'])('the source of a volume at %s has its subpath', (Target) => {
  const HostConfig = { Mounts: [{ Target, VolumeOptions: { Subpath: 'zk1' } }] };
  const Mounts = [{ Type: 'volume', Name: 'shared', Destination: '/data' }];
  expect(toContainerDetails({ ...INSPECTED, HostConfig, Mounts }).mountSources).toEqual({ '/data': 'shared/zk1' });
});
