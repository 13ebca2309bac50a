/**
 * One fake engine with three tenants: the ensembles `zk` and `blue`, and the compose project `shop`. Each has the same
 * znodes, lock, registry id and service, and a balancer and a detached agent. The name of each container, network and
 * volume contains its tenant.
 */
import { expect } from 'vitest';
import type { ContainerSpec, Engine } from '../../../src/engine/index.js';
import type { ServerAddress, SessionOptions } from '../../../src/zookeeper/index.js';
import { FakeAgentProcesses } from '../../fakes/fake-agent-processes.js';
import { FakeHaproxy } from '../../fakes/fake-haproxy.js';
import { FakeZooKeeper } from '../../fakes/fake-session.js';
import { snapshotOf } from '../data-files.js';
import { runCommand, type RunOptions } from '../run-command.js';
import { createBackupWorld, MEMBER_LOG } from './backup-world.js';
import { createFiles, fillTree } from './change-world.js';

export const TENANTS = ['zk', 'blue', 'shop'] as const;
export type Tenant = (typeof TENANTS)[number];

export const BLUE = '127.0.0.1:2281,127.0.0.1:2282,127.0.0.1:2283';
export const SHOP = '127.0.0.1:2381';
export const TARGET_FLAGS = { zk: '--cluster zk', blue: '--cluster blue', shop: '--docker shop' };
const REGISTRY_ID = '00000000-0000-4000-8000-000000000000';

export const tenantOfName = (name: string): Tenant | undefined =>
  TENANTS.find((tenant) => name.split(/[-_.]/).includes(tenant));

export function tenantAt({ host, port }: ServerAddress): Tenant {
  return tenantOfName(host) ?? TENANTS[Math.floor((port - 2181) / 100)] ?? expect.fail(`Nobody has port ${port}`);
}

export type BystanderWorld = Awaited<ReturnType<typeof createBystanderWorld>>;

/** Fake host ports have to be in use. */
export async function createBystanderWorld() {
  const base = await createBackupWorld();
  const { engine, zooKeeper } = base;
  new FakeHaproxy(engine);
  for (const image of ['haproxy:2.6', 'web:1', 'web:2']) engine.addImage(image);
  engine.addImage('vendor/zookeeper', { files: { '/conf/zoo.cfg': 'dataDir=/data\nclientPort=2181' } });
  const folder = await createFiles();
  const agents = new FakeAgentProcesses();
  const agentIds = new Map<Tenant, number>();
  const znodes = { zk: new FakeZooKeeper(), blue: new FakeZooKeeper(), shop: new FakeZooKeeper() };
  const findZnodes = ({ servers: [first] }: SessionOptions) => znodes[tenantAt(first as ServerAddress)];

  /** Runs a line such as `znode:ls /`, in which `~` is the folder of the test. */
  function run(line: string, options: RunOptions = {}, usedEngine: Engine = engine) {
    const [id = '', ...argv] = line.replaceAll('~', folder).split(' ').filter(Boolean);
    const env = { XDG_CONFIG_HOME: folder, XDG_STATE_HOME: folder, ...options.env };
    return runCommand(id, argv, { engine: usedEngine, zooKeeper, findZnodes }, { ...options, env, agents });
  }

  async function succeed(line: string, options?: RunOptions) {
    const result = await run(line, options);
    expect(result.exitCode, `${line}\n${result.stderr}`).toBe(0);
    return result;
  }

  const start = async (spec: ContainerSpec) => engine.startContainer(await engine.createContainer(spec));

  /** Starts a project whose server has the usual name `zookeeper` on its network, and a replica for that name. */
  async function startProject(project: string, hostPort: number): Promise<void> {
    const network = `${project}_default`;
    await engine.createNetwork({ name: network });
    await start({
      name: `${project}-zookeeper-1`,
      image: 'vendor/zookeeper',
      command: ['zkServer.sh', 'start-foreground'],
      env: { ZOOCFGDIR: '/conf' },
      labels: { 'com.docker.compose.project': project, 'com.docker.compose.service': 'zookeeper' },
      network,
      networkAliases: ['zookeeper'],
      ports: [{ containerPort: 2181, hostAddress: '127.0.0.1', hostPort }],
    });
    await startReplica(`${project}-web`, `--connect zookeeper:2181 --network ${network}`);
  }

  const startReplica = (name: string, flags: string) =>
    succeed(`containers:run --service web --port 80 --name ${name} ${flags} web:1`);

  /** Returns everything that a tenant has. */
  async function readState(tenant: Tenant) {
    const lists = await Promise.all([engine.listContainers({}), engine.listNetworks({}), engine.listVolumes({})]);
    const [containers = [], networks, volumes] = lists.map((list) =>
      list.map(({ name }) => name).filter((name) => tenantOfName(name) === tenant),
    );
    const readFiles = (name: string): string[] =>
      Array.from(engine.container(name).files.files('/'), ([path, content]) => `${path}: ${content.toString()}`);
    return {
      zxid: znodes[tenant].tree.zxid,
      containers: await Promise.all(containers.map((name) => engine.findContainer(name))),
      files: containers.map(readFiles),
      networks,
      volumes,
      hasAgent: agents.running.has(agentIds.get(tenant) ?? 0),
    };
  }

  await base.up({ name: 'blue', explicitSettings: { clientPort: 2281 } });
  for (const id of [1, 2, 3]) {
    base.put(`zkd-blue-${id}`, '/data/version-2/snapshot.0', snapshotOf('the tree'));
    base.put(`zkd-blue-${id}`, '/datalog/version-2/log.1', MEMBER_LOG);
  }
  await startProject('shop', 2381);
  for (const tenant of ['zk', 'blue']) {
    await startReplica(`${tenant}-web`, `--cluster ${tenant}`);
    const labels = { 'zkd.service': 'web', 'zkd.port': '80' };
    await start({ name: `${tenant}-labelled`, image: 'web:1', network: `zkd-${tenant}`, labels });
  }
  for (const tenant of TENANTS) {
    const target = TARGET_FLAGS[tenant];
    await fillTree(znodes[tenant], tenant);
    // As after a restore from the backup of another tenant.
    znodes[tenant].put('/zkd/registry', { data: REGISTRY_ID });
    await succeed(`containers:agent --explicit --once ${target}`);
    await succeed(
      `lb:up web --name ${tenant}-lb ${tenant === 'shop' ? `--connect ${SHOP} --network shop_default` : target}`,
    );
    const { stdout } = await succeed(`containers:agent --explicit --detach --json ${target}`);
    agentIds.set(tenant, (JSON.parse(stdout) as { pid: number }).pid);
  }
  return { engine, zooKeeper, znodes, run, succeed, start, startProject, startReplica, readState };
}
