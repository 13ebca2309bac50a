/** An ensemble on fakes, for backups: its members have data as ZooKeeper writes it, and a temporary server loads it. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll } from 'vitest';
import { backUp, restore, writeBackupFile, type RestoreResult } from '../../../src/operations/backup/index.js';
import type { BackupManifest } from '../../../src/operations/data/index.js';
import type { RestoreRequest } from '../../../src/operations/backup/restore-request.js';
import type { UpContext } from '../../../src/cluster/index.js';
import type { Engine } from '../../../src/engine/index.js';
import { logOf, snapshotOf } from '../data-files.js';
import { createWorld, type World } from './ensemble-world.js';
import type { ActionContext } from '../../../src/action-context.js';

/** A backup that the first version of `cluster backup` wrote. */
export const SAMPLE_BACKUP = fileURLToPath(new URL('../../released/backup-1.tar.gz', import.meta.url));

/** The last change that the members have. */
export const ZXID = 0x1_0000_0007n;

export const MEMBER_LOG = logOf(0x1_0000_0001n, 7);

export interface BackupWorld extends World {
  readonly context: ActionContext;
  /** The temporary server's response to `srvr`. */
  answer: string;
  /** If set, the zxid that the members and the temporary server report. */
  zxid?: bigint;
  backUp(file: string, options?: { readonly verify?: boolean; readonly name?: string }): Promise<BackupManifest>;
  restore(
    request: Partial<RestoreRequest> & { readonly file?: string },
    prompts?: Pick<UpContext, 'confirm'>,
  ): Promise<RestoreResult>;
  put(container: string, path: string, content: Uint8Array | string): void;
}

export async function createBackupWorld(through?: (engine: Engine) => Engine): Promise<BackupWorld> {
  const seen: { engine?: Engine } = {};
  const created = createWorld((engine) => (seen.engine = through?.(engine) ?? engine));
  const { engine, zooKeeper, observer } = created;
  const withZxid = (answer: string): string =>
    world.zxid === undefined ? answer : answer.replace(/^Zxid: .*/m, `Zxid: 0x${world.zxid.toString(16)}`);
  const context = {
    engine: seen.engine ?? engine,
    // The members' logs never grow, so they report the first epoch even after an election.
    probe: zooKeeper.probeWith(async (...args) =>
      withZxid(
        (await zooKeeper.probe(...args)).replace(
          /^Zxid: 0x\w+(\w{8})$/m,
          (_, counter: string) => `Zxid: 0x1${counter}`,
        ),
      ),
    ),
    observer,
    signal: new AbortController().signal,
  };
  const { onExec } = engine;
  engine.onExec = (container, options) => {
    const { command } = options;
    // The members use the default fake.
    if (!container.name.includes('-backup-')) return onExec?.(container, options) ?? {};
    return {
      stdout: Buffer.from(
        command.join(' ').includes('srvr') ? withZxid(world.answer) : 'zk_digest_mismatches_count\t0\n',
      ),
    };
  };
  const world: BackupWorld = {
    ...created,
    context,
    answer: `Zookeeper version: 3.9.3-x\nZxid: 0x${ZXID.toString(16)}\nMode: standalone\nNode count: 12\n`,
    backUp: (file, { verify = true, name = 'zk' } = {}) =>
      backUp({ name, verify }, (bytes) => writeBackupFile(file, bytes), context),
    restore: ({ file = '', ...request }, prompts) =>
      restore(
        {
          from: { file },
          dryRun: false,
          yes: false,
          name: undefined,
          replace: false,
          acceptDataLoss: false,
          folder: dirname(file),
          settings: (given) => given,
          pull: 'missing',
          wait: true,
          timeoutMs: 300,
          keepOnFailure: false,
          ...request,
        },
        { ...context, ...prompts },
      ),
    put(container, path, content) {
      engine.container(container).files.put({ path, content, mode: 0o644, uid: 1000, gid: 1000 });
    },
  };
  await created.up();
  for (const id of [1, 2, 3]) {
    world.put(`zkd-zk-${id}`, '/data/version-2/snapshot.0', snapshotOf('the tree'));
    world.put(`zkd-zk-${id}`, '/datalog/version-2/log.1', MEMBER_LOG);
  }
  return world;
}

/** Creates a temporary folder for a test file, and returns a function that builds paths in it. */
export function useFolder(): (name: string) => string {
  let folder = '';
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'zkd-backup-'));
  });
  afterAll(() => rm(folder, { recursive: true }));
  return (name) => join(folder, name);
}
