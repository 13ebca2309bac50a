/** Tests the lifecycle of a balancer on a real engine: creation, repetition, restarts, kills, conflicts and removal. */
// @module-tag gcc
import { beforeAll, describe, expect, it } from 'vitest';
import type { BalancerSummary } from '../../../src/services/balancer/index.js';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { itInSoak } from '../../support/run/long-forms.js';
import {
  at,
  HAPROXY,
  useBalancedServices,
  type StartedServer,
  type UpDocument,
} from '../../support/scenarios/balanced-services.js';
import { freePort } from '../../support/free-port.js';
import { startLoad } from '../../support/clients/keep-alive-load.js';
import { docker, expectFailure, succeed } from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const here = useBalancedServices();
const sendRequest = async (port: number): Promise<string> =>
  (await (await fetch(`http://127.0.0.1:${port}/`)).text()).trim();
const list = async (name: string): Promise<BalancerSummary | undefined> =>
  (await succeed<{ balancers: readonly BalancerSummary[] }>(['lb', 'ls'], here.only)).balancers.find(
    (one) => one.name === name,
  );
const inspect = async (name: string, what: string): Promise<unknown> =>
  JSON.parse(await docker('inspect', '--format', `{{json ${what}}}`, name));

describe('a balancer', () => {
  let name: string;
  let port: number;
  let servers: StartedServer[];
  const namesOf = (served: readonly StartedServer[]): string[] => served.map((server) => server.name).sort();
  /** Sends one request for each server, and returns the names of those that responded. */
  const answers = async (): Promise<string[]> => {
    const names: string[] = [];
    for (let turn = 0; turn < servers.length; turn += 1) names.push(await sendRequest(port));
    return names.sort();
  };
  beforeAll(async () => {
    name = here.balancerName();
    port = await freePort();
    servers = await here.serve('life', 2);
    const { changed, balancer } = await here.up('life', name, '--publish', String(port), '--hold', '45s');
    expect({ changed, balancer }).toMatchObject({
      changed: true,
      balancer: {
        name,
        publish: `127.0.0.1:${port}`,
        up: 2,
        total: 2,
        registry: here.cluster.name,
        network: `zkd-${here.cluster.name}`,
      },
    });
  });

  it('serves only on its published address, without privileges, and a second lb up changes nothing', async () => {
    expect(await answers()).toEqual(namesOf(servers));
    expect(await docker('port', name)).toBe(`8080/tcp -> 127.0.0.1:${port}`);
    expect(await inspect(name, '.HostConfig')).toMatchObject({
      CapDrop: ['ALL'],
      SecurityOpt: [expect.stringMatching(/^no-new-privileges/)],
      RestartPolicy: { Name: 'unless-stopped' },
      PidsLimit: 4096,
      LogConfig: { Type: 'json-file', Config: { 'max-size': '10485760', 'max-file': '3' } },
    });
    expect(await inspect(name, '.Config.User')).toBe('99:99');
    const { worker } = await here.haproxy(name);
    expect(await here.up('life', name)).toMatchObject({ changed: false, plan: [] });
    expect((await here.haproxy(name)).worker).toBe(worker);
  });

  it('has its last known servers after a restart, without any zkd process', async () => {
    servers.push(...(await here.serve('life', 1)));
    await succeed(['lb', 'sync', name], here.only);
    await docker('restart', '--time', '1', name);
    await here.awaitServers(name, servers);
    expect(await answers()).toEqual(namesOf(servers));
    // The master exits if its worker dies, and the engine restarts it with the same servers.
    const { worker } = await here.haproxy(name);
    await docker('exec', name, 'sh', '-c', `kill -9 ${worker}`);
    await here.awaitServers(name, servers);
    await docker('kill', '--signal', 'USR2', name);
    await here.awaitServers(name, servers);
  });

  it('finds its servers at their new addresses after all containers restart, in any order and without zkd', async () => {
    const balanced = here.balancerName();
    const at = await freePort();
    const [server] = (await here.serve('moved', 1)) as [StartedServer];
    const [other] = (await here.serve('other', 1)) as [StartedServer];
    await here.up('moved', balanced, '--publish', String(at));
    await docker('stop', '--time', '0', balanced, server.name, other.name);
    // The engine gives the lowest free address to the container that starts first.
    for (const container of [other.name, balanced]) await docker('start', container);
    expect(await inspect(other.name, `(index .NetworkSettings.Networks "zkd-${here.cluster.name}").IPAddress`)).toBe(
      server.address,
    );
    const answer = (): Promise<string> => sendRequest(at).catch(() => 'none');
    await expect.poll(answer, { timeout: 30_000 }).toContain('503 Service Unavailable');
    await docker('start', server.name);
    await expect.poll(answer, { timeout: 30_000 }).toBe(server.name);
    // The record still contains the old address.
    await succeed(['lb', 'sync', balanced], here.only);
    // A connection from before the reload may still get its last response from the old worker.
    await expect.poll(answer, { timeout: 30_000 }).toBe(server.name);
    expect(await here.haproxy(balanced)).toMatchObject({ servers: [expect.not.stringContaining(server.key)] });
    await succeed(['lb', 'rm', balanced, '--force'], here.only);
  });

  // The short form is in test/commands/lb/up.test.ts.
  itInSoak('is replaced for a new published address, and is kept if that address is in use', async () => {
    const before = port;
    port = await freePort();
    expect(await here.up('life', name, '--publish', String(port))).toMatchObject({
      plan: [`replace container ${name} (publish)`],
      balancer: { publish: `127.0.0.1:${port}`, holdMs: 45_000, up: servers.length },
    });
    expect(await answers()).toEqual(namesOf(servers));
    await expect(sendRequest(before)).rejects.toThrow();
    const second = here.balancerName();
    await expectFailure(
      ['lb', 'up', 'life', '--name', second, '--publish', String(port), '--image', HAPROXY, '--no-agent'],
      { exitCode: 4, code: 'conflict', messageParts: [`127.0.0.1:${port} is already in use`] },
      here.only,
    );
    expect(await list(second)).toBeUndefined();
    const { name: server } = at(servers, 0);
    const messageParts = ['is not a zkd balancer'];
    await expectFailure(
      ['lb', 'up', 'life', '--name', server, '--no-agent'],
      { exitCode: 4, code: 'conflict', messageParts },
      here.only,
    );
    expect(await answers()).toEqual(namesOf(servers));
  });

  // The tests on the fake engine cover a kill at every call, and the soak tests cover more of them on a real engine.
  itInSoak('is completed by the next run after a kill, and leaves nothing behind after an interruption', async () => {
    const args = [
      'lb',
      'up',
      'life',
      '--no-agent',
      '--image',
      HAPROXY,
      '--publish',
      String(await freePort()),
      '--name',
    ];
    expect(await here.endAt(/^POST .*\/start$/, [...args, name], 'SIGKILL')).toBe(137);
    await here.up('life', name, '--publish', String(port));
    expect(await answers()).toEqual(namesOf(servers));
    const other = here.balancerName();
    expect(await here.endAt(/^POST \/containers\/create$/, [...args, other], 'SIGINT')).toBe(130);
    const left = (await docker('ps', '--all', '--format', '{{.Names}}'))
      .split('\n')
      .filter((one) => one.startsWith(`${here.cluster.name}-lb-`));
    expect(left).toEqual([name]);
  });

  // The short form is in test/commands/lb/up.test.ts and rm.test.ts.
  itInSoak('is started again if it was stopped, and is removed only with --force while it is running', async () => {
    await docker('stop', '--time', '1', name);
    expect(await list(name)).toMatchObject({
      state: 'exited',
      up: null,
      problem: 'the container is not running (exited)',
    });
    expect(await here.up('life', name)).toMatchObject({
      plan: [`start container ${name}`],
      balancer: { up: servers.length },
    });
    await expectFailure(
      ['lb', 'rm', name],
      { exitCode: 12, code: 'refused', messageParts: ['is still running'] },
      here.only,
    );
    await succeed(['lb', 'rm', name, '--force'], here.only);
    expect(await list(name)).toBeUndefined();
    await expectFailure(['lb', 'rm', name], { exitCode: 3, code: 'not-found', messageParts: [] }, here.only);
  });
});

