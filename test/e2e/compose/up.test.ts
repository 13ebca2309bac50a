/** `compose up` with a database, a migration under a lock, and an API with a file and a balancer. */
// @module-tag compose
// @module-tag curator
import { beforeAll, describe, expect, it } from 'vitest';
import { compileJavaServices } from '../../support/clients/discovery.js';
import { startLoad } from '../../support/clients/keep-alive-load.js';
import { createProject, type TestProject } from '../../support/compose-project.js';
import { docker, failureOf, fetchStatus, IMAGE, useEnsembles } from '../../support/scenario.js';
import {
  createShop,
  IDLE,
  shopFile,
  writeGreeting,
  writeVersion,
  type ComposeUpDocument,
} from '../../support/scenarios/shop-project.js';

import { RUN } from '../../support/zkd.js';

const ensembles = useEnsembles();
let shop: TestProject;
let other: TestProject;
let port: number;
let otherPort: number;

async function composeUp(project: TestProject, ...args: string[]): Promise<ComposeUpDocument> {
  const result = await project.zkd(['compose', 'up', '--json', ...args]);
  expect(result.exitCode, result.stdout + result.stderr).toBe(0);
  return JSON.parse(result.stdout) as ComposeUpDocument;
}

const actionsOf = ({ services }: ComposeUpDocument): object =>
  Object.fromEntries(services.map(({ service, action }) => [service, action]));
const portOf = ({ balancers }: ComposeUpDocument): number => Number(balancers[0]?.publish?.split(':')[1]);
const get = async (balancerPort: number): Promise<string> => (await fetch(`http://127.0.0.1:${balancerPort}/`)).text();
const listIds = async (project: TestProject, ...services: string[]): Promise<string[]> =>
  (await project.compose('ps', '--all', '--quiet', ...services)).split('\n').sort();

beforeAll(async () => {
  shop = await createShop(ensembles, 'hello');
  other = await createShop(ensembles, 'other', { replicas: 1 });
});

describe('compose up', () => {
  it('creates nothing in a dry run', async () => {
    const preview = await composeUp(shop, '--dry-run');
    expect(actionsOf(preview)).toEqual({ db: 'create', migrate: 'run', api: 'create' });
    expect(await docker('ps', '--all', '--quiet', '--filter', `name=${shop.name}`)).toBe('');
    expect(await docker('images', '--quiet', `${shop.name}-*`)).toBe('');
  });

  it('deploys two projects in parallel, whose replicas Curator discovers', async () => {
    const [first, second, startJava] = await Promise.all([
      composeUp(shop),
      composeUp(other),
      compileJavaServices(ensembles),
    ]);
    port = portOf(first);
    otherPort = portOf(second);
    expect([await get(port), await get(otherPort)]).toEqual(['v1 hello', 'v1 other']);
    const { cluster } = await fetchStatus(shop.name);
    expect(await startJava(cluster.connect).list('Object', 'api')).toHaveLength(2);
  });

  it('only runs the migration if nothing has changed, and leaves nothing for docker compose to recreate', async () => {
    const ids = await listIds(shop);
    const result = await composeUp(shop);
    expect(actionsOf(result)).toEqual({ db: 'none', migrate: 'run', api: 'none' });
    expect(result).toMatchObject({ keys: [], balancers: [{ plan: [] }] });
    await shop.compose('up', '--detach');
    expect(await listIds(shop)).toEqual(ids);
  });

  it('delivers changed keys, and then replaces the image, without a failed request', async () => {
    const ids = await listIds(shop, 'api');
    const load = startLoad(port);
    await writeGreeting(shop, 'welcome');
    expect(actionsOf(await composeUp(shop, '--dry-run'))).toMatchObject({ api: 'deliver' });
    expect(actionsOf(await composeUp(shop))).toMatchObject({ api: 'deliver' });
    expect([await get(port), await get(port)]).toEqual(['v1 welcome', 'v1 welcome']);
    expect(await listIds(shop, 'api')).toEqual(ids);
    await writeVersion(shop, 'v2');
    expect(actionsOf(await composeUp(shop, '--build'))).toMatchObject({ api: 'replace', db: 'none' });
    expect([await get(port), await get(port)]).toEqual(['v2 welcome', 'v2 welcome']);
    expect(await load.stop()).toMatchObject({ failures: [] });
    expect(await get(otherPort)).toBe('v1 other');
  });

  it('keeps the old containers of the services that depend on a failed migration', async () => {
    const ids = await listIds(shop, 'api');
    await shop.write(shopFile({ replicas: 3, migration: 'echo no such table; exit 3' }));
    const result = await shop.zkd(['compose', 'up', '--json']);
    expect(result.exitCode).toBe(10);
    expect(failureOf(result).message).toMatch(/exit code 3[^]*no such table/);
    expect(result.stdout + result.stderr).toContain(`docker logs ${shop.name}-migrate-1`);
    expect(await listIds(shop, 'api')).toEqual(ids);
  });

  it('does not start the migration while another client has its lock', async () => {
    await other.write(shopFile({ replicas: 1, migration: 'echo has run' }));
    const nested = [process.execPath, RUN, 'compose', 'up', '--timeout', '5s'];
    const result = await other.zkd(['lock', 'run', '/locks/migrate', '--cluster', other.name, '--', ...nested]);
    expect(result.exitCode, result.stderr).toBe(7);
    expect(result.stderr).toContain('"/locks/migrate" is held');
    expect(await other.compose('logs', 'migrate')).not.toContain('has run');
  });

  it('changes nothing on a protected remote without a confirmation', async () => {
    const project = await createProject(ensembles, { services: { db: IDLE } });
    const { cluster } = await fetchStatus(shop.name);
    const env = { XDG_CONFIG_HOME: project.folder };
    await project.zkd(['remote', 'add', 'prod', '--connect', cluster.connect, '--protect'], { env });
    const result = await project.zkd(['compose', 'up', '--cluster', 'prod', '--no-agent'], { env });
    expect(result).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('is protected') as string });
    expect(await project.compose('ps', '--all', '--quiet')).toBe('');
  });

  it('reports what has left the file, and removes it with --remove-orphans, but no inactive service', async () => {
    const tools = { ...IDLE, profiles: ['tools'] };
    await other.write({ 'x-zkd': { cluster: { size: 1, image: IMAGE } }, services: { db: IDLE, tools } });
    await other.compose('up', '--detach', 'tools');
    const names = [`${other.name}-zkd-lb-api`, 'api', 'migrate'];
    const namesOf = ({ orphans }: ComposeUpDocument): Set<string> => new Set(orphans.map(({ name }) => name));
    expect(namesOf(await composeUp(other))).toEqual(new Set(names));
    expect(await get(otherPort)).toBe('v1 other');
    await composeUp(other, '--remove-orphans');
    const left = await docker('ps', '--all', '--filter', `name=^${other.name}-`, '--format', '{{.Names}}');
    expect(left.split('\n')).toEqual(expect.arrayContaining([`${other.name}-db-1`, `${other.name}-tools-1`]));
    expect(left).not.toMatch(/api|migrate/);
    expect(await get(port)).toBe('v2 welcome');
  });
});
