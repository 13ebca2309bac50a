/**
 * Tests an engine over the real ssh, with a private sshd and the docker CLI behind it. Concurrent requests are in
 * test/integration/engine/docker-connection.test.ts, and an unresponsive server is in test/soak/ssh-engine.test.ts.
 */
// @module-tag bridge
// @module-tag sshd
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { bridgeAddress } from '../../support/machines/bridge-address.js';
import { openTcpListener } from '../../support/machines/engine-proxy.js';
import { itInSoak } from '../../support/run/long-forms.js';
import {
  expectFailure,
  expectJsonFailure,
  expectNothingLeft,
  IMAGE,
  succeed,
  useEnsembles,
} from '../../support/scenario.js';
import type { StatusDocument, UpDocument } from '../../support/scenario.js';
import { INTERACTIVE_SETTINGS, startSshd, type Sshd } from '../../support/machines/sshd.js';
import { startZkdThrough, zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const folders: string[] = [];
let local: Sshd;
let remote: Sshd;

beforeAll(async () => {
  // zkd must run in its own process, because its PATH decides which ssh is found.
  startZkdThrough(['/usr/bin/env']);
  // The bridge address stands in for a remote host.
  const bridge = bridgeAddress();
  [local, remote] = await Promise.all([start('127.0.0.1'), start(bridge)]);
});
afterAll(async () => {
  startZkdThrough([]);
  await Promise.all([local.close(), remote.close()]);
  for (const folder of folders) rmSync(folder, { recursive: true });
});

function start(address: string): Promise<Sshd> {
  const folder = mkdtempSync(join(tmpdir(), 'zkd-sshd.'));
  folders.push(folder);
  return startSshd(folder, address);
}

const upArgs = (name: string, ...flags: string[]): string[] => [
  'cluster',
  'up',
  name,
  '--image',
  IMAGE,
  '--client-port',
  'auto',
  ...flags,
];

describe('an engine over ssh', () => {
  itInSoak('on this machine behaves like a local one', async () => {
    const name = ensembles.name();
    const env = { PATH: local.path(), DOCKER_HOST: `ssh://127.0.0.1:${local.port}` };
    const { cluster } = await succeed<UpDocument>(
      upArgs(name, '--size', '1', '--heap', '64m', '--tick-time', '500ms'),
      {
        env,
      },
    );
    expect(cluster?.connect).toMatch(/^127\.0\.0\.1:/);
    expect((await succeed<StatusDocument>(['cluster', 'status', name], { env })).healthy).toBe(true);
    await succeed(['cluster', 'down', name, '--volumes'], { env });
    await expectNothingLeft(name);
  });

  it('is reached at the host behind its ssh alias, and requires --bind', async () => {
    const name = ensembles.name();
    const config = `Host build-box\n  HostName ${remote.address}\n  Port ${remote.port}\n`;
    const env = { PATH: remote.path({ config }), DOCKER_HOST: 'ssh://build-box' };
    const messageParts = [`The engine is on ${remote.address}`];
    await expectFailure(upArgs(name), { exitCode: 2, code: 'usage', messageParts }, { env });
    await expectNothingLeft(name);
    const { cluster } = await succeed<UpDocument>(upArgs(name, '--size', '1', '--bind', remote.address), { env });
    expect(cluster?.connect).toMatch(new RegExp(`^${remote.address.replaceAll('.', '\\.')}:\\d+$`));
    await succeed(['cluster', 'down', name, '--volumes'], { env });
  });

  it("works although the user's configuration is for interactive logins", async () => {
    const path = local.path({ config: INTERACTIVE_SETTINGS.join('\n') });
    await succeed(['cluster', 'ls'], { env: { PATH: path, DOCKER_HOST: `ssh://127.0.0.1:${local.port}` } });
  });

  it('can be selected through a docker context', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'zkd-context.'));
    folders.push(folder);
    const env = { PATH: local.path(), DOCKER_CONFIG: folder };
    await execa('docker', ['context', 'create', 'box', '--docker', `host=ssh://127.0.0.1:${local.port}`], { env });
    await succeed(['cluster', 'ls', '--context', 'box'], { env });
  });
});

describe('an unreachable engine over ssh exits promptly with 5', () => {
  const expected = { exitCode: 5, code: 'engine-unavailable' };
  // Only the JSON output is checked, because each run starts zkd, ssh and sshd.
  const ls = async (messageParts: string, env: Readonly<Record<string, string>>) =>
    expectJsonFailure(await zkd(['cluster', 'ls', '--json'], { env }), {
      ...expected,
      messageParts: [messageParts, '(DOCKER_HOST)'],
    });

  it('because its host key is not known', async () => {
    const env = { PATH: local.path({ known: false }), DOCKER_HOST: `ssh://127.0.0.1:${local.port}` };
    const { suggestions } = await ls('its host key is unknown', env);
    expect(suggestions[0]).toBe(`ssh -p ${local.port} 127.0.0.1 docker version`);
  });

  it('because its host key has changed', async () => {
    const config = `Host ${remote.address}\n  HostKeyAlias [127.0.0.1]:${local.port}\n`;
    // The alias makes ssh expect the local server's key from the other server.
    const env = { PATH: local.path({ config }), DOCKER_HOST: `ssh://${remote.address}:${remote.port}` };
    await ls('its host key has changed', env);
  });

  it("because it rejects the user's key", async () => {
    const env = { PATH: local.path({ key: false }), DOCKER_HOST: `ssh://127.0.0.1:${local.port}` };
    await ls('Permission denied (publickey)', env);
  });

  it('because nothing listens, or the host does not exist', async () => {
    const closed = await openTcpListener(() => undefined);
    closed.close();
    await ls('Connection refused', { PATH: local.path(), DOCKER_HOST: `ssh://127.0.0.1:${closed.port}` });
    // A name with two dots in a row is invalid, so no name server is queried.
    await ls('Could not resolve hostname', { PATH: local.path(), DOCKER_HOST: 'ssh://engine..invalid' });
  });

  it('because the remote socket does not exist', async () => {
    const env = { PATH: local.path(), DOCKER_HOST: `ssh://127.0.0.1:${local.port}/no/such.sock` };
    await ls('/no/such.sock', env);
  });

  it('because ssh is not installed', async () => {
    await ls('ssh is not installed', { PATH: '/nowhere', DOCKER_HOST: `ssh://127.0.0.1:${local.port}` });
  });
});
