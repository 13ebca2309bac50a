/**
 * Runs every command on a terminal, with hostile text in everything that others can write: names, data, records,
 * labels, logs and errors. That text must not control the terminal or get a line of its own, on the screen or in a
 * written file. A new command has to be listed here.
 */
// @module-tag short
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { encodeName } from '../../src/services/registry/records/registry-paths.js';
import { asShellWord, isOneLine } from '../../src/runtime/text/encode-text.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { createFakeKubectl, statefulSet } from '../fakes/fake-kubectl.js';
import { FakeHaproxy } from '../fakes/fake-haproxy.js';
import { logOf, snapshotOf, stepsOf, writeFolder } from '../support/data-files.js';
import { SAMPLE_BACKUP } from '../support/worlds/backup-world.js';
import { loadCommands } from '../support/commands.js';
import { createLockWorld, enqueue, type LockWorld } from '../support/worlds/lock-world.js';
import { stepByStep } from '../support/run-command.js';
import { signalsFromNow } from '../support/signals.js';

useFakeHostPorts();

// Compiling all sources takes longer than the test itself, so it must not count towards the test's time limit.
const commands = await loadCommands();

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-foreign-'));
});
afterAll(() => rm(folder, { recursive: true }));

/** The start of text that would get a line of its own. */
const FORGED = 'FORGED';
const PARTS = [
  ...[
    `\n${FORGED} `,
    `\r${FORGED} `,
    `\u2028${FORGED} `,
    '\u001b[2J',
    '\u001b[5;31m',
    '\u001b]0;x\u0007',
    '\u009b8m',
    '\u202e',
    '\t',
  ],
  ...['"', "'", '\\', '`', '$(id)', ' ', '#', ': ', '{{x}}', '%', '日本'],
];
/** All kinds of hostile text, in any order. */
const hostile = fc
  .shuffledSubarray(PARTS, { minLength: PARTS.length })
  .map((parts) => `x\n${FORGED} \u001b[7m${parts.join('')}`);

interface Scenario {
  readonly argv: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** For a command that runs until it is interrupted: what to do each time it prints. It is interrupted after that. */
  readonly changes?: readonly (() => unknown)[];
  /** A file that the command writes. */
  readonly file?: () => unknown;
  /** The lines of a script, for a command that reads them from a pipe. */
  readonly script?: string;
}

type Files = [string, string, string, string];

/** Returns the part of the text that ZooKeeper accepts in a name. */
const nodeNameOf = (text: string): string => text.replaceAll(/[\p{Cc}/]/gu, '');

/** Creates every kind of resource, with this text wherever anybody may write. */
async function createUntrustedWorld(text: string): Promise<LockWorld> {
  const world = await createLockWorld();
  const { engine, znodes } = world;
  const data = Buffer.from(text);
  new FakeHaproxy(engine);
  // The output of a command in a container is passed on unchanged.
  engine.onAttach = () => () => 0;
  engine.addImage('haproxy:2.6', {});
  engine.addImage('api:1', { exposes: [8080] });
  const labels = { 'zkd.service': text, 'zkd.id': text, 'zkd.port': text, 'zkd.weight': text, 'zkd.metadata.x': text };
  const client = await world.client('worker-1', labels);
  const other = await world.client('worker-2', { 'zkd.service': text });
  const anyone = {
    scheme: 'world',
    id: 'anyone',
    permissions: ['read', 'write', 'create', 'delete', 'admin'],
  } as const;
  const declared = JSON.stringify({ zkd: { host: text, pid: 1, container: null, job: text, version: 1 } });
  for (const path of ['/locks/job', '/leaders/cron', `/locks/${nodeNameOf(text)}`]) znodes.put(path, { data });
  for (const path of ['/locks/job', `/locks/${nodeNameOf(text)}`]) {
    await enqueue(client, path, 'lock-', declared);
    await enqueue(other, path, 'lock-', text);
  }
  await enqueue(client, '/leaders/cron', 'latch-', text);
  await enqueue(other, '/leaders/cron', 'latch-', declared);
  znodes.put(`/app/${nodeNameOf(text)}/below`, { data });
  znodes.put('/app/secured', {
    data,
    acl: [anyone, { ...anyone, scheme: 'digest', id: `bob:${text.replaceAll(':', '')}` }],
  });
  znodes.put('/config/app/plain', { data });
  znodes.put(`/config/app/${nodeNameOf(text).replaceAll('.', '')}`, { data });
  const record = { labels: { [text]: text, team: text }, name: text, port: 80 };
  znodes.put('/docker/web/good', { data: JSON.stringify({ ...record, host: '10.0.0.1' }) });
  znodes.put('/docker/web/bad', { data: JSON.stringify({ ...record, host: text }) });
  znodes.put(`/docker/${encodeName(text)}/${encodeName(text)}`, {
    data: JSON.stringify({ ...record, host: '10.0.0.2' }),
  });
  engine.log('zkd-zk-1', text);
  return world;
}

