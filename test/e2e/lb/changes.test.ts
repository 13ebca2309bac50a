/**
 * Tests how changes reach a real HAProxy while 32 keep-alive clients send requests: through its socket, by a reload, or
 * not at all. An unreachable registry is tested in test/soak/lb-without-registry.test.ts.
 */
// @module-tag gcc
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { applyHaproxyChange, readHaproxyState } from '../../../src/services/balancer/haproxy/inside.js';
import type { SyncedBalancer } from '../../../src/services/balancer/index.js';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { isSoak, itInSoak } from '../../support/run/long-forms.js';
import { at, HAPROXY, useBalancedServices } from '../../support/scenarios/balanced-services.js';
import { freePort } from '../../support/free-port.js';
import { startLoad } from '../../support/clients/keep-alive-load.js';
import { docker, run, succeed } from '../../support/scenario.js';

const here = useBalancedServices();
interface SyncDocument {
  readonly balancers: readonly SyncedBalancer[];
}
const sync = (name: string): Promise<SyncDocument> => succeed<SyncDocument>(['lb', 'sync', name], here.only);

describe('a change of the servers', () => {
  it('reaches HAProxy through its socket, without a new worker or a failed request', async () => {
    const name = here.balancerName();
    const port = await freePort();
    const servers = await here.serve('runtime', 2);
    const first = at(servers, 0);
    const second = at(servers, 1);
    await here.up('runtime', name, '--publish', String(port));
    const { worker } = await here.haproxy(name);
    const third = await here.start('runtime');
    const load = startLoad(port);
    await load.round();
    await here.register('runtime', third, 2);
    const before = await here.haproxy(name);
    expect(await succeed(['lb', 'sync', name, '--dry-run'], here.only)).toMatchObject({
      balancers: [{ servers: { added: [third.key] } }],
    });
    expect(await here.up('runtime', name, '--check-path', '/', '--dry-run')).toMatchObject({
      plan: ['reload HAProxy', `add server ${third.key}`],
    });
    expect(await here.haproxy(name)).toMatchObject({ worker, servers: before.servers });
    expect((await sync(name)).balancers).toMatchObject([
      { name, changed: true, servers: { how: 'runtime', added: [third.key] } },
    ]);
    await load.waitFor([third.name]);
    await here.forget('runtime', first);
    expect((await sync(name)).balancers).toMatchObject([{ servers: { how: 'runtime', removed: [first.key] } }]);
    await load.round();
    await docker('kill', first.name);
    await load.round();
    const { failures } = await load.stop();
    expect(failures).toEqual([]);
    expect(await here.haproxy(name)).toMatchObject({ worker, servers: [second.key, third.key].sort() });
    expect((await here.haproxy(name)).slots.find(({ address }) => address === third.address)).toMatchObject({
      weight: 2,
      isUp: true,
    });
    expect((await sync(name)).balancers).toMatchObject([{ changed: false }]);
  });

  it('causes a reload if there are more servers than slots, without a failed request', async () => {
    const name = here.balancerName();
    const port = await freePort();
    const servers = await here.serve('shape', 2);
    await here.up('shape', name, '--publish', String(port), '--slots', '2');
    const load = startLoad(port);
    await load.round();
    const { worker } = await here.haproxy(name);
    const third = at(await here.serve('shape', 1), 0);
    expect((await sync(name)).balancers).toMatchObject([{ servers: { how: 'reload', added: [third.key] } }]);
    const now = await here.haproxy(name);
    expect(now.worker).not.toBe(worker);
    expect(now.servers).toHaveLength(3);
    await load.waitFor([...servers, third].map((server) => server.name));
    // Reload again while the old workers still have clients. A worker with many slots takes long to start, and HAProxy
    // 3 lists it before it responds.
    const checks = [
      ['--check-path', '/slow?ms=1'],
      ['--check-path', 'none'],
    ];
    const changes = [...(isSoak ? checks : []), ['--slots', '2000']];
    for (const flags of changes) {
      expect(await here.up('shape', name, ...flags)).toMatchObject({
        changed: true,
        plan: ['reload HAProxy'],
      });
      await load.round();
    }
    expect((await load.stop()).failures).toEqual([]);
  });
});

