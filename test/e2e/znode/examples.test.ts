/** Every help example about znodes works unchanged on a real ensemble. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { openSession, parseConnectString, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { removeTree } from '../../../src/znodes/index.js';
import {
  commandsWithExamples,
  examplesOf,
  useExampleRunner,
  type Running,
} from '../../support/scenarios/help-examples.js';
import { useEnsembles } from '../../support/scenario.js';

const ensembles = useEnsembles();
let connect: string;
let session: ZooKeeperSession;
const typing = useExampleRunner(() => ({ ZKD_CONNECT: connect, DOCKER_HOST: 'tcp://127.0.0.1:1' }));
beforeAll(async () => {
  ({
    cluster: { connect },
  } = await ensembles.share());
  session = await openSession({ servers: parseConnectString(connect).servers });
  ensembles.defer(() => session.close());
  await writeFile(join(typing.folder, 'logo.png'), Buffer.from([0x89, 0x50]));
  for (const path of ['', '/ids', '/ids/1', '/ids/2', '/ids/3'])
    await session.create(`/brokers${path}`, Buffer.alloc(0));
  await refresh();
  expect((await typing.type('zkd znode export /app app.jsonl')).exitCode).toBe(0);
  expect((await typing.type('zkd znode export /app --dir conf')).exitCode).toBe(0);
});

/** Recreates the tree that the examples start from. */
async function refresh(): Promise<void> {
  for (const path of ['/app', '/copy', '/zookeeper/quota/app'])
    if (await session.exists(path)) await removeTree(session, path);
  await session.create('/app', Buffer.alloc(0));
  await session.create('/app/config', Buffer.from('{"color":"blue"}'));
  await session.create('/app/logo', Buffer.from('logo'));
}

const WATCH = 'znode:watch';

// The examples of history and restore are in undo.test.ts.
it.each(commandsWithExamples(/^znode:(?!history|restore)/).filter((id) => id !== WATCH))(
  'the examples of %s work',
  async (id) => {
    for (const example of examplesOf(id)) {
      await refresh();
      if (/^znode:quota:(get|rm)/.test(id)) await typing.type('zkd znode quota set /app --count 100');
      const here = example.replace(/127\.0\.0\.1:\d+/g, connect).replace('VISUAL=nano', 'VISUAL=true');
      const { exitCode, output } = await typing.type(here);
      expect(exitCode, `${here}\n${output}`).toBe(0);
    }
  },
);

it(`the examples of ${WATCH} work`, async () => {
  await refresh();
  const examples = examplesOf(WATCH);
  const [tree, first, command] = examples.map((example) => typing.start(example)) as [Running, Running, Running];
  expect(examples).toHaveLength(3);
  await Promise.all([tree, first, command].map((running) => running.waitFor(/Watching/)));
  await session.set('/app/config', Buffer.from('changed'));
  await Promise.all([tree, first].map((running) => running.waitFor(/\/app\/config/)));
  const copied = () => readFile(join(typing.folder, 'app.conf'), 'utf8').catch(() => '');
  await expect.poll(copied, { timeout: 60_000 }).toBe('changed');
  // `head` has exited after one line, which zkd notices when it writes the next one.
  await session.set('/app/config', Buffer.from('again'));
  expect((await first.end).exitCode).toBe(0);
  for (const running of [tree, command]) {
    running.kill('SIGINT');
    expect((await running.end).exitCode).toBe(130);
  }
});