/** How to make each command show the resources. The commands at the end remove them. */
async function scenariosOf(text: string, { engine, znodes }: LockWorld): Promise<Readonly<Record<string, Scenario>>> {
  const [tree, yaml, template, rendered] = ['tree.jsonl', 'keys.yaml', 'template.hbs', 'rendered'].map((file) =>
    join(folder, file),
  ) as Files;
  const backup = join(folder, 'zk.tar.gz');
  const fileIn = (container: string, path: string): unknown => engine.container(container).files.get(path)?.content;
  const name = nodeNameOf(text);
  const credentials = join(folder, `auth ${text.replaceAll(/[/\0]/g, '').slice(0, 50)}`);
  await writeFile(credentials, 'digest:alice:secret');
  await writeFile(yaml, JSON.stringify({ app: { plain: 'other', more: text } }));
  await writeFile(
    template,
    '{{#each (services "web")}}\nserver {{id}} {{address}}:{{port}} # {{metadata.team}} {{tags}}\n{{/each}}\n',
  );
  const steps = [
    stepsOf(1n).create(`/app/${name}-old`, text),
    stepsOf(1n).create('/app/lock', JSON.stringify({ zkd: { host: text } }), true),
  ];
  const files = await writeFolder(join(folder, 'files'), { 'snapshot.0': snapshotOf(text), 'log.1': logOf(1n, steps) });
  const container = { name: 'zookeeper', image: text, volumeMounts: [{ name: 'data', mountPath: text }] };
  const spec = { containers: [container], volumes: [{ name: 'data', persistentVolumeClaim: { claimName: text } }] };
  const kubectl = await createFakeKubectl({
    'statefulsets.apps zk': statefulSet('zk'),
    'get pods': { kind: 'List', items: [{ metadata: { name: 'zk-0' }, spec }] },
  });
  const touch = (path: string) => () => znodes.put(path, { data: `again ${text}` });
  return {
    completion: { argv: ['bash'] },
    'completion:candidates': { argv: ['--shell=zsh', '--', 'cluster', 'up', ''] },
    help: { argv: ['cluster', 'up'] },
    doctor: { argv: ['--deep'] },
    'remote:add': { argv: ['far', '--connect', 'zk:2181', '--replace', '--auth-file', credentials] },
    'remote:ls': { argv: ['-o', 'wide'] },
    'remote:rm': { argv: ['far'] },
    'cluster:ls': { argv: [] },
    'cluster:ps': { argv: ['zk'] },
    'cluster:status': { argv: ['zk', '--services'] },
    'cluster:top': { argv: ['zk', '--count', '1', '--interval', '100ms'] },
    'cluster:helper-pod': { argv: ['zk-0', '--kube', 'prod/zk'], env: kubectl.env },
    'cluster:df': { argv: ['zk'] },
    'cluster:purge': { argv: ['zk', '--dry-run'] },
    'cluster:query': { argv: ['dump', 'zk'] },
    'cluster:inspect': { argv: ['zk'] },
    'cluster:env': { argv: ['zk'] },
    'cluster:logs': { argv: ['zk'] },
    'cluster:exec': { argv: ['zk', '--member', '1', '--', 'true'] },
    'cluster:shell': { argv: ['zk', '--member', '1'] },
    'cluster:wait': { argv: ['zk', '--for', 'ready'] },
    'znode:ls': { argv: ['/app', '--long', '--recursive'] },
    'znode:tree': { argv: ['/'] },
    'znode:find': { argv: ['/', '--long'] },
    'znode:du': { argv: ['/app'] },
    'znode:get': { argv: [`/app/${name}/below`] },
    'znode:stat': { argv: [`/app/${name}`] },
    'znode:acl:get': { argv: ['/app/secured'] },
    'znode:acl:set': { argv: [`/app/${name}`, 'world:anyone:cdrwa'] },
    'znode:create': { argv: [`/app/${name}-new`, text] },
    'znode:set': { argv: [`/app/${name}`, text] },
    'znode:edit': { argv: [`/app/${name}`] },
    'znode:wait': { argv: [`/app/${name}`] },
    'znode:watch': { argv: ['/app', '--recursive'], changes: [touch(`/app/${name}`)] },
    // test/commands/znode/shell-terminal.test.ts covers the prompt.
    'znode:shell': {
      argv: [],
      script: `cd ${asShellWord(`/app/${name}`)}\npwd\ncreate -e mine\ngetEphemerals\ndelete mine`,
    },
    'znode:export': { argv: ['/app', tree], file: () => readFile(tree) },
    'znode:diff': { argv: [`file:${tree}`, '/config'] },
    'znode:import': { argv: [tree, '/copy', '--dry-run'] },
    'znode:cp': { argv: ['/app', '/copied', '--dry-run'] },
    'znode:quota:set': { argv: [`/app/${name}`, '--count', '1'] },
    'znode:quota:get': { argv: [] },
    'znode:quota:rm': { argv: [`/app/${name}`] },
    'znode:mv': { argv: [`/app/${name}`, `/${name}/moved`, '--parents', '--dry-run'] },
    'znode:history': { argv: ['/app', '--recursive', '--data', '--from-dir', files] },
    'znode:restore': { argv: ['/app', '--dry-run', '--prune', '--from-dir', files] },
    'config:ls': { argv: [] },
    'config:get': { argv: ['app/plain'] },
    'config:export': { argv: [] },
    'config:diff': { argv: [yaml] },
    'config:apply': { argv: [yaml, '--yes'] },
    'config:set': { argv: ['app/plain', '--file', yaml] },
    'config:watch': { argv: [], changes: [touch(`/config/app/${name.replaceAll('.', '')}`)] },
    'config:render': { argv: [template, '--out', rendered], file: () => readFile(rendered) },
    'config:exec': { argv: ['app', '--on-change', 'ignore', '--', 'true'] },
    'config:sync': {
      argv: ['--template', template, '--target', 'worker-1:/app.conf'],
      file: () => fileIn('worker-1', '/app.conf'),
    },
    'config:status': { argv: ['-o', 'wide'] },
    'containers:ls': { argv: ['-o', 'wide'] },
    'containers:inspect': { argv: [`${text}/${text}`] },
    'containers:resolve': { argv: ['web', '--all'] },
    'containers:diff': { argv: [] },
    'containers:watch': { argv: [], changes: [touch(`/docker/web/${encodeName(text)}`)] },
    'containers:agent': { argv: ['--once'] },
    'containers:register': { argv: ['worker-1', '--service', text, '--port', '80', '--persistent'] },
    'containers:logs': { argv: [text] },
    'containers:exec': { argv: [text, '--', 'true'] },
    'containers:wait': { argv: ['web'] },
    'containers:restart': { argv: [text, '--dry-run'] },
    'containers:stop': { argv: [text, '--dry-run'] },
    'containers:start': { argv: [text, '--dry-run'] },
    'containers:drain': { argv: ['worker-1'] },
    'containers:undrain': { argv: ['worker-1', '--timeout', '100ms'] },
    'containers:deregister': { argv: ['worker-1'] },
    'containers:run': { argv: ['--service', text, '--port', '8080', '--name', 'api', '--network', 'zkd-zk', 'api:1'] },
    'containers:rollout': { argv: [text, '--image', 'api:1', '--dry-run'] },
    'containers:rm': { argv: [text, '--dry-run'] },
    'lb:up': { argv: ['web', '--network', 'zkd-zk'], file: () => fileIn('zkd-lb-web', '/zkd/haproxy.cfg') },
    'lb:ls': { argv: ['-o', 'wide'] },
    'lb:sync': { argv: [] },
    'lb:rm': { argv: ['web', '--force'] },
    'lock:ls': { argv: ['-o', 'wide'] },
    'lock:inspect': { argv: [`/locks/${name}`] },
    'lock:graph': { argv: ['--dot'] },
    'lock:wait': { argv: [`/locks/${name}`, '--timeout', '100ms'] },
    'lock:watch': { argv: ['/locks/job'], changes: [] },
    'lock:hold': { argv: [`/locks/${name}/free`], changes: [] },
    'lock:run': { argv: ['/locks/job', '--no-wait', '--', 'true'] },
    'lock:break': { argv: [`/locks/${name}`, '--force'] },
    'leader:ls': { argv: ['-o', 'wide'] },
    'leader:inspect': { argv: ['/leaders/cron'] },
    'leader:watch': { argv: ['/leaders/cron'], changes: [] },
    'leader:resign': { argv: ['/leaders/cron'] },
    'leader:run': { argv: [`/leaders/${name}`, '--once', '--', 'true'] },
    'session:ls': { argv: ['-o', 'wide'] },
    'session:inspect': { argv: ['0x1000000000000001'] },
    'config:rm': { argv: ['app', '--recursive', '--yes'] },
    'znode:rm': { argv: [`/app/${name}`, '--recursive', '--yes'] },
    'cluster:user:add': { argv: ['alice', '--out', '/dev/null'] },
    'cluster:user:ls': { argv: [] },
    'cluster:user:rm': { argv: ['alice'] },
    'cluster:rescue': { argv: ['zk', '--dry-run'] },
    'cluster:backup': { argv: [backup, '--no-verify'] },
    'cluster:backup:inspect': { argv: [SAMPLE_BACKUP] },
    'cluster:restore': { argv: [SAMPLE_BACKUP, 'copy'] },
    'cluster:unpack': { argv: [SAMPLE_BACKUP, '--data-dir', `${backup}-${name}`, '--dry-run'] },
    'cluster:trace': { argv: ['zk'] },
    'cluster:fault': { argv: ['pause', '1', '--cluster', 'zk'] },
    'cluster:heal': { argv: ['zk'] },
    'cluster:drill': { argv: ['zk', '--scenario', 'expire', '--yes'] },
    'cluster:restart': { argv: ['zk'] },
    'cluster:up': { argv: ['zk'] },
    'cluster:stop': { argv: ['zk'] },
    'cluster:start': { argv: ['zk'] },
    'cluster:rm': { argv: ['zk', '--force'] },
    'cluster:down': { argv: ['zk', '--volumes', '--force'] },
    'cluster:run': { argv: ['two', '--size', '1', '--client-port', 'auto'] },
  };
}

