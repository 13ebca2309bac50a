/** Provides a test file with an ensemble, its agent, and replicas that read a delivered file. */
import { afterEach, beforeAll, beforeEach, expect } from 'vitest';
import { removeContainers } from '../app-containers.js';
import { docker, run, succeed, useEnsembles, type Cluster } from '../scenario.js';
import { followZkd } from '../zkd.js';

export const FILE = '/tmp/app.env';
export const APP_IMAGE = 'zkd/haproxy:2.6';
/** Reads its file at the start and after SIGHUP, and crashes if the color is "broken". */
export const PROGRAM = [
  'sh',
  '-c',
  `load() { [ -e ${FILE} ] && . ${FILE}; [ "$COLOR" != broken ] || exit 1; }
   trap load HUP; trap exit TERM USR1; load; while :; do sleep 0.1; done`,
];
/** Creates /tmp/begun, and waits for /tmp/go. */
export const BLOCK = ['--exec', 'touch /tmp/begun; until [ -e /tmp/go ]; do sleep 0.1; done'];

export function useReloadingReplicas() {
  const ensembles = useEnsembles();
  let cluster: Cluster;
  let service = '';
  let count = 0;
  const options = () => ({ env: { ZKD_CLUSTER: cluster.name, ZKD_PULL: 'never' } });
  const here = {
    /** Each test has its own service. */
    get service(): string {
      return service;
    },
    get network(): string {
      return cluster.network;
    },
    nameOf: (number: number): string => `${service}-${number}`,
    run: (...args: string[]) => run(args, options()),
    succeed: (...args: string[]) => succeed(args, options()),
    start: (...args: string[]) => followZkd(args, options()),
    setColor: (color: string) => here.succeed('config', 'set', `${service}/color`, color),
    syncArgs: (...flags: string[]) => ['config', 'sync', service, '--service', service, '--path', FILE, ...flags],
    sync: (...flags: string[]) => here.run(...here.syncArgs(...flags)),
    /** Creates a replica with `docker run` or `docker create`, and returns its name. */
    async add(number: number, ...command: string[]): Promise<string> {
      const labels = ['--label', `zkd.service=${service}`, '--label', 'zkd.port=80', '--label', 'team=shop'];
      const name = here.nameOf(number);
      await docker(...command, '--name', name, '--network', cluster.network, ...labels, APP_IMAGE, ...PROGRAM);
      return name;
    },
    async colorOf(name: string): Promise<string | undefined> {
      return /COLOR=(\w+)/.exec(String(await ensembles.engine.readFile(name, FILE)))?.[1];
    },
    stateOf: async (name: string) => (await ensembles.engine.findContainer(name))?.state,
    waitForFile: (name: string, path: string) =>
      expect.poll(() => ensembles.engine.findFile(name, path).catch(() => null), { timeout: 60_000 }).toBeTruthy(),
    touch: (name: string, path: string) =>
      ensembles.engine.writeFiles(name, [{ path, content: '', mode: 0o644, uid: 0, gid: 0 }]),
  };
  beforeAll(async () => {
    ({ cluster } = await ensembles.share());
    const filters = ['--filter', `network=${cluster.network}`, '--filter', 'label=team=shop'];
    await here.succeed('containers', 'agent', '--explicit', '--detach', ...filters);
    return () => here.succeed('containers', 'agent', '--stop');
  });
  beforeEach(async () => {
    count += 1;
    service = `${cluster.name}-app${count}`;
    await here.setColor('blue');
  });
  afterEach(() => removeContainers(`${service}-`));
  return here;
}
