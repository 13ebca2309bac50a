/**
 * Two ensembles and three remotes on fakes, for tests of the question which of them a command works on. Each has its
 * own address, so the addresses that a command has contacted show its target.
 */
import { writeFile } from 'node:fs/promises';
import { rootCertificates } from 'node:tls';
import { formatServer, type Address, type SessionOptions } from '../../../src/zookeeper/index.js';
import type { RunOptions } from '../run-command.js';
import { createRemoteWorld } from './remote-world.js';

export const ZK = '127.0.0.1:2181';
export const STAGING = '127.0.0.1:2281';

const NAMES: Record<string, string> = {
  [ZK]: 'zk',
  '127.0.0.1:2182': 'zk',
  '127.0.0.1:2183': 'zk',
  [STAGING]: 'staging',
};
const nameOf = (server: Address) => NAMES[formatServer(server)] ?? server.host;

/** Describes a session, such as `prod/app as remote with TLS`. */
function describeSession({ servers, chroot = '', auth = [], tls, tunnel }: SessionOptions): string {
  const users = auth.map(({ credential }) => ` as ${credential.split(':')[0]}`).join('');
  const names = [...new Set(servers.map(nameOf))].join();
  return `${names}${chroot}${users}${tls ? ' with TLS' : ''}${tunnel ? ' through a tunnel' : ''}`;
}

export async function createTargetWorld() {
  const world = await createRemoteWorld();
  await world.up({ name: 'staging', explicitSettings: { size: 1, clientPort: 2281 } });
  await writeFile('ca.pem', rootCertificates[0] ?? '');
  await world.prepare('remote:add', 'prod --connect prod --auth-file auth');
  await world.prepare('remote:add', 'vault --connect vault --tls-ca ca.pem --protect');
  await world.prepare('remote:add', 'far --connect far --via-command false:%h:%p');

  /** Runs a line such as `ZKD_CLUSTER=zk znode ls /`, and describes what the command has contacted. */
  const contact = async (line: string, options: RunOptions = {}) => {
    const words = line.split(' ');
    const variables = words.filter((word) => /^[A-Z_]+=/.test(word));
    const [topic = '', ...rest] = words.slice(variables.length);
    const id = topic === 'doctor' ? topic : `${topic}:${rest.shift()}`;
    const env = {
      ZKD_CLUSTER: '',
      ...Object.fromEntries(variables.map((word) => word.split('=') as [string, string])),
    };
    const probed = new Set<string>();
    const { probe } = world.zooKeeper;
    const recordProbe = (...request: Parameters<typeof probe>) => {
      const [address] = request;
      probed.add(`${nameOf(address)}${address.tls ? ' with TLS' : ''}${address.tunnel ? ' through a tunnel' : ''}`);
      return probe(...request);
    };
    const queryServer = Object.assign(recordProbe, { roundTrip: probe.roundTrip });
    const result = await world.run(id, rest.join(' '), { ...options, env, queryServer });
    const opened = [...new Set(result.sessions.map(describeSession))];
    return { ...result, opened, probed: [...probed].sort() };
  };
  return { ...world, contact };
}
