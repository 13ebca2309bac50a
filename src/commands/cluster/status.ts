import { boolean } from '@oclif/core/flags';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { setExitCode } from '../../cli/exit-code.js';
import { clusterOrServersArgument } from '../../cli/flags/target/cluster.js';
import { externalServerFlags } from '../../cli/flags/target/external-servers.js';
import { intervalFlag, probeTimeoutFlag } from '../../cli/flags/common/wait.js';
import { renderStatus } from '../../cli/render/cluster/cluster.js';
import {
  createAppendedScreen,
  createJsonScreen,
  createLiveScreen,
  type StatusDocument,
  type StatusRenderer,
  type StatusScreen,
} from '../../cli/terminal/status-screen.js';
import type { EngineFlagValues } from '../../cli/flags/target/engine.js';
import type { Target } from '../../cli/target/target.js';
import {
  checkStatus,
  watchStatus,
  withRenderedSuggestions,
  type StatusCheck,
  type StatusResult,
  type StatusUpdate,
} from '../../cluster/index.js';
import { checkExternalServers, hasTimedOut } from '../../servers/health/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import type { ServicesStatus } from '../../services/status/index.js';

type Status = StatusResult & Partial<ServicesStatus<string>>;
type Check = (after?: StatusCheck['view'], isRepeated?: boolean) => Promise<StatusCheck & { readonly status: Status }>;

const WAIT_LONGER = 'if the members are only busy, run the same command with --timeout 20s';

export default class ClusterStatus extends ClusterCommand<StatusDocument> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'negative', 'refused'];
  static override summary = 'Check the health of an ensemble and show its members.';
  static override description = `Sends a test write through each member and compares their data. The write changes no znode. Exits with 0 if all members are healthy. Otherwise it shows what is wrong and how to fix it, and exits with 10.
To check a ZooKeeper that zkd does not manage, pass --connect, --docker, --kube or the name of a remote.`;
  static override examples = [
    { description: 'Check the only ensemble on this engine', command: '<%= config.bin %> cluster status' },
    {
      description: 'Also check its services, files and balancers',
      command: '<%= config.bin %> cluster status --services',
    },
    {
      description: 'Give busy members more time to respond',
      command: '<%= config.bin %> cluster status zk --timeout 20s',
    },
    {
      description: 'Print the cause for each unhealthy member as JSON',
      command: "<%= config.bin %> cluster status zk --json | jq '.causes'",
    },
  ];
  static override args = clusterOrServersArgument;
  static override flags = {
    services: boolean({ summary: 'Also check the services, their files and balancers, and the agent.' }),
    watch: boolean({ char: 'w', summary: 'Keep checking until you press Ctrl-C.' }),
    ...intervalFlag({ default: '2s' }),
    ...probeTimeoutFlag,
    ...externalServerFlags,
  };

  async run(): Promise<StatusDocument> {
    // Set this before the flags are parsed, so that a usage error is also printed as one line.
    this.isStream = this.invocation.isExplicit('watch');
    const parsed = await this.parse(ClusterStatus);
    const { watch, interval } = parsed.flags;
    const target = await this.targets.first();
    const checkMembers = await this.#createCheck(target, parsed.flags, watch);
    const { check, render } = parsed.flags.services
      ? await this.#addServices(checkMembers, target, parsed.flags.timeout)
      : { check: checkMembers, render: renderStatus };
    if (watch) return this.#watch(check, render, interval, target.route ? 'tunnel' : 'container engine');
    const { status: result, view } = await check();
    this.output.printReport(render(this.#toDocument(result), this.output.layout));
    if (!result.healthy) {
      setExitCode('negative');
      const causes = result.causes.map(({ member, cause }) => `member ${member}: ${cause}`);
      const { suggestions, problems = [] } = this.#toDocument(result);
      this.output.explainNegativeJson(
        `Not healthy: ${this.output.fullTargetName}`,
        [...causes, ...problems.map(({ message }) => message)],
        [...suggestions, ...new Set(problems.flatMap(({ fix }) => fix ?? []))],
      );
      if (parsed.flags.timeout === undefined && !result.fault && view.members.some(hasTimedOut))
        this.output.suggestNext(WAIT_LONGER);
      for (const suggestion of result.suggestions) this.output.suggestNext(suggestion);
    }
    return this.#toDocument(result);
  }

  async #createCheck(target: Target, flags: EngineFlagValues, isWatching: boolean): Promise<Check> {
    const probe = this.context.queryServer;
    if (target.kind === 'ensemble')
      return async (after, isRepeated) =>
        checkStatus(await this.engine(), target.cluster, probe, { after, isRepeated, maySkipFiles: !isWatching });
    const connection = await this.targets.connect(target);
    return (after) => checkExternalServers(connection, { probe, after });
  }

  async #addServices(
    checkMembers: Check,
    target: Target,
    timeoutMs: number | undefined,
  ): Promise<{ readonly check: Check; readonly render: StatusRenderer }> {
    const { requireEnsemble, withServices, renderWithServices } = await import('../../cli/shared/services-status.js');
    const query = { cluster: requireEnsemble(target), timeoutMs };
    const check: Check = async (after, isRepeated) => {
      const members = await checkMembers(after, isRepeated);
      return { ...members, status: await withServices(members.status, query, this.agentHost) };
    };
    return { check, render: renderWithServices };
  }

  #toDocument(status: Status): StatusDocument {
    const rendered = withRenderedSuggestions(status, (suggestions) => this.output.suggestions.render(suggestions));
    return { connect: status.cluster.connect, ...rendered };
  }

  /**
   * Shows the status until an error occurs or the reader closes stdout. Returns the last status. `source` names what
   * may be unavailable for a while.
   */
  async #watch(check: Check, render: StatusRenderer, intervalMs: number, source: string): Promise<StatusDocument> {
    this.runsUntilInterrupted = true;
    const screen = await this.#openScreen(render);
    let lastStatus: StatusDocument | undefined;
    using stack = new DisposableStack();
    stack.defer(() => screen.close());
    const updates = watchStatus(check, { intervalMs, signal: this.interruption(), until: screen.closed });
    for await (const update of updates) {
      if (update.kind === 'status') {
        lastStatus = this.#toDocument(update.status);
        screen.show(lastStatus, update.isNew);
      } else {
        screen.printAbove(() => this.#reportOutage(update, source));
      }
    }
    return lastStatus as StatusDocument;
  }

  #openScreen(render: StatusRenderer): Promise<StatusScreen> | StatusScreen {
    const { stdout } = this.context;
    if (this.output.isJson) return createJsonScreen(stdout);
    if (this.output.terminal.animated && stdout.isTTY === true)
      return createLiveScreen(stdout, this.output.style.stdout, render);
    return createAppendedScreen(stdout, this.output.style.stdout, render);
  }

  #reportOutage(update: Exclude<StatusUpdate, { kind: 'status' }>, source: string): void {
    if (update.kind === 'back') this.output.printInfo(`The ${source} is available again`);
    else this.output.printWarning(`${update.error.message}; retrying until it responds`);
  }
}
