/**
 * A changing command leaves the other ZooKeepers of its engine alone, and so does each command that it suggests. A new
 * command needs a row or an exemption. test/e2e/containers/parallel-jobs.test.ts has bystanders on a real engine.
 */
// @module-tag short
import { readFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { ZkdError } from '../../src/errors.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { interceptEngine, isReadOnlyCall } from '../fakes/intercepted-engine.js';
import { useQuickTime } from '../support/run/quick-time.js';
import { loseData } from '../support/scenarios/lost-members.js';
import {
  BLUE,
  createBystanderWorld,
  SHOP,
  TARGET_FLAGS,
  tenantAt,
  tenantOfName,
  TENANTS,
  type BystanderWorld,
  type Tenant,
} from '../support/worlds/bystander-world.js';
import { startAgent } from '../support/worlds/registry-agent.js';

useFakeHostPorts();
useQuickTime({ maxJumpMs: 100 });

/**
 * A command, in which `@` is the selected tenant, and its exit code if that is not 0. The rows run in this order on one
 * world. Those that fail provide suggestions, or end where a real client would have to act.
 */
type Row = readonly [line: string, exitCode?: number];

const ON_ANY_ZOOKEEPER: readonly Row[] = [
  ['znode:create /new'],
  ['znode:create /new', 4],
  ['znode:set /app/config green'],
  ['znode:set /missing green', 3],
  ['znode:acl:set /new world:anyone:cdrwa'],
  ['znode:cp /app /copy'],
  ['znode:mv /copy /moved'],
  ['znode:export /app ~/app.jsonl'],
  ['znode:import ~/app.jsonl /imported'],
  ['znode:quota:set /app --count 5'],
  ['znode:quota:rm /app'],
  ['znode:restore /old --from-dir ~/data --yes'],
  ['znode:find /moved --name config --delete --yes'],
  ['znode:edit /app/config'],
  ['znode:rm /app', 4],
  ['znode:rm /app --recursive --yes'],
  ['lock:hold /locks/job --no-wait', 7],
  ['lock:run /locks/job --no-wait -- true', 7],
  ['lock:break /locks/job', 12],
  ['lock:break /locks/job --force'],
  ['leader:run /leaders/cron --wait 1s -- true', 7],
  ['leader:resign /leaders/cron --wait 1s', 7],
  ['config:set shop/color blue'],
  ['config:apply ~/keys.yaml --yes'],
  ['config:render ~/template --out ~/rendered'],
  ['config:sync shop --service web --path /app.env --restart'],
  ['config:sync shop --target @-web:/named.env'],
  ['config:status --forget @-web:/named.env'],
  ['config:rm shop --recursive --yes'],
  ['containers:exec web -- true'],
  ['containers:stop web'],
  ['containers:start web'],
  ['containers:restart web'],
  ['containers:drain @-web'],
  ['containers:undrain @-web'],
  ['containers:deregister @-web'],
  ['lb:sync'],
  ['containers:register @-web --service api --port 80 --persistent'],
  ['containers:agent --explicit --once --filter name=@'],
  ['containers:rollout web --image web:2'],
  ['containers:rm web', 12],
  ['containers:rm @-labelled zk-labelled blue-lb --force', 9],
  ['containers:rm web --force --volumes', 9],
  ['containers:agent --stop'],
];

const ON_MANAGED_ENSEMBLE: readonly Row[] = [
  ['containers:run --service web --port 80 --name @-web web:1'],
  ['containers:run --service web --port 80 --name @-web web:2', 4],
  ['lb:up web --name zk-lb', 4],
  ['lb:up web --name shop-lb', 4],
  ['lb:up web --name @-lb --check-path /'],
  ['lb:rm web', 12],
  ['lb:rm web --force'],
  ['lb:rm web --force', 3],
  ['cluster:query srst --yes'],
  ['cluster:exec --member 1 -- true'],
  ['cluster:shell --member 1'],
  ['cluster:logs --export ~/logs'],
  ['cluster:backup ~/backup.tar.gz --no-verify'],
  ['cluster:purge --yes'],
  ['cluster:restore ~/backup.tar.gz --replace'],
  ['cluster:fault kill 1'],
  ['cluster:heal'],
  ['cluster:drill --scenario kill-follower --yes'],
  ['cluster:restart'],
  ['cluster:stop --member 1 --member 2', 12],
  ['cluster:stop'],
  ['cluster:start'],
  ['cluster:stop --services'],
  ['cluster:start --services --no-wait'],
  ['cluster:up --heap 128m --yes'],
  ['cluster:rescue --yes'],
  ['cluster:down', 12],
  ['cluster:rm --force'],
  ['cluster:down --services', 12],
  ['cluster:down --services --volumes --force'],
  ['cluster:run --size 1 --client-port 2281 --secure'],
  ['cluster:user:add alice --out ~/alice'],
  ['cluster:user:rm alice'],
];

const EXEMPTIONS: Readonly<Record<string, string>> = {
  'cluster:unpack': 'It turns a backup into a local folder, and has no target.',
  'compose:down': 'It runs docker compose, so test/e2e/compose/zookeeper.test.ts has its bystanders.',
  'compose:up': 'It runs docker compose, so test/e2e/compose/up.test.ts has a second project.',
  'remote:add': 'It changes only the file of remotes.',
  'remote:rm': 'It changes only the file of remotes.',
  ui: 'It needs a socket, which tests on fakes cannot open.',
};

interface Selection {
  readonly tenant: Tenant;
  readonly flags: string;
  readonly env: Readonly<Record<string, string>>;
}

/** Where a flag selects the target, the variables select a bystander. */
const SELECTIONS: readonly Selection[] = [
  { tenant: 'blue', flags: '--cluster blue', env: { ZKD_CLUSTER: 'zk', ZKD_CONNECT: '127.0.0.1:2181' } },
  { tenant: 'blue', flags: '', env: { ZKD_CLUSTER: 'blue' } },
  { tenant: 'blue', flags: '', env: { ZKD_CLUSTER: 'blue', ZKD_CONNECT: BLUE } },
  { tenant: 'shop', flags: '--docker shop', env: { ZKD_CLUSTER: 'zk' } },
  { tenant: 'shop', flags: '', env: { ZKD_CONNECT: SHOP } },
];

const { commands } = JSON.parse(await readFile(new URL('../../oclif.manifest.json', import.meta.url), 'utf8')) as {
  commands: Record<string, { changes: unknown; flags: object }>;
};
const idOf = (line: string): string => line.split(' ')[0] ?? '';

/** Returns the suggested commands that have a target, in the form of the rows. */
function findSuggestions(output: string): string[] {
  const texts = Array.from(output.matchAll(/(?:^ *|: +|&& )zkd ([^&\n]+)/gm), ([, text = '']) => `${text.trim()} `);
  return texts.flatMap((text) => {
    const ids = Object.keys(commands).filter((id) => text.startsWith(`${id.replaceAll(':', ' ')} `));
    const id = ids.sort().at(-1) ?? '';
    return 'cluster' in (commands[id]?.flags ?? {}) ? [`${id}${text.slice(id.length)}`] : [];
  });
}

/** Runs a command without variables until its first session or change. Returns the tenants that it has turned to. */
async function findSelected(world: BystanderWorld, line: string): Promise<unknown[]> {
  const tenants = new Set<unknown>();
  const stop = new ZkdError('failure', 'The test has seen enough');
  const containers = await world.engine.listContainers({});
  const engine = interceptEngine(world.engine, ({ method, args: [subject] }) => {
    tenants.add(/"zkd\.cluster":"(\w+)"/.exec(JSON.stringify(subject))?.[1]);
    if (isReadOnlyCall(method)) return;
    tenants.add(tenantOfName(containers.find(({ id }) => id === subject)?.name ?? ''));
    throw stop;
  });
  // The fake process of a detached agent opens no session.
  const { sessions } = await world.run(line.replace('--explicit --detach', '--explicit'), { openError: stop }, engine);
  for (const server of sessions.flatMap(({ servers }) => servers)) tenants.add(tenantAt(server));
  return [...tenants].filter(Boolean);
}

it('every changing command has a row or an exemption', () => {
  const covered = [...ON_ANY_ZOOKEEPER, ...ON_MANAGED_ENSEMBLE].map(([line]) => idOf(line));
  const changing = Object.keys(commands).filter((id) => commands[id]?.changes);
  expect([...new Set(covered), ...Object.keys(EXEMPTIONS)].sort()).toEqual(changing.sort());
});

it.each(SELECTIONS)(
  'with the flags $flags and the variables $env, commands stay with $tenant',
  { timeout: 180_000 },
  async ({ tenant, flags, env }) => {
    const world = await createBystanderWorld();
    // Nothing but a filter tells the agents of the ensembles that this container is not theirs.
    const labels = { 'zkd.service': 'web', 'zkd.port': '80', 'com.docker.compose.project': 'shop' };
    await world.start({ name: 'shop-labelled', image: 'web:1', network: 'shop_default', labels });
    const filter = tenant === 'shop' ? 'network=shop_default' : `network=zkd-${tenant}`;
    await world.succeed(`containers:agent --explicit --once --filter ${filter} ${TARGET_FLAGS[tenant]}`);
    const readBystanders = () => Promise.all(TENANTS.filter((other) => other !== tenant).map(world.readState));
    const rows = tenant === 'shop' ? ON_ANY_ZOOKEEPER : [...ON_ANY_ZOOKEEPER, ...ON_MANAGED_ENSEMBLE];
    let suggestionCount = 0;
    for (const [template, expectedCode = 0] of rows) {
      const id = idOf(template);
      const line = `${id} ${flags}${template.slice(id.length).replaceAll('@', tenant)}`;
      // This agent does not know its ZooKeeper, so it also registers the containers of the bystanders.
      if (id === 'containers:rollout') startAgent({ engine: world.engine, znodes: world.znodes[tenant] });
      if (id === 'cluster:rescue') await loseData(world, [2, 3], tenant);
      const before = await readBystanders();
      const { exitCode, stdout, stderr } = await world.run(line, {
        env: { ...env, VISUAL: 'echo edited >' },
        tty: id === 'znode:edit',
      });
      expect.soft(exitCode, `${line}\n${stderr}`).toBe(expectedCode);
      expect.soft(await readBystanders(), line).toEqual(before);
      for (const suggestion of findSuggestions(`${stdout}\n${stderr}`)) {
        expect.soft(await findSelected(world, suggestion), `${line} suggests ${suggestion}`).toEqual([tenant]);
        suggestionCount += 1;
      }
    }
    expect(suggestionCount).toBeGreaterThan(3);
  },
);

it.each(SELECTIONS)('logs, exec and wait use only the containers of $tenant: $flags $env', async (selection) => {
  const { tenant, flags, env } = selection;
  const world = await createBystanderWorld();
  for (const name of TENANTS) world.engine.log(`${name}-web`, 'started');
  const entered: string[] = [];
  world.engine.onAttach = ({ name }) => {
    entered.push(name);
    return () => 0;
  };
  const { stdout } = await world.succeed(`containers:wait ${tenant}-web ${flags}`, { env });
  expect(stdout).toContain('1 usable instance');
  for (const outage of [undefined, 'No server responds']) {
    world.znodes[tenant].unreachable = outage;
    const logs = await world.succeed(`containers:logs web ${flags}`, { env });
    expect(logs.stdout.match(/^\S+/gm)).toEqual([`${tenant}-web`]);
    await world.succeed(`containers:exec web ${flags} -- true`, { env });
  }
  expect(entered.map(tenantOfName)).toEqual([tenant, tenant]);
});
