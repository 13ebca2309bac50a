import { describe, expect, it } from 'vitest';
import type { Connection } from '../../../../src/servers/connection/index.js';
import type { IdentityQuery } from '../../../../src/servers/connection/identify-servers.js';
import { probeServers } from '../../../../src/servers/health/external/probe-servers.js';
import { readOwners } from '../../../../src/servers/sessions/index.js';
import { findTargets, identifyRemainingTargets } from '../../../../src/operations/top/index.js';
import { connectByName, type NamedServers } from '../../../support/identified-servers.js';

const signal = new AbortController().signal;
const THREE: NamedServers = { addresses: 3, running: [1, 2, 3], members: [1, 2, 3] };

async function identify(connection: Connection, query: Partial<IdentityQuery> = {}) {
  const servers = await connection.findServers();
  return connection.identifyServers(servers, { probe: connection.probe, timeoutMs: 1000, ...query });
}

const findTopTargets = (connection: Connection) =>
  findTargets({ connection, own: undefined }, connection.probe, signal);

async function lookUpSessions(connection: Connection) {
  const ignore = (): undefined => undefined;
  const lookup = { connection, signal, adminUrls: [], queryEngine: async () => undefined, warn: ignore };
  const { view } = await readOwners({ ...lookup, onPartial: ignore }, []);
  return view;
}

describe('the addresses of a DNS name that do not respond', () => {
  it.each([
    ['are unused if all members respond', { running: [1, 2], members: [1, 2] }, []],
    ['count once for each missing member', { running: [1, 2], members: [1, 2, 3] }, ['10.0.0.3:2181']],
    ['are unused next to a standalone server', { running: [1], members: [] }, []],
  ])('%s, for status, top and sessions alike', async (_, servers, expected) => {
    const { connection } = connectByName({ addresses: 4, allowed: ['conf', 'cons'], ...servers });
    const options = { probe: connection.probe, timeoutMs: 1000 };
    const probed = await probeServers(connection, await connection.findServers(), options);
    const targets = await findTopTargets(connection);
    const { failures } = await lookUpSessions(connection);
    const down = probed.filter(({ identified, health }) => !identified.isUnused && !health.status);
    expect(down.map(({ server }) => server.name)).toEqual(expected);
    expect(targets.filter(({ isServing }) => !isServing).map(({ address }) => address)).toEqual(expected);
    expect(failures.map(({ server }) => server)).toEqual(expected);
  });

  it('all count if the members are unknown', async () => {
    const { connection } = connectByName({ addresses: 4, running: [1, 2], members: [1, 2], allowed: [] });
    expect((await identify(connection)).filter(({ isUnused }) => isUnused)).toEqual([]);
  });
});

describe('the id of a server', () => {
  it('is read from conf, without a session', async () => {
    const { connection, sessions } = connectByName(THREE);
    expect(await identify(connection, { sessionTimeoutMs: 1000 })).toMatchObject([{ id: 1 }, { id: 2 }, { id: 3 }]);
    expect(sessions).toEqual([]);
  });

  it('is 1 for a standalone server, which needs neither conf nor a session', async () => {
    const { connection, sessions } = connectByName({ addresses: 2, running: [2], members: [], allowed: [] });
    expect(await identify(connection, { sessionTimeoutMs: 1000 })).toMatchObject([{ isUnused: true }, { id: 1 }]);
    expect(sessions).toEqual([]);
  });

  it('is read from a session if conf is not allowed, but only from a server that is running', async () => {
    const { connection, sessions } = connectByName({ ...THREE, running: [1, 3], allowed: [] });
    const servers = await identify(connection, { sessionTimeoutMs: 1000 });
    expect(servers.map(({ id, members }) => [id, members?.size])).toEqual([
      [1, 3],
      [null, undefined],
      [3, 3],
    ]);
    expect(sessions).toEqual([1, 3]);
  });

  it('stays unknown to top if conf is not allowed, because top opens no session', async () => {
    const { connection, sessions } = connectByName({ ...THREE, allowed: [] });
    expect(await findTopTargets(connection)).toMatchObject([{ id: null }, { id: null }, { id: null }]);
    expect(sessions).toEqual([]);
  });

  it('is found for query --member if conf is not allowed', async () => {
    const { connection } = connectByName({ ...THREE, allowed: [] });
    const targets = await findTopTargets(connection);
    const identified = await identifyRemainingTargets(targets, connection, { timeoutMs: 1000, signal });
    expect(identified).toMatchObject([{ id: 1 }, { id: 2 }, { id: 3 }]);
  });

  it('is found for connections if conf is not allowed, with one session for several lookups', async () => {
    const { connection, sessions } = connectByName({ ...THREE, allowed: ['cons'] });
    await lookUpSessions(connection);
    const { connections, isComplete } = await lookUpSessions(connection);
    expect(Array.from(connections.values(), ({ member }) => member)).toEqual([1, 2, 3]);
    expect(isComplete).toBe(true);
    expect(sessions).toEqual([1, 2, 3]);
  });

  it('is not worth a session if no server lists its connections', async () => {
    const { connection, sessions } = connectByName({ ...THREE, allowed: [] });
    await lookUpSessions(connection);
    expect(sessions).toEqual([]);
  });
});
