/** Restarts a real engine, while a client sends requests through the balancers. */
// @module-tag gcc
// @module-tag root
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { execa } from 'execa';
import { beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { stopBackgroundAgents } from '../../support/background-agents.js';
import { httpServerImage } from '../../support/http-server.js';
import { usePrivateEngine } from '../../support/machines/private-engine.js';
import { docker, IMAGE, succeed, up, useEnsembles } from '../../support/scenario.js';
import { HAPROXY } from '../../support/scenarios/balanced-services.js';
import { startZkd, zkd, type ZkdOptions } from '../../support/zkd.js';

const sharedEngine = { DOCKER_HOST: process.env['DOCKER_HOST'] };
const engine = usePrivateEngine();
const ensembles = useEnsembles();

let image: string;
beforeAll(async () => {
  const save = execa('docker', ['image', 'save', HAPROXY], { env: sharedEngine, buffer: false });
  await save.pipe('docker', ['image', 'load']);
  image = await httpServerImage();
});

let cluster: string;
let options: ZkdOptions;
beforeEach(async () => {
  cluster = ensembles.name();
  options = { env: { ZKD_CLUSTER: cluster } };
  await up(cluster, '--image', IMAGE, '--heap', '64m', '--size', '1');
  onTestFinished(async () => {
    await succeed(['cluster', 'down', '--services', '--volumes'], options);
  });
});

/** Prints the name of the server that has responded to each request. */
const CLIENT = `setInterval(() => {
  fetch('http://127.0.0.1:' + process.argv[1], { signal: AbortSignal.timeout(5000) })
    .then((response) => (response.ok ? response.text() : 'failed'))
    .then((text) => console.log(text.trim()), () => console.log('failed'));
}, 50)`;

/** Starts a replica that responds with its name. */
function serve(service: string, name: string): Promise<unknown> {
  const settings = ['--port', '80', '--restart', 'unless-stopped', '--env', `NAME=${name}`, '--env', 'GRACE_MS=0'];
  return succeed(['containers', 'run', '--service', service, '--name', name, ...settings, '--wait', image], options);
}

/** Starts a balancer, and a client that sends requests to it until the test ends. */
async function balance(service: string, port: number) {
  await succeed(['lb', 'up', service, '--publish', String(port), '--image', HAPROXY], options);
  const responses: string[] = [];
  // The client ends when its stdin is closed, because a signal would reach only nsenter.
  const program = `${CLIENT}; process.stdin.resume().on('end', () => process.exit())`;
  const client = engine.inside([process.execPath, '--eval', program, String(port)], { stdin: 'pipe', reject: false });
  onTestFinished(() => void client.stdin?.end());
  createInterface({ input: client.stdout as Readable }).on('line', (line) => responses.push(line));
  const expectServers = (...names: string[]) =>
    expect.poll(() => new Set(responses.slice(-20)), { timeout: 60_000 }).toEqual(new Set(names));
  return { responses, expectServers };
}

it('a service gets requests again after a restart of the engine, without waiting for a resync', async () => {
  const agent = startZkd(['containers', 'agent', '--explicit', '--resync', '1h'], options);
  onTestFinished(() => void agent.kill('SIGKILL'));
  await Promise.all([serve('web', 'one'), serve('web', 'two')]);
  const { expectServers } = await balance('web', 8080);
  await expectServers('one', 'two');

  await engine.stop();
  await expectServers('failed');
  await engine.start();
  await succeed(['cluster', 'wait', cluster]);
  // Old records can outlive the restart. A new one shows that the agent has caught up.
  await serve('web', 'three');
  await expectServers('one', 'two', 'three');
  expect(await succeed(['containers', 'diff', '--explicit'], options)).toEqual({ drift: [] });
});

const SERVICES = { shop: ['shop-a', 'shop-b'], admin: ['admin-a', 'admin-b'] };
/** The engine starts its containers in a random order, and most orders give a service an address of the other one. */
const MAX_RESTARTS = 15;

async function readAddresses(names: readonly string[]): Promise<string[]> {
  const format = '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}';
  return (await docker('inspect', '--format', format, ...names)).split('\n');
}

it.each([
  ['with', true],
  ['without', false],
])(
  'no request reaches the other service after a restart has swapped their addresses, %s the agent',
  { timeout: 600_000 },
  async (_, keepsAgent) => {
    const replicas = Object.entries(SERVICES).flatMap(([service, names]) => names.map((name) => ({ service, name })));
    await Promise.all(replicas.map(({ service, name }) => serve(service, name)));
    const [shop, admin] = await Promise.all([balance('shop', 8081), balance('admin', 8082)]);
    const expectAllServers = () =>
      Promise.all([shop.expectServers(...SERVICES.shop), admin.expectServers(...SERVICES.admin)]);
    await expectAllServers();
    if (!keepsAgent) await stopBackgroundAgents([cluster]);

    const swapsAddresses = async (): Promise<boolean> => {
      const shopBefore = await readAddresses(SERVICES.shop);
      const adminBefore = await readAddresses(SERVICES.admin);
      await engine.stop();
      await Promise.all([shop.expectServers('failed'), admin.expectServers('failed')]);
      await engine.start();
      await expectAllServers();
      const isShopAtAdmin = (await readAddresses(SERVICES.shop)).some((address) => adminBefore.includes(address));
      const isAdminAtShop = (await readAddresses(SERVICES.admin)).some((address) => shopBefore.includes(address));
      return isShopAtAdmin || isAdminAtShop;
    };
    for (let restarts = 1; !(await swapsAddresses()); restarts += 1) expect(restarts).toBeLessThan(MAX_RESTARTS);

    const readStatus = () => zkd(['cluster', 'status', '--services'], options);
    if (!keepsAgent) {
      await succeed(['cluster', 'wait'], options);
      const { exitCode, stdout, stderr } = await readStatus();
      expect(exitCode).toBe(10);
      expect(stdout + stderr).toContain('zkd cluster start');
    }
    await succeed(['cluster', 'start'], options);
    expect(await readStatus()).toMatchObject({ exitCode: 0 });
    await expectAllServers();
    expect(new Set(shop.responses)).toEqual(new Set([...SERVICES.shop, 'failed']));
    expect(new Set(admin.responses)).toEqual(new Set([...SERVICES.admin, 'failed']));
  },
);
