import { boolean } from '@oclif/core/flags';
import { planTreeRestore } from '../../backup/index.js';
import { WriteTreeCommand, type WriteTreeCommandResult } from '../../cli/base/write-tree-command.js';
import { dryRunFlag, yesFlag } from '../../cli/flags/confirm.js';
import { filesFlags, ensembleOrigin, dataOriginOf } from '../../cli/flags/data-origin.js';
import { logPointFlag } from '../../cli/flags/log-point.js';
import { counterFlags, counterOptions, type CounterFlagValues } from '../../cli/flags/write-tree.js';
import { pathArgument } from '../../cli/flags/znode.js';
import { describeParent, listPaths, renderDifference } from '../../cli/render/znode.js';
import { formatNodeCount, trackNodes } from '../../cli/terminal/node-progress.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { withCleanUp } from '../../runtime/async/clean-up.js';
import { inBatches } from '../../runtime/async/in-batches.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { Difference, RevertPlan } from '../../znodes/index.js';

interface RestoreResult extends WriteTreeCommandResult {
  /** The zxid of the last transaction in the restored state. */
  readonly zxid: string;
  readonly different: AsyncIterable<Difference>;
}

const LINES_PER_WRITE = 500;

export default class ZnodeRestore extends WriteTreeCommand {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'zookeeper-unavailable',
    'partial',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Put a tree back as it was before a moment.';
  static override description = `Reads the tree from the ensemble's snapshots and logs, shows how it differs from today's, asks, and writes it with data and ACLs. The ensemble works on. "+" comes back, "~" gets its old value, and "-" is newer and goes, but only with --prune. Missing parents are created without data, with the ACLs that they had.

Parents that come back get their sequence counters, up to --counter-limit. Existing parents get theirs only with --keep-counters. zkd warns of counters that stay too low.

Only the znodes that were shown are changed. Those that somebody else changes while the question is open are left alone and listed at the end (exit code 9). --prune never removes ephemeral znodes or their parents.

"znode history" shows the moments. A moment is a zxid, an ISO 8601 time, or a duration before now, such as 10m. With --backup or the files of another server, --before can be left out, and the target can be any ZooKeeper.

In an ensemble of zkd, the tree is written as the super user. Ephemeral znodes, versions and times do not come back. It is not atomic: after an interruption, run it again with the same zxid or time.`;
  static override examples = [
    {
      description: 'What would be undone of the last ten minutes',
      command: '<%= config.bin %> znode restore /app --before 10m --dry-run',
    },
    {
      description: 'Take one tree from a backup, and remove what is newer',
      command: '<%= config.bin %> znode restore /app --backup zk.tar.gz --prune --yes',
    },
  ];
  static override args = pathArgument;
  static override flags = {
    before: logPointFlag({ summary: 'Restore the state just before this change or time.' }),
    prune: boolean({ summary: 'Also remove znodes that did not exist then.' }),
    ...dryRunFlag,
    ...yesFlag,
    'accept-data-loss': boolean({ summary: 'Take damaged files as far as they are whole.' }),
    ...counterFlags,
    ...filesFlags,
  };

  async run(): Promise<RestoreResult> {
    const { args, flags } = await this.parse(ZnodeRestore);
    const { path } = args;
    const { before, prune } = flags;
    const files = dataOriginOf(flags);
    if (!files && !before)
      throw new ZkdError('usage', 'No point in time was specified: use --before ZXID or --before TIME', {
        suggestions: [cmd`zkd znode history ${path} --recursive`],
      });
    const cluster = await this.findOwnCluster(flags);
    const origin = files ?? ensembleOrigin(cluster);
    const signal = this.interruption();
    const observer = await this.observer();
    const progress = await this.progress();
    const isSuperUser = cluster !== undefined && cluster === (await this.findClusterForSuperUser(flags));
    const session = await this.session({ ...flags, 'super-user': isSuperUser });
    const request = { path, origin, before, prune, acceptDataLoss: flags['accept-data-loss'] };
    return withCleanUp(async (defer) => {
      const plan = await planTreeRestore(request, {
        session,
        signal,
        observer,
        defer,
        probe: this.context.queryServer,
        openEngine: () => this.engine(flags),
        trackComparison: () => trackNodes(progress, `Compare ${path}`),
      });
      const outcome = await this.#executePlan(path, plan, flags);
      const result = { ...outcome, zxid: plan.zxid, different: plan.different };
      await this.writeLongResult(result);
      return result;
    });
  }

  #executePlan(
    path: string,
    plan: RevertPlan,
    { prune, yes, ...flags }: CounterFlagValues & { readonly prune: boolean; readonly yes: boolean },
  ): Promise<WriteTreeCommandResult> {
    const { differentCount, changeCount, parents, write } = plan;
    const counters = counterOptions(flags);
    const lowCounterCount = flags['keep-counters'] ? plan.lowCounterCount : 0;
    if (lowCounterCount > 0)
      this.printInfo(`Unchanged except for a lower sequence counter: ${formatNodeCount(lowCounterCount)}`);
    // A dry run lists the counters after the plan instead.
    if (plan.hasCounterGaps && !this.isDryRun)
      this.printInfo('To restore sequence counters, zkd creates and deletes temporary children, up to --counter-limit');
    const count = changeCount + parents.length + lowCounterCount;
    const newerCount = prune ? 0 : differentCount - changeCount;
    if (newerCount > 0)
      this.printInfo(
        `Created after the restore point, and kept unless you use --prune: ${formatNodeCount(newerCount)}`,
      );
    const preview = async (): Promise<WriteTreeCommandResult> => {
      const result = await write({ ...counters, dryRun: true, signal: this.interruption() });
      this.reportCounters(result.counters);
      this.summarize(`${path}: ${count === 0 ? 'nothing to do' : `${formatNodeCount(count)} would be changed`}`);
      this.reportKept(result);
      return { ...result, dryRun: this.isDryRun };
    };
    const onDrift = (paths: readonly string[], total: number): void =>
      this.printWarning(
        `These znodes have changed since the plan was shown, and are skipped: ${listPaths(paths, total)}`,
      );
    // With --yes, the planned paths are restored even if they have changed since the plan was made. Otherwise a
    // frequently changing znode could never be restored.
    const concurrency = yes ? { ignoresRevisions: true } : { onDrift };
    const apply = (): Promise<WriteTreeCommandResult> =>
      this.applyWrite(`Restore ${path}`, (options) => write({ ...options, ...counters, ...concurrency }));
    return this.execute({
      showSteps: () => this.#printPlan(plan),
      questions: count === 0 ? [] : [{ text: `Change ${formatNodeCount(count)} in "${path}"?` }],
      preview,
      apply: count === 0 ? preview : apply,
    });
  }

  /** Prints one line for each change of the plan. */
  async #printPlan({ changes, parents }: RevertPlan): Promise<void> {
    if (this.jsonEnabled()) return;
    const style = this.style.stdout;
    const inverseKinds = { missing: 'extra', extra: 'missing', changed: 'changed' } as const;
    this.closeProgress();
    this.print(parents.map((parent) => style.good(`+ ${describeParent(parent)}`)));
    for await (const batch of inBatches(changes, LINES_PER_WRITE)) {
      const lines = batch.map((change) => renderDifference({ ...change, kind: inverseKinds[change.kind] }, style));
      if (!(await this.writeLines(...lines))) return;
    }
  }
}
