/** The advice after a failed connection fits the way in which the user has selected the servers. */
import { expect, it } from 'vitest';
import type { SessionOptions } from '../../src/zookeeper/index.js';
import { unreachableError } from '../../src/zookeeper/session/attempts.js';
import type { ServerDiagnosis } from '../../src/zookeeper/session/probe-server.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { createTargetWorld } from '../support/worlds/target-world.js';

useFakeHostPorts();

const DIFF = 'znode diff /app /app --cluster zk';

it.each<[string, ServerDiagnosis['problem'], string[]]>([
  ['ZKD_CLUSTER=zk znode ls /', 'silent', ['zkd cluster status zk']],
  ['ZKD_CONNECT=other znode ls /', 'silent', ['Check --connect or ZKD_CONNECT', 'zkd cluster ls']],
  ['znode ls / --cluster prod', 'silent', ['Check the addresses of remote "prod": zkd remote ls']],
  [`${DIFF} --to-cluster staging`, 'silent', ['zkd cluster status staging']],
  [`${DIFF} --to-connect other`, 'silent', ['Check --to-connect or ZKD_TO_CONNECT', 'zkd cluster ls']],
  [
    `${DIFF} --to-cluster far`,
    'silent',
    ['Check the addresses of remote "far", which have to work at the far end of the tunnel: zkd remote ls'],
  ],
  [`${DIFF} --to-connect other`, 'no-tls', [expect.stringContaining('--to-plain')]],
  [`${DIFF} --to-connect other`, 'tls-only', [expect.stringContaining('--to-tls-ca')]],
  [
    `${DIFF} --to-connect other`,
    'tls-failed',
    [expect.stringContaining('--to-tls-cert'), expect.stringContaining('--to-tls-server-name')],
  ],
])('"%s" gets fitting advice if the servers have the problem %s', async (line, problem, suggestions) => {
  const { contact } = await createTargetWorld();
  const failingSide = line.includes('--to-') ? 'to-' : '';
  const openError = (options: SessionOptions) => {
    if (options.origin?.flagPrefix !== failingSide) return undefined;
    const diagnosis = { problem, description: 'cannot be reached', serves: 'no' } as const;
    return unreachableError(options, new Map(options.servers.map((server) => [server, diagnosis])));
  };
  const { stdout } = await contact(`${line} --json`, { openError });
  expect(JSON.parse(stdout)).toMatchObject({ error: { code: 'zookeeper-unavailable', suggestions } });
});
