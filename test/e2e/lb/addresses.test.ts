/** Tests that a real HAProxy follows its containers through the engine's name server, without any zkd process. */
import { expect, it, onTestFinished } from 'vitest';
import type { BalancerSummary } from '../../../src/services/balancer/index.js';
import { applyHaproxyChange, readHaproxyState } from '../../../src/services/balancer/haproxy/inside.js';
import { planHaproxyChange } from '../../../src/services/balancer/plan.js';
import { readLiveSettings } from '../../../src/services/balancer/model/settings.js';
import { startLoad } from '../../support/clients/keep-alive-load.js';
import { freePort } from '../../support/free-port.js';
import { docker, succeed } from '../../support/scenario.js';
import { at, useBalancedServices, type StartedServer } from '../../support/scenarios/balanced-services.js';

const here = useBalancedServices();
const PATIENT = { timeout: 30_000 };

const sync = (name: string): Promise<unknown> => succeed(['lb', 'sync', name], here.only);

async function list(name: string): Promise<BalancerSummary | undefined> {
  const { balancers } = await succeed<{ balancers: BalancerSummary[] }>(['lb', 'ls'], here.only);
  return balancers.find((balancer) => balancer.name === name);
}

const addressOf = ({ name }: StartedServer): Promise<string> =>
  docker('inspect', '--format', `{{(index .NetworkSettings.Networks "zkd-${here.cluster.name}").IPAddress}}`, name);

async function countUnresolved(name: string): Promise<number> {
  const { slots } = await here.haproxy(name);
  return slots.filter(({ isUnresolved }) => isUnresolved).length;
}

it('a balancer drops the address of a stopped container, and finds the container at its next one', async () => {
  const name = here.balancerName();
  const port = await freePort();
  const [moved, staying] = (await here.serve('moving', 2)) as [StartedServer, StartedServer];
  await here.up('moving', name, '--publish', String(port));
  // The engine keeps the lookup of a stopped container to itself.
  expect(await docker('inspect', '--format', '{{.HostConfig.DnsOptions}}', name)).toBe('[ndots:0]');
  await docker('kill', moved.name);
  await expect.poll(() => countUnresolved(name), PATIENT).toBe(1);
  const other = await here.start('other');
  expect(other.address).toBe(moved.address);
  const load = startLoad(port);
  await load.round();
  expect(await list(name)).toMatchObject({ up: 1, total: 2 });
  // The record is out of date now, and the server keeps its slot even in a reload.
  await here.up('moving', name, '--check-path', '/');
  await docker('start', moved.name);
  await load.waitFor([moved.name]);
  const current = { server: `${await addressOf(moved)}:80`, container: moved.id.slice(0, 12), up: true };
  expect((await list(name))?.servers).toContainEqual(current);
  expect(await sync(name)).toMatchObject({ balancers: [{ changed: false }] });
  const { failures, answers } = await load.stop();
  expect([failures, new Set(answers.keys())]).toEqual([[], new Set([moved.name, staying.name, 'posted'])]);
});

it('a removed server does not come back with its name, and its slot takes another one without a reload', async () => {
  const name = here.balancerName();
  const [removed, staying] = (await here.serve('freed', 2)) as [StartedServer, StartedServer];
  await here.up('freed', name, '--slots', '2');
  const { worker } = await here.haproxy(name);
  await docker('kill', removed.name);
  await expect.poll(() => countUnresolved(name), PATIENT).toBe(1);
  await here.forget('freed', removed);
  // Nothing listens on this port, so the server must never count as healthy.
  const closed = await here.start('freed');
  await here.register('freed', closed, 1, 81);
  await sync(name);
  expect((await here.haproxy(name)).slots).toContainEqual(expect.objectContaining({ port: 81, isUp: false }));
  await here.forget('freed', closed);
  await sync(name);
  await docker('start', removed.name);
  await docker('restart', '--time', '0', closed.name);
  await expect.poll(() => countUnresolved(name), PATIENT).toBe(0);
  expect(await here.haproxy(name)).toMatchObject({ worker, servers: [staying.key] });
});

