/**
 * Delivers configuration to real containers: an HAProxy under load, and containers that make the delivery fail. Health
 * checks and a lost quorum are tested in test/soak/delivery.test.ts.
 */
// @module-tag gcc
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { templateSource } from '../../../src/services/configuration/index.js';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { isSoak, itInSoak } from '../../support/run/long-forms.js';
import { at, useBalancedServices } from '../../support/scenarios/balanced-services.js';
import { createDeliveryHelpers, BLOCKING_COMMAND, unblockCommand } from '../../support/scenarios/deliveries.js';
import { freePort } from '../../support/free-port.js';
import { startLoad } from '../../support/clients/keep-alive-load.js';
import { PROXY_FILE, proxyTemplate, reloadsOf, startProxy } from '../../support/machines/reloading-proxy.js';
import { docker } from '../../support/scenario.js';
import { resultOf, startZkd } from '../../support/zkd.js';

const services = useBalancedServices();
const { awaitFile, containerName, deliver, fileIn, set, startShell, statusOf } = createDeliveryHelpers(services);

it('keeps an HAProxy up to date under load: no request fails, and a thousand changes cause one reload', async () => {
  const name = containerName();
  const port = await freePort();
  const servers = await services.serve('shop', 2);
  await set('proxy/color', 'blue');
  await set('proxy/maxconn', '500');
  const folder = await mkdtemp(join(tmpdir(), 'zkd-proxy-'));
  services.ensembles.defer(() => rm(folder, { recursive: true }));
  const template = join(folder, 'haproxy.cfg.hbs');
  await writeFile(template, proxyTemplate('shop'));
  await startProxy(name, `zkd-${services.cluster.name}`, port);
  const argv = ['config', 'sync', '--template', template, '--target', `${name}:${PROXY_FILE}`, '--signal', 'USR2'];
  const watch = startZkd([...argv, '--watch', '--settle', '1s', '--session-timeout', '4s'], services.only);
  services.ensembles.defer(async () => watch.kill('SIGKILL'));
  const color = async (): Promise<string | null> =>
    fetch(`http://127.0.0.1:${port}/`, { signal: AbortSignal.timeout(1000) }).then(
      ({ headers, ok }) => (ok ? headers.get('x-color') : null),
      () => null,
    );
  const awaitColor = async (expected: string): Promise<void> => {
    const isThere = await retryUntil(async () => ((await color()) === expected ? true : undefined), {
      timeoutMs: 60_000,
      intervalMs: 100,
    });
    expect(isThere, `no server answers in ${expected}`).toBe(true);
  };
  await awaitColor('blue');
  const load = startLoad(port);
  await load.waitFor(servers.map((server) => server.name));

  await set('proxy/color', 'red');
  await awaitColor('red');
  const first = at(servers, 0);
  const third = at(await services.serve('shop', 1), 0);
  await services.forget('shop', first);
  await load.waitFor([third.name]);
  const isInStep = async () => ((await statusOf(name))?.inStep ? true : undefined);
  expect(await retryUntil(isInStep, { timeoutMs: 60_000, intervalMs: 250 })).toBe(true);
  expect(await fileIn(name, PROXY_FILE)).not.toContain(first.key);

  const before = await reloadsOf(name);
  // Write as a client that does not use zkd's transactions, so that each write is a separate change.
  const many = Array.from({ length: 1000 }, (_, index) =>
    services.session.create(`/config/proxy/many.k${index}`, Buffer.from('x')),
  );
  await Promise.all([...many, services.session.set('/config/proxy/color', Buffer.from('green'))]);
  await awaitColor('green');
  expect(await retryUntil(isInStep, { timeoutMs: 60_000, intervalMs: 250 })).toBe(true);
  await load.round();
  expect((await fileIn(name, PROXY_FILE))?.match(/^# k/gm)).toHaveLength(1000);
  expect((await reloadsOf(name)) - before).toBe(1);

  if (isSoak) {
    // zkd's session expires before it can read again.
    watch.kill('SIGSTOP');
    await set('proxy/color', 'white');
    await sleep(6000);
    watch.kill('SIGCONT');
    await awaitColor('white');
  }

  expect((await load.stop()).failures).toEqual([]);
  // The delivery is recorded once HAProxy has kept running for a while.
  expect(await retryUntil(isInStep, { timeoutMs: 60_000, intervalMs: 250 })).toBe(true);
  watch.kill('SIGINT');
  expect(resultOf(await watch).exitCode).toBe(130);

  // A file that HAProxy rejects is rolled back, and HAProxy keeps serving.
  await set('proxy/maxconn', '500 or so');
  const source = templateSource(Buffer.from(proxyTemplate('shop')));
  const after = { kind: 'command', line: `haproxy -c -f ${PROXY_FILE} && kill -USR2 1` } as const;
  expect(await deliver({ source, after }, `${name}:${PROXY_FILE}`)).toEqual([
    expect.stringMatching(/^failed: .* exited with code 1: .*; the old file was restored$/) as string,
  ]);
  expect(await fileIn(name, PROXY_FILE)).toContain('maxconn 500');
  expect(await color()).toBe(isSoak ? 'white' : 'green');
  expect(await statusOf(name)).toMatchObject({ inStep: false });
});

it('reports why a file cannot be written, and leaves the container unchanged', async () => {
  await set('trouble/x', '1');
  const closed = await startShell(containerName(), '--read-only');
  const mounted = await startShell(containerName(), '--volume', '/etc/hostname:/etc/app.env');
  const outcomes = [
    `${closed}:/etc/app.env`,
    `${mounted}:/etc/app.env`,
    `${mounted}:/usr`,
    `${closed}:/nowhere/app.env`,
  ].map((target) => deliver({}, target));
  expect((await Promise.all(outcomes)).flat()).toEqual([
    'failed: the file system at that path is read-only: mount a writable volume; the container does not have the file',
    'failed: the file is a mount point and cannot be replaced: mount its folder instead; the container has the old file',
    'failed: a folder with that name exists; the container does not have the file',
    'failed: the file system at that path is read-only: mount a writable volume; the container does not have the file',
  ]);
});

// The short form is in test/unit/services/configuration/into-container.test.ts.
itInSoak('delivers to a container that is replaced during the delivery, and finishes a killed delivery', async () => {
  const name = await startShell();
  const target = `${name}:/tmp/app.env`;
  const has = () => fileIn(name, '/tmp/app.env');
  await set('trouble/x', 'first');
  const delivering = deliver({ after: BLOCKING_COMMAND }, target);
  await awaitFile(name, '/tmp/begun');
  await docker('rm', '--force', '--volumes', name);
  await startShell(name);
  await unblockCommand(name);
  expect(await delivering).toEqual(['delivered']);
  expect(await has()).toBe('X=first\n');
  expect(await statusOf(name)).toMatchObject({ inStep: true });

  await set('trouble/x', 'second');
  const killed = startZkd(
    ['config', 'sync', 'trouble', '--target', target, '--exec', 'touch /tmp/second; sleep 600'],
    services.only,
  );
  await awaitFile(name, '/tmp/second');
  expect(await has()).toBe('X=second\n');
  killed.kill('SIGKILL');
  await killed;
  expect(await statusOf(name)).toMatchObject({ inStep: false });
  expect(await deliver({ after: BLOCKING_COMMAND }, target)).toEqual(['delivered']);
  expect(await deliver({ after: BLOCKING_COMMAND }, target)).toEqual(['unchanged']);
  expect(await statusOf(name)).toMatchObject({ inStep: true });
});
