/**
 * Runs up, status, env and down against an engine over TCP, with TLS, and through a docker context. Also tests the
 * errors for an engine that cannot be reached.
 */
// @module-tag bridge
// @module-tag openssl
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { bridgeAddress } from '../../support/machines/bridge-address.js';
import { makeCertificates } from '../../support/certificates.js';
import { openTcpListener, forwardToEngine, type TcpListener } from '../../support/machines/engine-proxy.js';
import { expectFailure, expectNothingLeft, IMAGE, succeed, useEnsembles } from '../../support/scenario.js';
import type { StatusDocument, UpDocument } from '../../support/scenario.js';
import { startZkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const folder = mkdtempSync(join(tmpdir(), 'zkd-remote.'));
const doors: TcpListener[] = [];
/** A non-loopback address of this machine, which stands in for a remote host. */
const bridge = bridgeAddress();

const door = async (...args: Parameters<typeof openTcpListener>): Promise<TcpListener> => {
  const opened = await openTcpListener(...args);
  doors.push(opened);
  return opened;
};

afterEach(() => {
  for (const opened of doors.splice(0)) opened.close();
});
afterAll(() => rmSync(folder, { recursive: true }));

/** Runs up, status, env and down for one member, and expects it to be reachable at `host`. */
async function runLifeCycle(env: Readonly<Record<string, string>>, host: string, ...flags: string[]): Promise<void> {
  const name = ensembles.name();
  const args = ['cluster', 'up', name, '--size', '1', '--image', IMAGE, '--client-port', 'auto', ...flags];
  const { cluster } = await succeed<UpDocument>(args, { env });
  expect(cluster?.connect).toMatch(new RegExp(`^${host.replaceAll('.', '\\.')}:\\d+$`));
  expect((await succeed<StatusDocument>(['cluster', 'status', name], { env })).healthy).toBe(true);
  const environment = await succeed<Record<string, string>>(['cluster', 'env', name], { env });
  expect(environment).toMatchObject({ ZKD_CONNECT: cluster?.connect, HOSTS_ENTRY: `${host} zkd-${name}-1` });
  await succeed(['cluster', 'down', name, '--volumes'], { env });
  await expectNothingLeft(name);
}

describe('an engine over tcp', () => {
  it('is queried without a deprecation warning from Node', async () => {
    const { port } = await door((socket) => forwardToEngine(socket));
    const { exitCode, stderr } = await startZkd(['cluster', 'ls'], { env: { DOCKER_HOST: `tcp://127.0.0.1:${port}` } });
    expect(stderr).not.toContain('DeprecationWarning');
    expect(exitCode).toBe(0);
  });

  it('on a remote host requires --bind, and is reached at that host', async () => {
    const certs = join(folder, 'elsewhere');
    const { port } = await door((socket) => forwardToEngine(socket), makeCertificates(certs, [bridge]), bridge);
    const env = { DOCKER_HOST: `tcp://${bridge}:${port}`, DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH: certs };
    await runLifeCycle(env, bridge, '--bind', bridge);
    const name = ensembles.name();
    for (const [flags, messageParts] of [
      [[], `The engine is on ${bridge}, whose loopback address cannot be reached from here`],
      [['--bind', '127.0.0.1'], `The engine is on ${bridge}`],
    ] as const) {
      const failure = await expectFailure(
        ['cluster', 'up', name, ...flags],
        { exitCode: 2, code: 'usage', messageParts: [messageParts] },
        { env },
      );
      expect(failure.suggestions).toEqual(['--bind ADDRESS']);
    }
    await expectNothingLeft(name);
  });

  it('exits with 5 for an untrusted certificate, and names the variable that selected the engine', async () => {
    const certs = join(folder, 'of-others');
    const { port } = await door(
      (socket) => forwardToEngine(socket),
      makeCertificates(join(folder, 'own'), ['127.0.0.1']),
    );
    makeCertificates(certs, ['127.0.0.1']);
    const env = { ZKD_DOCKER_HOST: `tcp://127.0.0.1:${port}`, DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH: certs };
    const messageParts = ['its certificate is not trusted', '(ZKD_DOCKER_HOST)'];
    await expectFailure(['cluster', 'ls'], { exitCode: 5, code: 'engine-unavailable', messageParts }, { env });
  });
});

describe('a context of the docker CLI', () => {
  const config = join(folder, 'docker-config');
  const create = (name: string, host: string): Promise<unknown> =>
    execa('docker', ['context', 'create', name, '--docker', host], { env: { DOCKER_CONFIG: config } });

  it('with TLS is used by flag, by variable and as the current one', async () => {
    const certs = join(folder, 'context');
    const { port } = await door((socket) => forwardToEngine(socket), makeCertificates(certs, ['127.0.0.1']));
    const files = ['ca', 'cert', 'key'].map((file) => `${file}=${join(certs, `${file}.pem`)}`).join(',');
    await create('secure', `host=tcp://127.0.0.1:${port},${files}`);
    const closed = await door(() => undefined);
    closed.close();
    const dead = `tcp://127.0.0.1:${closed.port}`;
    await create('dead', `host=${dead}`);
    const env = { DOCKER_CONFIG: config };
    await succeed(['cluster', 'ls'], { env: { ...env, DOCKER_CONTEXT: 'secure' } });
    await succeed(['cluster', 'ls', '--context', 'secure'], { env: { ...env, DOCKER_CONTEXT: 'dead' } });
    await execa('docker', ['context', 'use', 'secure'], { env });
    await succeed(['cluster', 'ls'], { env });
    const expected = { exitCode: 5, code: 'engine-unavailable' };
    const messageParts = (source: string): string[] => [dead, `(${source})`];
    await expectFailure(
      ['cluster', 'ls', '--context', 'dead'],
      { ...expected, messageParts: messageParts('context "dead"') },
      { env },
    );
    const named = { ...env, ZKD_CONTEXT: 'dead' };
    await expectFailure(
      ['cluster', 'ls'],
      { ...expected, messageParts: messageParts('context "dead" (ZKD_CONTEXT)') },
      { env: named },
    );
    const unknown = {
      exitCode: 2,
      code: 'usage',
      messageParts: ['context "typo" does not exist. Available contexts: default, dead, secure'],
    };
    await expectFailure(['cluster', 'ls', '--context', 'typo'], unknown, { env });
  });
});
