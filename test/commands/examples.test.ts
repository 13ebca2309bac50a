/**
 * Runs every example of the help as written, on a fake engine that has everything it refers to. The examples of
 * `znode`, `config`, `containers`, `lb`, `lock`, `leader`, `remote`, `session` and faults are tested elsewhere.
 */
import { copyFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { createBackupWorld, SAMPLE_BACKUP } from '../support/worlds/backup-world.js';
import { loadCommands } from '../support/commands.js';
import { createWorld } from '../support/worlds/ensemble-world.js';
import { loseData } from '../support/scenarios/lost-members.js';
import { SAMPLES_FOLDER } from '../support/logs/samples.js';
import { runCommand } from '../support/run-command.js';

useFakeHostPorts();

const before = process.cwd();
let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-examples-'));
  await writeFile(join(folder, 'zkd.yaml'), 'size: 3\n');
  // `--replace` saves the present data in the current folder.
  process.chdir(folder);
  await copyFile(join(SAMPLES_FOLDER, 'healthy.rolling-restart-1.txt'), join(folder, 'zk-0.log'));
  await copyFile(SAMPLE_BACKUP, join(folder, 'zk.tar.gz'));
});
afterAll(() => {
  process.chdir(before);
  return rm(folder, { recursive: true });
});

const examples = [...(await loadCommands())]
  .filter(([id]) => !/^(znode|config|containers|lb|lock|leader|remote|session):|^cluster:(fault|drill)|^ui/.test(id))
  .flatMap(([id, { examples: list = [] }]) =>
    list.map((example) => [id, (example as { command: string }).command] as const),
  )
  // Compose needs a real engine, so test/e2e/compose runs these commands.
  .filter(([id]) => !id.startsWith('compose:'))
  // test/e2e/kubernetes runs these commands on a real cluster.
  .filter(([, text]) => !text.includes('--kube'));

it.each(examples)('%s: %s', async (id, text) => {
  const commandLine =
    /<%= config\.bin %> ([^|)">]*)/.exec(text)?.[1]?.trim().split(/\s+/).slice(id.split(':').length) ?? [];
  const argv = commandLine.map((word) =>
    ['zkd.yaml', 'zk-logs', 'zk.tar.gz', 'backups'].includes(word)
      ? join(folder, word)
      : word.replace(/^make$/, 'true'),
  );
  const isOfBackup = /^cluster:(backup|restore|unpack)/.test(id);
  const world = isOfBackup ? await createBackupWorld() : createWorld();
  const name = argv.find((word, index) => !word.startsWith('-') && !argv[index - 1]?.startsWith('-')) ?? 'zk';
  const isThere = isOfBackup || ['cluster:up', 'cluster:run', 'cluster:ls'].includes(id) || argv.includes('gone');
  if (id.startsWith('cluster:user:')) {
    await world.up({ name: 'safe', explicitSettings: { secure: true }, timeoutMs: 20_000 });
    await runCommand('cluster:user:add', ['alice', '--out', 'users'], world);
  } else if (!isThere) await world.up({ name });
  if (id === 'cluster:rescue') {
    await loseData(world, [1, 2]);
  }
  if (id === 'cluster:rm' && !argv.includes('--force')) {
    for (const { id: container } of await world.engine.listContainers({}))
      await world.engine.stopContainer(container, { timeoutMs: 1 });
  }
  const { exitCode, stderr } = await runCommand(
    id,
    argv,
    world,
    text.endsWith('| head -1') ? { readerLeavesAfter: 1 } : {},
  );
  expect(stderr).not.toMatch(/^Error/m);
  expect(exitCode).toBe(0);
});