it("HAProxy's state is read completely while its master reloads and drops the connections to its socket", async () => {
  const name = here.balancerName();
  await here.up('reloading', name);
  // This is a single command, because calls through the engine are too slow to coincide with a reload often.
  const readLoop = `(for _ in {1..12}; do kill -USR2 1; sleep 0.3; done) & reloads=$!
    for _ in 1 2 3; do
      while kill -0 $reloads 2>/dev/null; do
        said=$(perl -e "$1" look)
        [[ $?$said == 0*'# workers'*be_id* ]] && echo whole || echo broken
      done &
    done; wait`;
  const script = await readFile(new URL('../../../src/services/balancer/haproxy/inside.pl', import.meta.url), 'utf8');
  const outcomes = await docker('exec', name, 'bash', '-c', readLoop, 'looks', script);
  expect(new Set(outcomes.trim().split('\n'))).toEqual(new Set(['whole']));
});

itInSoak('host names whose lookups time out keep their servers, and do not delay the others', async () => {
  const name = here.balancerName();
  const first = await here.start('named');
  const second = await here.start('named');
  await here.register('named', { ...first, address: first.name });
  await here.up('named', name);
  expect((await here.haproxy(name)).servers).toEqual([first.key]);
  const nobody = first.address.replace(/\d+$/, '250');
  const write = 'open(my $file, ">", "/etc/resolv.conf") or die; print $file "nameserver $ARGV[0]\\n"';
  await docker('exec', '--user', '0', name, 'perl', '-e', write, nobody);
  // These are more names than are looked up concurrently.
  for (let count = 1; count <= 40; count += 1)
    await here.register('named', { ...first, name: `a-${count}`, address: `nobody-${count}` });
  await here.register('named', second);
  expect((await sync(name)).balancers).toMatchObject([{ servers: { added: [second.key], removed: [] } }]);
});

describe('a configuration that HAProxy rejects', () => {
  it('fails the check or is rolled back, and the servers keep serving', async () => {
    const name = here.balancerName();
    const port = await freePort();
    const server = at(await here.serve('broken', 1), 0);
    await here.up('broken', name, '--publish', String(port));
    const load = startLoad(port);
    await load.round();
    const engine = here.ensembles.engine;
    const before = await readHaproxyState(engine, name);
    const reload = { kind: 'reload' as const, commands: [], memory: '' };
    const misspelt = before.configuration.replace('bind :8080', 'bund :8080');
    expect(await applyHaproxyChange(engine, name, before, { ...reload, configuration: misspelt })).toMatchObject({
      kind: 'refused',
      output: expect.stringContaining("unknown keyword 'bund'") as string,
    });
    expect((await here.haproxy(name)).worker).toBe(before.running?.master.worker);
    // This configuration is valid, but its port is in use in the container, which shows only when a worker starts.
    const taking =
      'my $taken = IO::Socket::INET->new(Listen => 1, LocalPort => 9999) or die; $| = 1; print "taken"; sleep';
    const taker = execa('docker', ['exec', name, 'perl', '-MIO::Socket::INET', '-e', taking], { reject: false });
    expect(String(await once(taker.stdout, 'data'))).toBe('taken');
    const taken = before.configuration.replace('bind :8080', 'bind :8080\n  bind :9999');
    expect(await applyHaproxyChange(engine, name, before, { ...reload, configuration: taken })).toMatchObject({
      kind: 'failed',
      output: 'a worker of the new generation failed',
    });
    const after = await readHaproxyState(engine, name);
    expect(after.configuration).toBe(before.configuration);
    const reloads = (before.running?.master.reloads ?? 0) + 2;
    expect(after.running).toMatchObject({ master: { failed: 0, isFresh: true, reloads } });
    // A change that is based on an outdated state is not applied.
    expect(
      await applyHaproxyChange(engine, name, { ...before, memory: 'other\n' }, { ...reload, configuration: taken }),
    ).toEqual({
      kind: 'stale',
    });
    taker.kill();
    await load.round();
    expect((await load.stop()).failures).toEqual([]);
    expect((await here.haproxy(name)).servers).toEqual([server.key]);
    expect((await sync(name)).balancers).toMatchObject([{ changed: false }]);
  });
});

