/** `--client-config` without a trust store. zkd runs in a mount namespace, in which /etc/ssl is that of Red Hat. */
// @module-tag root
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startSecuredServer } from '../../support/machines/secured-server.js';
import { useEnsembles } from '../../support/scenario.js';
import { startZkd, startZkdThrough } from '../../support/zkd.js';

const ensembles = useEnsembles();

it("a client configuration without a trust store trusts the system's CAs, where Debian's file is missing", async () => {
  const { secure, files } = await startSecuredServer(ensembles);
  const ssl = join(dirname(files.ca), 'ssl');
  const config = join(ssl, 'client.properties');
  mkdirSync(join(ssl, 'certs'), { recursive: true });
  writeFileSync(config, 'zookeeper.client.secure=true\n');
  startZkdThrough(['unshare', '--mount', 'sh', '-c', 'mount --bind "$0" /etc/ssl && exec "$@"', ssl]);
  onTestFinished(() => startZkdThrough([]));
  const target = ['--connect', `localhost:${secure.port}`, '--client-config', config];
  const list = () => startZkd(['znode', 'ls', '/', ...target, '--tls-cert', files.cert, '--tls-key', files.key]);

  copyFileSync(files.ca, join(ssl, 'certs/company.crt.disabled'));
  expect(await list()).toMatchObject({ exitCode: 6, stderr: expect.stringContaining('certificate') as string });
  copyFileSync(files.ca, join(ssl, 'certs/ca-bundle.crt'));
  expect(await list()).toMatchObject({ exitCode: 0, stdout: 'zookeeper' });
});
