/** Checks that settings take effect in real servers. */
import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { freePort } from '../../support/free-port.js';
import { listeningPorts } from '../../support/listening-ports.js';
import { itInSoak } from '../../support/run/long-forms.js';
import { docker, IMAGE, fetchStatus, succeed, up, useEnsembles } from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const SMALL = ['--image', IMAGE, '--client-port', 'auto', '--heap', '64m', '--tick-time', '500ms'];

async function query(address: string, word: string): Promise<string> {
  const [host, port] = address.split(':');
  const socket = connect({ host, port: Number(port) });
  socket.write(word);
  return text(socket);
}

it('a Java property, Java options and a four-letter word reach the server; an unknown name gets a hint', async () => {
  const name = ensembles.name();
  const settings = ['--set', 'jute.maxbuffer=3000000', '--set', '4lw.commands.whitelist=isro', '--set', 'snapcount=9'];
  const options = ['--java-options=-Dzkd.test=a -Dzkd.test.other=b'];
  const result = await zkd(['cluster', 'up', name, '--size', '1', ...SMALL, ...settings, ...options]);
  expect(result, result.stderr).toMatchObject({ exitCode: 0 });
  expect(result.stderr).toContain('has no setting "snapcount"; did you mean "snapCount"?');
  const { cluster } = await fetchStatus(name);
  expect(await query(cluster.connect, 'isro')).toBe('rw');
  const command = await docker('exec', `zkd-${name}-1`, 'sh', '-c', "tr '\\0' ' ' </proc/1/cmdline");
  expect(command).toContain('-Djute.maxbuffer=3000000 -Dzkd.test=a -Dzkd.test.other=b');
  const large = await zkd(['znode', 'create', '/large', '-', '--cluster', name], { input: 'x'.repeat(2_000_000) });
  expect(large, large.stderr).toMatchObject({ exitCode: 0 });
});

it('values with a backslash or outside ASCII reach the server unchanged, also after restarts', async () => {
  const name = ensembles.name();
  const values = {
    'ssl.keyStore.password': 'clé de\\"voûte" #1',
    'javax.net.ssl.keyStorePassword': 'mot-de-passé',
    ensembleAuthName: '東京',
  };
  const settings = Object.entries(values).flatMap(([key, value]) => ['--set', `${key}=${value}`]);
  // A standalone server never rewrites its zoo.cfg.
  const shape = ['--size', '1', '--growable', '--admin-port', String(await freePort())];
  const { cluster } = await up(name, ...shape, ...SMALL, ...settings);
  const expectValues = async (): Promise<void> => {
    const response = await fetch(`${cluster.members[0]?.adminUrl}/system_properties`);
    expect(await response.json()).toMatchObject({
      'zookeeper.ssl.keyStore.password': values['ssl.keyStore.password'],
      'javax.net.ssl.keyStorePassword': values['javax.net.ssl.keyStorePassword'],
      'zookeeper.ensembleAuthName': values.ensembleAuthName,
    });
  };
  await expectValues();
  await docker('restart', `zkd-${name}-1`);
  await succeed(['cluster', 'wait', name]);
  await expectValues();
  expect(await docker('exec', `zkd-${name}-1`, 'cat', '/proc/1/cmdline')).not.toMatch(/voûte|passé/);

  const { stdout: saved } = await zkd(['cluster', 'inspect', name]);
  await succeed(['cluster', 'down', name]);
  await up(name, ...settings);
  await expectValues();
  expect(await succeed(['cluster', 'up', '--file', '-'], { input: saved })).toMatchObject({ changed: false });
});

// The short form is in test/unit/cluster/member/container-spec.test.ts.
itInSoak('a member with a large heap listens only on its client port', async () => {
  const { cluster } = await up(
    ensembles.name(),
    '--size',
    '1',
    '--image',
    IMAGE,
    '--client-port',
    'auto',
    '--heap',
    '1100m',
  );
  expect(await listeningPorts(`zkd-${cluster.name}-1`)).toEqual([Number(cluster.connect.split(':')[1])]);
});

it('a server starts with all settings in the manual, except those that need another image', async () => {
  const manual = await readFile(new URL('../../../docs/ensembles.md', import.meta.url), 'utf8');
  const rows = manual.split('\n').filter((line) => line.startsWith('|') && !line.includes('needs the official image'));
  const flags = rows.flatMap(
    (row) => /\| `(--set|--java-options)[ =]"?([^"`A-Z][^"`]+)"?`/.exec(row)?.slice(1).join('=') ?? [],
  );
  expect(flags).toHaveLength(3);
  const { cluster } = await up(ensembles.name(), '--size', '1', ...SMALL, ...flags);
  expect(await docker('logs', `zkd-${cluster.name}-1`)).toContain('Using G1');
});