describe('custom lines', () => {
  it('are checked by HAProxy first: a mistake names the line, and changes nothing', async () => {
    const name = here.balancerName();
    const port = await freePort();
    await here.serve('lines', 1);
    const folder = await mkdtemp(join(tmpdir(), 'zkd-lb-lines-'));
    here.ensembles.defer(() => rm(folder, { recursive: true }));
    const file = join(folder, 'haproxy.cfg');
    const up = ['lb', 'up', 'lines', '--no-agent', '--name', name, '--image', HAPROXY, '--haproxy-config', file];
    const wrong = "Line 3 of the --haproxy-config file: unknown keyword 'colour' in 'frontend' section";
    const isRefused = { exitCode: 2, document: { error: { message: expect.stringContaining(wrong) as string } } };
    await writeFile(file, '# mine\nfrontend\n  colour green\n');
    expect(await run(up, here.only)).toMatchObject(isRefused);
    expect(await docker('ps', '--all', '--quiet', '--filter', `name=${name}`)).toBe('');

    await here.up('lines', name, '--publish', String(port));
    const { worker } = await here.haproxy(name);
    const load = startLoad(port);
    await load.round();
    expect(await run(up, here.only)).toMatchObject(isRefused);
    // Another container with the same port cannot start beside this one.
    expect(await run([...up, '--publish', `0.0.0.0:${port}`], here.only)).toMatchObject(isRefused);
    await load.round();
    expect((await here.haproxy(name)).worker).toBe(worker);
    const lines = ['defaults', 'timeout client 50s', 'backend', '  http-response set-header X-Color "dark green"'];
    await writeFile(file, [...lines, '  server sorry 127.0.0.1:9 backup'].join('\n'));
    expect(await here.up('lines', name, '--haproxy-config', file)).toMatchObject({
      plan: ['reload HAProxy'],
      balancer: { furtherLines: 3, up: 1, total: 1 },
    });
    expect((await fetch(`http://127.0.0.1:${port}/`)).headers.get('x-color')).toBe('dark green');
    await load.round();
    expect((await load.stop()).failures).toEqual([]);
    const second = at(await here.serve('lines', 1), 0);
    expect((await sync(name)).balancers).toMatchObject([{ servers: { how: 'runtime', added: [second.key] } }]);
  });
});

itInSoak(
  'if the registry loses all records at once, the servers are held across processes, and then removed',
  async () => {
    const name = here.balancerName();
    const port = await freePort();
    const servers = await here.serve('held', 2);
    const keys = servers.map(({ key }) => key).sort();
    await here.up('held', name, '--publish', String(port));
    for (const server of servers) await here.forget('held', server);
    for (let pass = 0; pass < 2; pass += 1) {
      expect((await sync(name)).balancers).toMatchObject([{ changed: false, servers: { held: keys } }]);
    }
    const seenAt = Date.now();
    // HAProxy's own health checks still apply to held servers.
    await docker('kill', at(servers, 0).name);
    const load = startLoad(port);
    await load.round();
    const isSeen = async () => (await here.haproxy(name)).slots.filter(({ isUp }) => isUp).length === 1 || undefined;
    expect(await retryUntil(isSeen, { timeoutMs: 60_000, intervalMs: 200 })).toBe(true);
    expect((await load.stop()).failures.filter((failure) => !failure.startsWith('POST'))).toEqual([]);
    // The hold time counts from when the records disappeared.
    await sleep(Math.max(0, seenAt + 1000 - Date.now()));
    const { plan } = await here.up('held', name, '--hold', '1s');
    expect(plan.toSorted()).toEqual([...keys.map((key) => `remove server ${key}`), 'save settings']);
    expect((await here.haproxy(name)).servers).toEqual([]);
  },
);