it('a balancer with fixed addresses, as zkd 0.12.0 wrote them, gets names without a failed request', async () => {
  const name = here.balancerName();
  const port = await freePort();
  const servers = await here.serve('upgraded', 2);
  await here.up('upgraded', name, '--publish', String(port), '--sticky');
  const { engine } = here.ensembles;
  const state = await readHaproxyState(engine, name);
  const slots = state.running?.slots ?? [];
  const desired = { servers: slots.filter(({ isUsed }) => isUsed), service: 'upgraded' };
  const settings = readLiveSettings(state.configuration);
  const { configuration } = planHaproxyChange({ slots: [], configuration: '' }, { ...desired, settings });
  await applyHaproxyChange(engine, name, state, { kind: 'reload', commands: [], memory: '', configuration });
  const first = await fetch(`http://127.0.0.1:${port}`);
  const cookie = first.headers.get('set-cookie')?.split(';')[0] ?? '';
  const load = startLoad(port);
  await load.waitFor(servers.map((server) => server.name));
  expect(await sync(name)).toMatchObject({ balancers: [{ servers: { how: 'reload', added: [], removed: [] } }] });
  await load.round();
  expect((await load.stop()).failures).toEqual([]);
  expect((await here.haproxy(name)).slots.filter(({ isNamed, isUp }) => isNamed && isUp)).toHaveLength(2);
  // HAProxy sends a new cookie only if it does not know the old one.
  const second = await fetch(`http://127.0.0.1:${port}`, { headers: { cookie } });
  expect([await second.text(), second.headers.get('set-cookie')]).toEqual([await first.text(), null]);
});

it('a balancer keeps its servers while the name server does not respond, even in a reload', async () => {
  const name = here.balancerName();
  const port = await freePort();
  const server = at(await here.serve('silent', 1), 0);
  await here.up('silent', name, '--publish', String(port));
  const load = startLoad(port);
  await load.round();
  const { engine } = here.ensembles;
  const state = await readHaproxyState(engine, name);
  // Nothing listens on this port of the balancer's own container.
  const configuration = state.configuration.replace('127.0.0.11:53', '127.0.0.1:5353');
  await applyHaproxyChange(engine, name, state, { kind: 'reload', commands: [], memory: '', configuration });
  const query = `my $socket = IO::Socket::UNIX->new(Peer => "/zkd/master.sock");
    print $socket "\\@1 show resolvers\\n"; shutdown($socket, 1); print <$socket>`;
  const countQueries = async (): Promise<number> => {
    const counters = await docker('exec', name, 'perl', '-MIO::Socket::UNIX', '-e', query);
    return [...counters.matchAll(/(?:sent|snd_error): +(\d+)/g)].reduce((sum, [, count]) => sum + Number(count), 0);
  };
  await expect.poll(countQueries, PATIENT).toBeGreaterThan(4);
  await load.round();
  expect((await load.stop()).failures).toEqual([]);
  expect((await here.haproxy(name)).slots).toContainEqual(
    expect.objectContaining({ address: server.address, isUp: true }),
  );
});

it("a replica on several networks and with two ports is reached at its address on the balancer's network", async () => {
  const name = here.balancerName();
  const server = at(await here.serve('several', 1), 0);
  await docker('network', 'connect', 'bridge', server.name);
  await here.register('several', { ...server, name: `${server.name}-81` }, 1, 81);
  await here.up('several', name);
  await docker('restart', '--time', '0', name);
  const expected = [server.key, `${server.address}:81`];
  await expect
    .poll(
      () =>
        here.haproxy(name).then(
          ({ slots }) => slots[0]?.isUp,
          () => false,
        ),
      PATIENT,
    )
    .toBe(true);
  expect(await countUnresolved(name)).toBe(0);
  expect((await here.haproxy(name)).servers).toEqual(expected);
});

it('a balancer that shares a second network with a server follows it on the registered network', async () => {
  const name = here.balancerName();
  const server = at(await here.serve('shared', 1), 0);
  await here.up('shared', name);
  // Docker prefers the network whose name comes first.
  const network = `a-${name}`;
  await docker('network', 'create', network);
  onTestFinished(async () => {
    await docker('rm', '--force', server.name, name);
    await docker('network', 'rm', network);
  });
  for (const container of [server.name, name]) await docker('network', 'connect', network, container);
  await expect.poll(async () => (await here.haproxy(name)).servers, PATIENT).not.toEqual([server.key]);
  await sync(name);
  expect((await here.haproxy(name)).servers).toEqual([server.key]);
  await docker('kill', server.name);
  await here.start('other');
  await docker('start', server.name);
  const current = { server: `${await addressOf(server)}:80`, container: server.id.slice(0, 12), up: true };
  expect(current.server).not.toBe(server.key);
  await expect.poll(async () => (await list(name))?.servers, PATIENT).toEqual([current]);
});
