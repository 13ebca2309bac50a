import { boolean } from '@oclif/core/flags';
import { planTreeRestore } from '../../operations/backup/index.js';
import { WriteTreeCommand, type WriteTreeCommandResult } from '../../cli/base/write-tree-command.js';
import { dryRunFlag, yesFlag } from '../../cli/flags/common/confirm.js';
import { filesFlags, dataOriginOf } from '../../cli/flags/cluster/data-origin.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { logPointFlag } from '../../cli/flags/cluster/log-point.js';
import { counterFlags, counterOptions, type CounterFlagValues } from '../../cli/flags/znode/write-tree.js';
import { pathArgument } from '../../cli/flags/znode/znode.js';
import { describeParent, listPaths, renderDifference } from '../../cli/render/znode.js';
import { formatNodeCount, trackNodes } from '../../cli/terminal/node-progress.js';
import { findEnsembleWithFiles, findNamedEnsemble, findServingEnsemble } from '../../cli/target/find-ensemble.js';
import { liveOrigin } from '../../cli/target/live-origin.js';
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
  static override summary = 'Restore a tree of znodes to an earlier state.';
  static override description = `Reads the earlier tree from the members' snapshots and logs, shows what would change, and asks for confirmation. The ensemble keeps serving clients. Use "znode history" to find the zxid or time for --before.

Ephemeral znodes are not restored. The restore is not atomic: if it is interrupted, run it again with the same zxid or absolute time.`;
  static override examples = [
    {
      description: 'Preview undoing the last ten minutes',
      command: '<%= config.bin %> znode restore /app --before 10m --dry-run',
    },
    {
      description: 'Restore one tree from a backup, and delete newer znodes',
      command: '<%= config.bin %> znode restore /app --backup zk.tar.gz --prune --yes',
    },
  ];
  static override args = pathArgument;
  static override flags = {
    before: logPointFlag({ summary: 'Restore the state before this zxid or time, such as 10m (ten minutes ago).' }),
    prune: boolean({ summary: 'Also delete znodes that were created later.' }),
    ...filesFlags,
    ...dryRunFlag,
    ...yesFlag,
    ...advanced({
      'accept-data-loss': boolean({ summary: 'Use the intact part of damaged files.' }),
      ...counterFlags,
    }),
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
    const target = await this.targets.first();
    // For other files, addresses alone do not make this command the super user.
    const findEnsemble = files ? findNamedEnsemble : findEnsembleWithFiles;
    const cluster = await findEnsemble(target, this.targets.context);
    const inspectorOptions = this.inspectorOptions(flags, "Cannot find the servers' containers");
    const origin = files ?? (await liveOrigin(cluster, () => this.connection(flags), inspectorOptions));
    const signal = this.interruption();
    const observer = await this.output.observer();
    const progress = await this.output.progress();
    const isSuperUser = cluster !== undefined && cluster === (await findServingEnsemble(target, this.targets.context));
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
        trackComparison: () => trackNodes(progress, `compare ${path}`),
      });
      const outcome = await this.#executePlan(path, plan, flags);
      const result = { ...outcome, zxid: plan.zxid, different: plan.different };
      await this.output.writeLongResult(result);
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
      this.output.printInfo(`Unchanged except for a lower sequence counter: ${formatNodeCount(lowCounterCount)}`);
    // A dry run lists the counters after the plan instead.
    if (plan.hasCounterGaps && !this.isDryRun)
      this.output.printInfo(
        'To restore sequence counters, zkd creates and deletes temporary children, up to --counter-limit',
      );
    const count = changeCount + parents.length + lowCounterCount;
    const newerCount = prune ? 0 : differentCount - changeCount;
    if (newerCount > 0)
      this.output.printInfo(
        `Created after the restore point, and kept unless you use --prune: ${formatNodeCount(newerCount)}`,
      );
    const preview = async (): Promise<WriteTreeCommandResult> => {
      const result = await write({ ...counters, dryRun: true, signal: this.interruption() });
      this.reportCounters(result.counters);
      this.output.summarize(`${path}: ${count === 0 ? 'nothing to do' : `${formatNodeCount(count)} would be changed`}`);
      this.reportKept(result);
      return { ...result, dryRun: this.isDryRun };
    };
    const onDrift = (paths: readonly string[], total: number): void =>
      this.output.printWarning(
        `These znodes have changed since the plan was shown, and are skipped: ${listPaths(paths, total)}`,
      );
    // With --yes, the planned paths are restored even if they have changed since the plan was made. Otherwise a
    // frequently changing znode could never be restored.
    const concurrency = yes ? { ignoresRevisions: true } : { onDrift };
    const apply = (): Promise<WriteTreeCommandResult> =>
      this.applyWrite(`restore ${path}`, (options) => write({ ...options, ...counters, ...concurrency }));
    return this.execute({
      showSteps: () => this.#printPlan(plan),
      questions: count === 0 ? [] : [{ text: `Change ${formatNodeCount(count)} in "${path}"?` }],
      preview,
      apply: count === 0 ? preview : apply,
    });
  }

  /** Prints one line for each change of the plan. */
  async #printPlan({ changes, parents }: RevertPlan): Promise<void> {
    if (this.output.isJson) return;
    const style = this.output.style.stdout;
    const inverseKinds = { missing: 'extra', extra: 'missing', changed: 'changed' } as const;
    this.output.closeProgress();
    this.output.print(parents.map((parent) => style.good(`+ ${describeParent(parent)}`)));
    for await (const batch of inBatches(changes, LINES_PER_WRITE)) {
      const lines = batch.map((change) => renderDifference({ ...change, kind: inverseKinds[change.kind] }, style));
      if (!(await this.output.writeLines(...lines))) return;
    }
  }
}
