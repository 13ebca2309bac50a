import { describe, expect, it } from 'vitest';
import type { ClientContainer, Clients } from '../../../../src/servers/sessions/clients.js';
import { hostOf, identifyOwner } from '../../../../src/servers/sessions/identify-owner.js';
import type { DeclaredOwner } from '../../../../src/servers/sessions/owner.js';
import type { MemberConnection, SessionsView } from '../../../../src/servers/sessions/read-sessions.js';

const ID = 'a'.repeat(64);
const OTHER = 'b'.repeat(64);
const CONNECTED_AT = 1_000_000;

const container: ClientContainer = {
  id: ID,
  name: 'job-1',
  image: 'job:1',
  service: 'job',
  state: 'running',
  addresses: ['172.18.0.5'],
  startedAtMs: CONNECTED_AT - 60_000,
  finishedAtMs: null,
  networkOf: null,
  hostname: 'job-host',
};
const OWNER = { id: ID, name: 'job-1', image: 'job:1', service: 'job', state: 'running' };
const clientsOf = (...containers: Partial<ClientContainer>[]): Clients => ({
  containers: containers.map((given) => ({ ...container, ...given })),
  gateways: ['172.18.0.1'],
});

function viewOf(address: string | null, given: Partial<SessionsView> = {}): SessionsView {
  const connection = {
    session: '0x1',
    timeoutMs: 30_000,
    establishedAtMs: CONNECTED_AT,
    lastOperation: 'PING',
    member: 2,
  };
  const connections = new Map<string, MemberConnection>(address === null ? [] : [['0x1', { ...connection, address }]]);
  const dumped = {
    timeouts: new Map([['0x1', 30_000]]),
    expiries: new Map(),
    ephemerals: null,
    watches: null,
    failures: [],
  };
  return { connections, ...dumped, isComplete: true, hasAllSessions: true, nowMs: CONNECTED_AT, ...given };
}
const declared = (id: string | null): DeclaredOwner => ({ host: 'host-1', pid: 7, container: id, job: null });

/** Returns the owner as `certainty container: cause`. */
function describeOwner(
  view: SessionsView,
  clients: Clients | undefined,
  declaration: DeclaredOwner | null = null,
  session: string | null = '0x1',
): string {
  const { certainty, container: found, cause, declared: reported } = identifyOwner(session, declaration, view, clients);
  expect(reported).toBe(declaration);
  return `${certainty} ${found?.name ?? '-'}${cause === null ? '' : `: ${cause}`}`;
}

describe('the owner of a connected session', () => {
  it('is exactly the container that has its address alone', () => {
    expect(identifyOwner('0x1', null, viewOf('172.18.0.5:4000'), clientsOf({}))).toEqual({
      address: '172.18.0.5:4000',
      member: 2,
      container: OWNER,
      pod: null,
      certainty: 'exact',
      cause: null,
      declared: null,
    });
  });

  it.each<[string, string, string, Clients | undefined]>([
    ['unknown -: no container engine was queried', 'without an engine', '172.18.0.5', undefined],
    [
      'unknown -: no container of this engine has the address 172.18.0.9',
      'on another engine',
      '172.18.0.9',
      clientsOf({}),
    ],
    [
      'unknown -: no container of this engine has the address 172.18.0.5',
      'whose container has exited',
      '172.18.0.5',
      clientsOf({ state: 'exited' }),
    ],
    [
      'unknown -: "job-1" has the address now, but was started after the connection was made',
      'whose address a newer container has taken',
      '172.18.0.5',
      clientsOf({ startedAtMs: CONNECTED_AT + 1001 }),
    ],
    [
      'exact job-1',
      'that connected before the engine recorded its start',
      '172.18.0.5',
      clientsOf({ startedAtMs: CONNECTED_AT + 900 }),
    ],
    [
      'shared-namespace job-1: or "side", in the same network namespace',
      'that shares its network with another container',
      '172.18.0.5',
      clientsOf({}, { id: OTHER, name: 'side', addresses: [], networkOf: ID }),
    ],
    [
      'exact job-1',
      'that once shared its network with another container',
      '172.18.0.5',
      clientsOf({}, { id: OTHER, name: 'side', addresses: [], networkOf: ID, state: 'exited' }),
    ],
    [
      'gateway -: a process on the host, or a client that connects through a published port',
      'that comes through the host',
      '172.18.0.1',
      clientsOf({}),
    ],
    ...['127.0.0.1', '[0:0:0:0:0:0:0:1]', '[::1]'].map((ip): [string, string, string, Clients] => [
      "gateway -: a process in the server's container or on its host, such as a relay or a tunnel",
      "on the server's loopback interface",
      ip,
      clientsOf({}),
    ]),
  ])('is "%s" for a client %s (%s)', (expected, _, ip, clients) => {
    expect(describeOwner(viewOf(`${ip}:4000`), clients)).toBe(expected);
  });
});

