import { boolean } from '@oclif/core/flags';
import { dryRunFlag, runningApplicationFlag, yesFlag } from '../../cli/flags/common/confirm.js';
import { superUserFlag } from '../../cli/flags/target/super-user.js';
import { pathArgument, rejectTrailingSlash, versionFlag } from '../../cli/flags/znode/znode.js';
import { explainWildcard, findWildcard, hasWildcard } from '../../cli/hints/wildcard.js';
import { reviewPlan } from '../../cli/shared/review-risks.js';
import { describeRemovalCount } from '../../cli/render/znode/znode.js';
import { formatNodeCount, showNodeProgress } from '../../cli/terminal/node-progress.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { hasReason, ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import {
  checkExists,
  checkNodeRemoval,
  planNodeRemoval,
  planTreeRemoval,
  checkRemovable,
  removeTree,
} from '../../znodes/index.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { missingOkFlag } from '../../cli/flags/common/missing-ok.js';

interface RmResult {
  readonly path: string;
  /** Number of removed nodes. */
  readonly removed: number;
  /** How many of the counted nodes are ephemeral. Present only with `--recursive`. */
  readonly ephemerals?: number;
  readonly dryRun: boolean;
}

type RemovalCounts = Pick<RmResult, 'removed' | 'ephemerals'>;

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
  static override summary = 'Remove a znode or a tree.';
  static override description = `A znode with children requires --recursive, which counts the znodes and asks for confirmation. Removing a tree is not atomic: if the command is interrupted, run it again.
Paths have no wildcards. To remove by name or age, use "znode find --delete".`;
  static override examples = [
    { description: 'Remove one znode', command: '<%= config.bin %> znode rm /app/logo' },
    {
      description: 'Count the znodes that would be removed',
      command: '<%= config.bin %> znode rm /app --recursive --dry-run',
    },
    { description: 'Remove a tree without a prompt', command: '<%= config.bin %> znode rm /app --recursive --yes' },
  ];
  static override args = pathArgument;
  static override flags = {
    recursive: boolean({
      char: 'r',
      aliases: ['R'],
      summary: 'Also remove all descendants.',
    }),
    ...versionFlag('the data'),
    ...missingOkFlag('the znode'),
    ...dryRunFlag,
    ...yesFlag,
    ...runningApplicationFlag,
    ...superUserFlag,
  };

  async run(): Promise<RmResult> {
    const { args, flags } = await this.parse(ZnodeRm);
    const { path } = args;
    const { version, recursive, 'dry-run': isDryRun } = flags;
    if (recursive && version !== undefined)
      throw new ZkdError('usage', '--version cannot be used with --recursive: a version applies to a single znode');
    if (recursive && this.skipsPrompt) rejectTrailingSlash(...this.invocation.rawArguments);
    // The plan checks this too, but the exit code must not depend on a connection or a terminal.
    checkRemovable(path, this.targets.selection);
    const result = await this.sessions
      .run((session, signal, connection) =>
        this.allowMissingIn({ session, connection }, { reason: 'no-node', path }, () =>
          recursive ? this.#removeTree(session, path, flags, signal) : this.#removeNode(session, path, version),
        ),
      )
      .catch((error: unknown) => {
        if (!recursive && error instanceof ZkdError && hasReason(error, 'not-empty'))
          throw error.with({ suggestions: [cmd`zkd znode ls ${path}`, cmd`zkd znode rm ${path} --recursive`] });
        const findFlags = ['--delete', ...(recursive ? ['--recursive'] : []), ...(isDryRun ? ['--dry-run'] : [])];
        throw explainWildcard(error, path, (wildcard) => findWildcard(wildcard, ...findFlags));
      });
    if (result) return { path, ...result, dryRun: isDryRun };
    if (hasWildcard(path)) this.output.printWarning('Paths have no wildcards: use "zkd znode find --delete"');
    return { path, removed: 0, ...(recursive && { ephemerals: 0 }), dryRun: isDryRun };
  }

  async #removeNode(session: ZooKeeperSession, path: string, version: number | undefined): Promise<RemovalCounts> {
    return this.execute<RemovalCounts>({
      ...(await reviewPlan(planNodeRemoval(session, path), this.input)),
      preview: async () => {
        await checkNodeRemoval(session, path, version);
        this.output.summarize(`${path}: would be removed`);
        return { removed: 1 };
      },
      apply: async () => {
        await session.delete(path, { version });
        this.output.summarize(`${path}: removed`);
        return { removed: 1 };
      },
    });
  }

  async #removeTree(
    session: ZooKeeperSession,
    path: string,
    { yes, 'missing-ok': allowsMissing }: { readonly yes: boolean; readonly 'missing-ok': boolean },
    signal: AbortSignal,
  ): Promise<RemovalCounts> {
    if (!this.isDryRun && !yes && !this.output.terminal.interactive) {
      // With --missing-ok, a script without --yes would otherwise work until the tree exists.
      if (!allowsMissing) await checkExists(session, path);
      throw new ZkdError('usage', `Removing "${path}" and everything below it requires confirmation`, {
        suggestions: [cmd`zkd znode rm ${path} --recursive --yes ${allowsMissing ? ['--missing-ok'] : []}`],
      });
    }
    // With --yes, the whole tree is removed, even znodes that change after this count. So no revisions are recorded.
    const plan = await planTreeRemoval(session, path, { signal, withRevisions: !yes && !this.isDryRun });
    const { nodes, ephemerals, revisions } = plan;
    // Without a prompt, nothing else says how many znodes running clients lose.
    if (yes && !this.isDryRun && ephemerals > 0) this.output.printInfo(`"${path}": ${describeRemovalCount(plan)}`);
    return this.execute({
      ...(await reviewPlan(plan, this.input)),
      questions: [{ text: `Remove "${path}" and everything below it (${describeRemovalCount(plan)})?` }],
      preview: () => {
        this.output.summarize(`${path}: would be removed, ${describeRemovalCount(plan)}`);
        return { removed: nodes, ephemerals };
      },
      apply: async () => {
        const { onProgress, done } = showNodeProgress(await this.output.progress(), `remove ${path}`, nodes);
        const { removed } = await removeTree(session, path, { signal, onProgress, planned: revisions });
        done();
        this.output.summarize(`${path}: removed, ${formatNodeCount(removed)}`);
        return { removed, ephemerals };
      },
    });
  }
}
