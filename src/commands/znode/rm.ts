import { boolean } from '@oclif/core/flags';
import { dryRunFlag, yesFlag } from '../../cli/flags/confirm.js';
import { pathArgument, versionFlag } from '../../cli/flags/znode.js';
import { counted, trackNodes } from '../../cli/terminal/node-progress.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { countTree, refuseToRemove, removeTree } from '../../znodes/index.js';
import { asShellWord } from '../../runtime/text/encode-text.js';

interface RmResult {
  readonly path: string;
  /** Number of removed nodes. */
  readonly removed: number;
}

export default class ZnodeRm extends SessionCommand<RmResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'zookeeper-unavailable',
    'partial',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Remove a znode, or a whole tree.';
  static override description = `A node with children is removed only with --recursive; otherwise the exit code is 4. With --recursive, the command counts the nodes and asks before it removes them, unless you give --yes.
A tree is removed node by node, the deepest first, so other clients can see a part of it in the meantime. After an interruption, run the same command again. Nodes that you may not remove are listed at the end (exit code 9).
"/" and "/zookeeper" are never removed (exit code 12).`;
  static override examples = [
    { description: 'One node', command: '<%= config.bin %> znode rm /app/logo' },
    { description: 'A tree, in a script', command: '<%= config.bin %> znode rm /app --recursive --yes' },
    {
      description: 'Only if nobody has written since you read it',
      command: '<%= config.bin %> znode rm /app/config --version 0',
    },
  ];
  static override args = pathArgument;
  static override flags = {
    recursive: boolean({
      char: 'r',
      aliases: ['R'],
      env: 'ZKD_RECURSIVE',
      summary: 'Remove everything below it, too.',
    }),
    ...versionFlag('the data'),
    ...dryRunFlag,
    ...yesFlag,
  };

  async run(): Promise<RmResult> {
    const { args, flags } = await this.parse(ZnodeRm);
    const { path } = args;
    const { version, recursive, 'dry-run': isDryRun } = flags;
    if (recursive && version !== undefined)
      throw new ZkdError('usage', 'Give --recursive or --version, not both: a version belongs to a single node');
    refuseToRemove(path, flags.connect?.chroot ?? null);
    if (recursive && !isDryRun && !flags.yes && !this.terminal.interactive) {
      throw new ZkdError('usage', `Removing "${path}" with everything below it needs your consent: give --yes`, {
        suggestions: [`zkd znode rm ${asShellWord(path)} --recursive --yes`],
      });
    }
    const removed = await this.inSession(flags, async (session, signal) => {
      if (isDryRun)
        return recursive ? (await countTree(session, path, { signal })).nodes : foresee(session, path, version);
      if (recursive) return this.#removeTree(session, path, flags.yes, signal);
      await session.delete(path, version === undefined ? {} : { version });
      return 1;
    });
    this.print(`${path}: ${isDryRun ? 'would be ' : ''}removed${recursive ? `, ${counted(removed)}` : ''}`);
    return { path, removed };
  }

  async #removeTree(session: ZooKeeperSession, path: string, isAgreed: boolean, signal: AbortSignal): Promise<number> {
    const { nodes, ephemerals } = await countTree(session, path, { signal });
    const what = `${counted(nodes)}${ephemerals > 0 ? `, ${ephemerals} of them ephemeral` : ''}`;
    this.talk(`"${path}": ${what}`);
    await this.consent(isAgreed, `Remove "${path}" with everything below it (${what})?`);
    const { onProgress, done } = trackNodes(await this.progress(), `Remove ${path}`, nodes);
    const { removed } = await removeTree(session, path, { signal, onProgress });
    done();
    return removed;
  }
}

async function foresee(session: ZooKeeperSession, path: string, version: number | undefined): Promise<number> {
  const { stat } = await session.get(path);
  if (version !== undefined && version !== stat.version)
    throw new ZkdError('conflict', `"${path}" has version ${stat.version}`, {
      details: { reason: 'bad-version', path },
    });
  if (stat.numChildren > 0)
    throw new ZkdError('conflict', `"${path}" has children`, {
      suggestions: ['--recursive'],
      details: { reason: 'not-empty', path },
    });
  return 1;
}
