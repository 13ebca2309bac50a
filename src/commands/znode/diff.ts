import { stat } from 'node:fs/promises';
import { string as stringArg } from '@oclif/core/args';
import { setExitCode } from '../../cli/exit-code.js';
import { otherSideFlags } from '../../cli/flags/target/session.js';
import { superUserFlag } from '../../cli/flags/target/super-user.js';
import { ephemeralsFlag, parseNodePath } from '../../cli/flags/znode/znode.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { renderDifference } from '../../cli/render/znode/znode.js';
import { hasReason, ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { isFolder } from '../../runtime/folders.js';
import { openInput } from '../../runtime/streams/open-input.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { diffTrees, readExport, readTree, type Difference, type TreeRecord } from '../../znodes/index.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { ignoreError } from '../../runtime/ignore-error.js';

interface DiffResult {
  readonly different: readonly Difference[];
}

type Side = { readonly path: string } | { readonly file: string };

/**
 * Parses an argument as a znode path if it starts with a slash, and otherwise as a file. The prefix `file:` marks a
 * file whose path starts with a slash.
 */
function parseSide(argument: string): Side {
  if (argument.startsWith('file:')) return { file: argument.slice('file:'.length) };
  return argument.startsWith('/') ? { path: parseNodePath(argument) } : { file: argument };
}

export default class ZnodeDiff extends SessionCommand<DiffResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'zookeeper-unavailable',
    'partial',
    'negative',
    'denied',
  ];
  static override summary = 'Compare two trees, or a tree and an export.';
  static override description = `Compares data, ACLs and kinds, and exits with 10 if they differ. In the output, "-" marks a znode that is only in A, "+" one that is only in B, and "~" one that differs.
An argument that starts with a slash is a znode. For a file with an absolute path, write file:/PATH.`;
  static override examples = [
    { description: 'Show what has changed since an export', command: '<%= config.bin %> znode diff app.jsonl /app' },
    {
      description: 'Compare a tree with the same tree in another ZooKeeper',
      command: '<%= config.bin %> znode diff /app /app --to-connect 127.0.0.1:2281',
    },
  ];
  static override args = {
    a: stringArg({ description: 'Path of a tree, an export file, or - for stdin.', required: true, ignoreStdin: true }),
    b: stringArg({ description: 'Tree or export file to compare it with.', required: true, ignoreStdin: true }),
  };
  static override flags = { ...ephemeralsFlag('Include ephemeral znodes.'), ...otherSideFlags, ...superUserFlag };

  async run(): Promise<DiffResult> {
    const { args, flags } = await this.parse(ZnodeDiff);
    const a = parseSide(args.a);
    const b = parseSide(args.b);
    await rejectFolder(a, b);
    await rejectFolder(b, a);
    const { ephemerals } = flags;
    const different: Difference[] = [];
    await this.sessions
      .run(async (session, signal) => {
        const otherSession = (await this.sessions.connectSecondSide())?.session ?? session;
        const read = (side: Side, sideSession: ZooKeeperSession) =>
          this.#read(side, sideSession, { ephemerals, signal });
        const first = await read(a, session);
        const second = await read(b, otherSession);
        for await (const difference of diffTrees(first, second)) {
          setExitCode('negative');
          // With --json, collect the differences for one document. Otherwise print each line at once.
          if (this.output.isJson) {
            different.push(difference);
            continue;
          }
          const isOutputOpen = await this.output.writeLines(renderDifference(difference, this.output.style.stdout));
          if (!isOutputOpen) return;
        }
      })
      .catch(async (error: unknown) => {
        throw await suggestFilePrefix(error, [args.a, args.b], ephemerals);
      });
    return { different };
  }

  async #read(
    side: Side,
    session: ZooKeeperSession,
    options: { ephemerals: boolean; signal: AbortSignal },
  ): Promise<AsyncGenerator<TreeRecord, void, undefined>> {
    if ('path' in side) return readTree(session, side.path, options);
    const { records } = await readExport(await openInput(side.file, this.context.stdin), options.signal);
    return options.ephemerals ? records : withoutEphemerals(records);
  }
}

/** Rejects a folder. If the other side is a tree, suggests the command that can compare the two. */
async function rejectFolder(side: Side, other: Side): Promise<void> {
  if ('path' in side || side.file === '-' || !(await isFolder(side.file))) return;
  const dryRun = 'path' in other && cmd`zkd znode import ${side.file} ${other.path} --mode mirror --dry-run`;
  throw new ZkdError('usage', `"${side.file}" is a folder, but only trees and export files can be compared`, {
    suggestions: dryRun ? [advice`To list the differences: ${dryRun}`] : [],
  });
}

/** If the znode that was not found is also the path of a local file, adds a suggestion to use the prefix `file:`. */
async function suggestFilePrefix(error: unknown, args: readonly string[], ephemerals: boolean): Promise<unknown> {
  if (!(error instanceof ZkdError) || !hasReason(error, 'no-node')) return error;
  const { path } = error.details;
  if (typeof path !== 'string' || !(await isFile(path))) return error;
  const correctedArgs = args.map((argument) => (argument === path ? `file:${argument}` : argument));
  return error.with({
    suggestions: [cmd`zkd znode diff ${correctedArgs} ${ephemerals ? ['--ephemerals'] : []}`],
  });
}

async function isFile(path: string): Promise<boolean> {
  const stats = await stat(path).catch(ignoreError('The file is only needed for a suggestion'));
  return stats !== undefined && !stats.isDirectory();
}

async function* withoutEphemerals(
  records: AsyncGenerator<TreeRecord, void, undefined>,
): AsyncGenerator<TreeRecord, void, undefined> {
  for await (const record of records) if (record.kind !== 'ephemeral') yield record;
}