/** Other commands must exit with 0, or with 130 if they are interrupted. One that fails early would show no text. */
const EXIT_CODES: Readonly<Record<string, number>> = {
  'cluster:status': 10,
  'containers:rm': 9,
  // These commands report a difference, a timeout or a rejection that is part of their scenario.
  'znode:diff': 10,
  'config:diff': 10,
  'containers:diff': 10,
  'containers:agent': 9,
  'containers:undrain': 7,
  'lock:wait': 7,
  'lock:run': 7,
  'leader:resign': 12,
  'cluster:drill': 10,
  // Only the errors of these commands are checked. The ensemble is healthy and not secure, and its shells exit at once.
  'cluster:df': 9,
  'cluster:purge': 1,
  'cluster:backup': 1,
  'cluster:rescue': 12,
  'cluster:user:add': 12,
  'cluster:user:ls': 12,
  'cluster:user:rm': 12,
};

/** Matches zkd's own colour codes, which have one number each. */
const OWN_COLOUR = new RegExp(`${String.fromCharCode(27)}\\[\\d{1,2}m`, 'g');

function expectHarmless(printed: string, where: string): void {
  const lines = printed.replace(OWN_COLOUR, '').split('\n');
  expect(
    lines.filter((line) => !isOneLine(line) || line.startsWith(FORGED)),
    where,
  ).toEqual([]);
}