describe("a client's own information", () => {
  it('fills in what was not observed, with the certainty "declared"', () => {
    expect(describeOwner(viewOf('172.18.0.1:1'), clientsOf({}), declared(ID))).toMatch(
      /^declared job-1: a process on the host/,
    );
    expect(describeOwner(viewOf('10.0.0.9:1'), clientsOf({}), declared(OTHER))).toMatch(
      /^declared -: no container of this engine/,
    );
    expect(describeOwner(viewOf('10.0.0.9:1'), clientsOf({}), declared(null))).toMatch(/^declared -/);
  });

  it('does not change the certainty "gateway" if it names no container', () => {
    expect(describeOwner(viewOf('172.18.0.1:1'), clientsOf({}), declared(null))).toMatch(/^gateway -/);
  });

  const PROXY = 'it connects through "job-1"';
  const other = { id: OTHER, name: 'other', addresses: [] };

  it.each<[string, string, DeclaredOwner, Clients]>([
    ['exact job-1', 'names the same container', declared(ID), clientsOf({})],
    ['exact job-1', "has only that container's host name", { ...declared(null), host: 'job-host' }, clientsOf({})],
    ['exact job-1', 'names nothing', { ...declared(null), host: null }, clientsOf({})],
    ['exact job-1', 'has a host name that cannot be compared', declared(null), clientsOf({ hostname: null })],
    [`declared -: ${PROXY}`, 'names another host', declared(null), clientsOf({})],
    [`declared other: ${PROXY}`, 'names another container', declared(OTHER), clientsOf({}, other)],
    [`declared -: ${PROXY}`, 'names a container of another engine', declared(OTHER), clientsOf({})],
    [
      'shared-namespace job-1: or "other", in the same network namespace',
      'names a container with the same network',
      declared(OTHER),
      clientsOf({}, { ...other, networkOf: ID }),
    ],
    [
      `declared -: ${PROXY}`,
      'names another host than a proxy with a sidecar',
      declared(null),
      clientsOf({}, { ...other, networkOf: ID }),
    ],
  ])('and the container at its address give "%s" if it %s', (expected, _, declaration, clients) => {
    expect(describeOwner(viewOf('172.18.0.5:1'), clients, declaration)).toBe(expected);
  });

  it.each([
    ['web-1', 'web-1', 'exact'],
    ['web-1.web.shop.svc.cluster.local', 'web-1', 'exact'],
    ['laptop', undefined, 'declared'],
  ])('with the host name %s leaves the pod %s, and the certainty %s', (host, name, certainty) => {
    const pods = new Map([['10.0.0.5', { namespace: 'shop', name: 'web-1', hostname: 'web-1', startedAtMs: 0 }]]);
    const clients = { ...clientsOf(), kubernetes: { pods, limitation: undefined } };
    const owner = identifyOwner('0x1', { ...declared(OTHER), host }, viewOf('10.0.0.5:1'), clients);
    expect([owner.pod?.name, owner.certainty]).toEqual([name, certainty]);
  });
});

describe('the owner of a session without a connection', () => {
  it.each<[string, Partial<SessionsView>]>([
    ['disconnected, expires within 12 s', { expiries: new Map([['0x1', CONNECTED_AT + 12_000]]) }],
    ['disconnected, expires within 0 ms', { expiries: new Map([['0x1', CONNECTED_AT - 500]]) }],
    ['disconnected, expires within 30 s', {}],
    ['disconnected, expires within the session timeout', { timeouts: new Map([['0x1', null]]) }],
    ['the session has ended', { timeouts: new Map() }],
  ])('is unknown, whatever the client has declared: %s', (cause, given) => {
    expect(describeOwner(viewOf(null, given), clientsOf({}), declared(ID))).toBe(`unknown -: ${cause}`);
  });

  it('is taken from the declaration if the session may be on a member that did not respond', () => {
    const view = viewOf(null, { isComplete: false, failures: [{ server: 'b:2181', cause: 'no answer' }] });
    expect(describeOwner(view, clientsOf({}))).toBe('unknown -: b:2181 did not list its connections: no answer');
    expect(describeOwner(view, clientsOf({}), declared(ID))).toMatch(/^declared job-1: b:2181 /);
    expect(describeOwner(viewOf(null, { isComplete: false }), undefined)).toBe(
      'unknown -: not every member was queried for its connections',
    );
  });

  it('is unknown if there is no session at all', () => {
    expect(describeOwner(viewOf('172.18.0.5:1'), clientsOf({}), null, null)).toBe(
      'unknown -: no session: the node stays until somebody removes it',
    );
  });
});

it.each([
  ['10.0.0.1:5000', '10.0.0.1'],
  ['[fd00:0:0:0:0:0:0:1]:5000', 'fd00:0:0:0:0:0:0:1'],
  ['[0:0:0:0:0:ffff:10.0.0.1]:5000', '10.0.0.1'],
  ['[::FFFF:10.0.0.1]:5000', '10.0.0.1'],
])('the host of %s is %s', (address, host) => {
  expect(hostOf(address)).toBe(host);
});
