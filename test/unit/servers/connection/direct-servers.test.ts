import { describe, expect, it } from 'vitest';
import { Connection } from '../../../../src/servers/connection/index.js';
import { openSession, parseConnectString, type Address } from '../../../../src/zookeeper/index.js';

/** Returns a connection to one container, and to a balancer in front of a leader and a follower. */
function connect(hosts: string) {
  const queried: string[] = [];
  const queryServer = async ({ host }: Address) => {
    queried.push(host);
    const turn = queried.filter((other) => other === host).length;
    const mode = host === '10.0.0.2' && turn % 2 === 0 ? 'leader' : 'follower';
    return `Zookeeper version: 3.9.3\nReceived: ${turn}\nMode: ${mode}\n`;
  };
  const access = { servers: parseConnectString(hosts).servers, directServers: parseConnectString('10.0.0.1').servers };
  return { connection: new Connection(access, { queryServer, openSession }), queried };
}

describe('the search for the servers of a connection', () => {
  it("queries a container's address once, and still detects a balancer beside it", async () => {
    const { connection, queried } = connect('10.0.0.1,10.0.0.2');
    expect(await connection.findServers()).toMatchObject([{ isBalanced: false }, { isBalanced: true }]);
    expect(queried.filter((host) => host === '10.0.0.1')).toHaveLength(1);
  });
});