it('a balancer works for a service with no instance and an unusual name, and in TCP mode', async () => {
  const port = await freePort();
  const service = 'ödd name/with: %everything "quoted"';
  const up = ['lb', 'up', service, '--publish', String(port), '--image', HAPROXY, '--no-agent'];
  const { balancer } = await succeed<UpDocument>(up, here.only);
  here.ensembles.defer(() => docker('rm', '--force', '--volumes', balancer.name));
  expect(balancer).toMatchObject({ service, up: 0, total: 0 });
  expect((await fetch(`http://127.0.0.1:${port}/`)).status).toBe(503);
  const server = await here.start('odd');
  await zkd(['containers', 'register', server.name, '--service', service, '--port', '80', '--persistent'], here.only);
  await succeed(['lb', 'sync', service], here.only);
  expect(await sendRequest(port)).toBe(server.name);
  expect(await succeed<UpDocument>([...up, '--mode', 'tcp'], here.only)).toMatchObject({
    plan: ['reload HAProxy'],
    balancer: { mode: 'tcp' },
  });
  expect(await sendRequest(port)).toBe(server.name);
});

itInSoak('health checks take a killed server out of use, and no request fails when its record is removed', async () => {
  const name = here.balancerName();
  const port = await freePort();
  const servers = await here.serve('bridge', 3);
  const names = servers.map((server) => server.name);
  await here.up('bridge', name, '--publish', String(port));
  const load = startLoad(port);
  await load.waitFor(names);
  await docker('kill', at(names, 0));
  const isSeen = async (): Promise<true | undefined> => ((await list(name))?.up === 2 ? true : undefined);
  expect(await retryUntil(isSeen, { timeoutMs: 60_000, intervalMs: 250 })).toBe(true);
  // POST requests that the killed server had accepted fail, because no balancer may retry them.
  const bridged = (await load.stop()).failures;
  expect(bridged.filter((failure) => failure.startsWith('GET'))).toEqual([]);
  expect(bridged.length).toBeLessThanOrEqual(3);
  const after = startLoad(port);
  await after.round();
  await here.forget('bridge', at(servers, 0));
  await succeed(['lb', 'sync', name], here.only);
  await after.round();
  expect((await after.stop()).failures).toEqual([]);
});
