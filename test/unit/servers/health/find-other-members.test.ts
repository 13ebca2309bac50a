import { describe, expect, it } from 'vitest';
import { findOtherMembers } from '../../../../src/servers/health/external/find-other-members.js';
import { probeServers } from '../../../../src/servers/health/external/probe-servers.js';
import { Connection } from '../../../../src/servers/connection/index.js';
import { ZkdError } from '../../../../src/errors.js';
import { formatServer, type FourLetterProbe, type Tunnel } from '../../../../src/zookeeper/index.js';

const fail = (): never => {
  throw new Error('Only four-letter words are expected');
};
const TUNNEL: Tunnel = { setupMs: 0, connect: fail, isOwnHost: (host) => host.startsWith('pod-') };
const WITH_PORTS = [1, 2, 3].map((id) => `zk${id}:2888:3888:participant;0.0.0.0:218${id}`);

/** Returns the members found from `entry:2181`, which is member 1. `running` has the id at each other address. */
async function findFromEntry(lines: readonly string[], running: Record<string, number>, hasTunnel = true) {
  const queried = new Set<string>();
  const queryServer: FourLetterProbe = async (address, word) => {
    queried.add(address.host);
    const id = address.host === 'entry' ? 1 : running[formatServer(address)];
    if (id === undefined)
      throw new ZkdError('zookeeper-unavailable', 'Refused', { details: { reason: 'port-closed' } });
    if (word === 'srvr') return 'Mode: follower\n';
    return [`serverId=${id}`, ...lines.map((line, index) => `server.${index + 1}=${line}`)].join('\n');
  };
  const access = { servers: [{ host: 'entry', port: 2181 }], ...(hasTunnel && { tunnel: TUNNEL }) };
  const connection = new Connection(access, { queryServer, openSession: fail, resolveHost: async () => [] });
  const options = { probe: queryServer, timeoutMs: 1000 };
  const probed = await probeServers(connection, await connection.findServers(), options);
  const found = await findOtherMembers(connection, probed, options);
  return { names: found.map(({ server }) => server.name), queried: [...queried] };
}

describe('the members that a connection string leaves out', () => {
  it('are found at their listed addresses, including one that is down', async () => {
    expect((await findFromEntry(WITH_PORTS, { 'zk2:2182': 2 })).names).toEqual(['zk2:2182', 'zk3:2183']);
  });

  it('count as down if only the listed address of the named server responds', async () => {
    expect((await findFromEntry(WITH_PORTS, { 'zk1:2181': 1 })).names).toEqual(['zk2:2182', 'zk3:2183']);
  });

  it('do not count as down if the far end reaches none of the listed addresses', async () => {
    expect((await findFromEntry(WITH_PORTS, {})).names).toEqual([]);
  });

  it('count at a guessed port only if they respond with their own id', async () => {
    const lines = [1, 2, 3, 4].map((id) => `zk${id}:2888:3888:participant`);
    expect((await findFromEntry(lines, { 'zk2:2181': 2, 'zk3:2181': 1 })).names).toEqual(['zk2:2181']);
  });

  it.each(['', ';127.0.0.1:2181'])('count as down if they are pods, with the client address "%s"', async (suffix) => {
    const lines = ['0.0.0.0', 'pod-1.nodes'].map((host) => `${host}:2888:3888${suffix}`);
    expect((await findFromEntry(lines, {})).names).toEqual(['pod-1.nodes:2181']);
  });

  it.each(['.nodes', ''])('include a pod that every server lists with a wildcard, next to pod-0%s', async (domain) => {
    const lines = [`pod-0${domain}:2888:3888`, '0.0.0.0:2888:3888'];
    expect((await findFromEntry(lines, {})).names).toEqual([`pod-1${domain}:2181`]);
  });

  it('are not queried at a wildcard, or at a host that is not a plain name', async () => {
    const lines = ['0.0.0.0:2888:3888', '$(zk2):2888:3888;2181', '-v:2888:3888;2181'];
    expect((await findFromEntry(lines, {})).queried).toEqual(['entry']);
  });

  it('are not queried without a tunnel', async () => {
    expect((await findFromEntry(WITH_PORTS, { 'zk2:2182': 2 }, false)).queried).toEqual(['entry']);
  });
});