it('every command escapes the text that others have written', { timeout: 180_000 }, async () => {
  // The web UI needs a socket and a browser, so test/e2e/ui.test.ts covers it. Compose needs a real engine.
  const all = [...commands.keys()].filter((id) => id !== 'ui' && !id.startsWith('compose:')).sort();
  const check = async (text: string): Promise<void> => {
    const world = await createUntrustedWorld(text);
    const scenarios = await scenariosOf(text, world);
    expect(Object.keys(scenarios).sort(), 'the commands that are looked at').toEqual(all);
    for (const [id, { argv, changes, env, file, script }] of Object.entries(scenarios)) {
      const send = signalsFromNow();
      const steps = changes ? stepByStep(...changes, () => send('SIGINT')) : {};
      const { stdout, stderr, exitCode } = await world.run(id, argv, {
        tty: true,
        env: { EDITOR: 'true', XDG_CONFIG_HOME: folder, ...env },
        ...steps,
        ...(script !== undefined && { tty: false, input: script }),
      });
      expect(exitCode, `${id}: ${stderr}`).toBe(changes ? 130 : (EXIT_CODES[id] ?? 0));
      expectHarmless(`${stdout}\n${stderr}`, id);
      if (file) expectHarmless(String(await file()), `the file of ${id}`);
    }
  };
  await fc.assert(fc.property(hostile, check), { numRuns: 2 });
});
