/** A compose project with the service `api` behind a balancer, under steady requests. */
import { readFile } from 'node:fs/promises';
import { expect } from 'vitest';
import type { ContainerSummary } from '../../../src/engine/index.js';
import { startLoad } from '../clients/keep-alive-load.js';
import { createProject } from '../compose-project.js';
import { freePort } from '../free-port.js';
import { openCountingEngine } from '../machines/counting-engine.js';
import { IMAGE, type Ensembles } from '../scenario.js';
import { resultOf } from '../zkd.js';
import { HAPROXY } from './balanced-services.js';
import { KILLED } from './service-drill.js';

const PROGRAM = new URL('./service-drill-program.pl', import.meta.url);
/** The calls of zkd and of compose that change a container. */
const CHANGE = /^(PUT|DELETE) \/containers\/|^POST \/containers\/(create|.*\/(start|stop|rename))$/;
/** The next run waits until the session of a killed one has expired. */
const UP = ['compose', 'up', '--session-timeout', '4s'];

export const CONFIG_FILE = '/tmp/shop/shop.env';

export async function createShop(ensembles: Ensembles) {
  const project = await createProject(ensembles);
  const [port, program] = await Promise.all([freePort(), readFile(PROGRAM, 'utf8')]);
  await project.write({ shop: { color: 'blue' } }, 'config.yaml');

  /** Writes the file. `settings` override those of the service. */
  const write = (version: string, replicas: number, settings: object = {}): Promise<void> =>
    project.write({
      'x-zkd': { cluster: { size: 1, image: IMAGE, clientPort: 'auto' }, config: 'config.yaml' },
      services: {
        api: {
          image: HAPROXY,
          user: 'root',
          entrypoint: ['perl', '-e', `warn "starting $ENV{VERSION}\\n"; ${program}`.replaceAll('$', () => '$$')],
          environment: { VERSION: version },
          deploy: { replicas },
          labels: { 'zkd.service': 'api', 'zkd.port': '8000' },
          'x-zkd': {
            config: `shop:${CONFIG_FILE}`,
            reloadSignal: 'HUP',
            balancer: { publish: port, checkPath: '/', image: HAPROXY },
          },
          ...settings,
        },
      },
      secrets: { token: { environment: 'SHOP_TOKEN' } },
    });
  const env = { SHOP_TOKEN: 'the-token' };
  const zkd = (...args: string[]) => project.zkd(args, { env });
  const tryUp = (...flags: string[]) => zkd(...UP, ...flags);
  const up = async (...flags: string[]): Promise<string> => {
    const { exitCode, stdout, stderr } = await tryUp(...flags);
    expect(exitCode, stderr).toBe(0);
    return stdout + stderr;
  };
  const list = async (): Promise<ContainerSummary[]> => {
    const labels = { 'com.docker.compose.project': project.name, 'com.docker.compose.service': 'api' };
    const containers = await ensembles.engine.listContainers(labels);
    return containers.toSorted((a, b) => a.name.localeCompare(b.name));
  };
  const listIds = async (): Promise<string[]> => (await list()).map(({ id }) => id);

  /** Kills `up` after the first change that `isLast` accepts. Returns false if it has finished before. */
  const killUp = async (isLast: (change: string, number: number) => boolean): Promise<boolean> => {
    const proxy = await openCountingEngine();
    const child = project.start([...UP, '--no-agent'], { env: { ...env, DOCKER_HOST: proxy.url } });
    let changeCount = 0;
    proxy.onResponse = async ({ what, status }) => {
      if (status >= 300 || !CHANGE.test(what)) return;
      changeCount += 1;
      if (!isLast(what, changeCount)) return;
      child.kill('SIGKILL');
      await child;
    };
    const { exitCode, stderr } = resultOf(await child);
    await proxy.close();
    const isKilled = exitCode === KILLED;
    if (!isKilled) expect(exitCode, stderr).toBe(0);
    return isKilled;
  };

  const listChildren = async (path: string): Promise<string[]> => {
    const { stdout } = await zkd('znode', 'ls', path, '--recursive', '--docker', '.');
    return stdout.split('\n');
  };

  /** Checks that exactly these replicas run and serve, and that nothing of the others is left. */
  const expectConverged = async (version: string, replicas: number): Promise<void> => {
    const containers = await list();
    expect(containers.map(({ state }) => state)).toEqual(Array.from({ length: replicas }, () => 'running'));
    for (const { name } of containers) expect(name).toMatch(new RegExp(`^${project.name}-api-\\d+$`));
    const get = async (): Promise<string> => {
      const response = await fetch(`http://127.0.0.1:${port}/`, { headers: { connection: 'close' } });
      return (await response.text()).replaceAll(/ +/g, ' ');
    };
    const answers = new Set(await Promise.all(Array.from({ length: 60 }, get)));
    expect(answers).toEqual(new Set(containers.map(({ id }) => `${id.slice(0, 12)} ${version} blue`)));
    const znodes = await listChildren('/zkd');
    expect(znodes.filter((path) => /(replaced|restarting)-[0-9a-f]{64}/.test(path))).toEqual([]);
    const recorded = znodes.flatMap((path) => new RegExp(`([^/]*${project.name}-api-\\d+):`).exec(path)?.[1] ?? []);
    expect(recorded.sort()).toEqual(containers.map(({ name }) => name).sort());
  };

  return {
    project,
    env,
    write,
    zkd,
    tryUp,
    up,
    killUp,
    list,
    listIds,
    expectConverged,
    startLoad: () => startLoad(port),
  };
}
