/** Long-running commands that use zkd's own keys keep their sessions through a rotation of these keys. */
import { expect, it } from 'vitest';
import { IMAGE, succeed, up, useEnsembles, WITHOUT_SYNC } from '../support/scenario.js';
import { followZkd, zkd } from '../support/zkd.js';

interface Session {
  readonly ephemerals: number;
  readonly address: string | null;
}

const ensembles = useEnsembles();
const LONG_TIMEOUT = ['--timeout', '5m'];
const LONG_SESSION = ['--session-timeout', '40s'];

it('a lock, a leadership and a watch survive a rotation of three members', { timeout: 900_000 }, async () => {
  const name = ensembles.name();
  await up(
    name,
    '--image',
    IMAGE,
    '--secure',
    '--client-port',
    'auto',
    '--heap',
    '64m',
    ...WITHOUT_SYNC,
    ...LONG_TIMEOUT,
  );
  const byName = { env: { ZKD_CLUSTER: name } };
  const byVariables = { env: await succeed<Record<string, string>>(['cluster', 'env', name]) };
  await succeed(['znode', 'create', '/closed', 'old', '--acl', 'x509:CN=gone:cdrwa', ...LONG_TIMEOUT], byName);
  const child = ['--', 'sh', '-c', 'echo started; exec sleep 900'];
  const lock = followZkd(['lock', 'run', '/lock', ...LONG_SESSION, ...LONG_TIMEOUT, ...child], byName);
  const leader = followZkd(['leader', 'run', '/leader', ...LONG_SESSION, ...LONG_TIMEOUT, ...child], byVariables);
  const watch = followZkd(['znode', 'watch', '/closed', '--super-user', ...LONG_SESSION, ...LONG_TIMEOUT], byName);
  await Promise.all([lock.waitForOutput('started'), leader.waitForOutput('started'), watch.waitForOutput('Watching')]);
  const holders = (): Promise<string[]> =>
    Promise.all(
      ['/lock', '/leader'].map(async (path) => (await zkd(['znode', 'ls', path, ...LONG_TIMEOUT], byName)).stdout),
    );
  const before = await holders();
  expect(before).not.toContain('');

  await up(name, '--rotate-keys', ...LONG_TIMEOUT);

  await succeed(['znode', 'set', '/closed', 'new', '--super-user', ...LONG_TIMEOUT], byName);
  await watch.waitForOutput('changed');
  // Without a connection, the znodes would last until the session timeout.
  const readConnected = async (): Promise<Session[]> => {
    const { sessions } = await succeed<{ sessions: Session[] }>(['session', 'ls', ...LONG_TIMEOUT], byName);
    return sessions.filter(({ ephemerals, address }) => ephemerals === 1 && address !== null);
  };
  await expect.poll(readConnected, { timeout: 30_000, interval: 1000 }).toHaveLength(2);
  expect(await holders()).toEqual(before);
});
