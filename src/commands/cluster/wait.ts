import { option } from '@oclif/core/flags';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { clusterOrServersArgument } from '../../cli/flags/target/cluster.js';
import { externalServerFlags } from '../../cli/flags/target/external-servers.js';
import { timeoutFlag } from '../../cli/flags/common/wait.js';
import { verboseFlag } from '../../cli/flags/common/verbose.js';
import { connectOfVariable } from '../../cli/target/selection.js';
import { discoveredRouteOf } from '../../cli/target/target.js';
import { WAIT_STATES, waitForEnsemble, type WaitResult } from '../../cluster/index.js';
import { waitForServers } from '../../servers/health/index.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { formatDurationMs } from '../../runtime/text/quantities.js';
import { cmd } from '../../runtime/text/suggestion.js';

export default class ClusterWait extends ClusterCommand<WaitResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'timeout', 'refused'];
  static override summary = 'Wait until an ensemble is ready, stopped or gone.';
  static override description = `An ensemble is ready when a write succeeds through every member and all have the same data. It is stopped when no member is running, and gone when its containers, network and data volumes have been removed.
This command starts and stops nothing. It exits with 7 after --timeout, or as soon as a member is in a crash loop. To wait for a ZooKeeper that zkd does not manage, pass --connect, --docker or --kube.`;
  static override examples = [
    {
      description: 'Wait for an ensemble that was started with --no-wait',
      command: '<%= config.bin %> cluster wait zk --timeout 2m',
    },
    {
      description: 'Wait until another script has removed an ensemble',
      command: '<%= config.bin %> cluster wait ci --for gone --timeout 5m',
    },
  ];
  static override args = clusterOrServersArgument;
  static override flags = {
    for: option({ options: WAIT_STATES, env: 'ZKD_FOR', default: 'ready', summary: 'State to wait for.' })(),
    ...timeoutFlag({ default: '60s' }),
    ...externalServerFlags,
    ...verboseFlag,
  };

  async run(): Promise<WaitResult> {
    const parsed = await this.parse(ClusterWait);
    const { for: state, timeout: timeoutMs } = parsed.flags;
    const startedAt = performance.now();
    const target = await this.targets.first();
    if (target.kind !== 'ensemble' && state !== 'ready') {
      const flag = `--${discoveredRouteOf(target)?.kind ?? 'connect'}`;
      const source = connectOfVariable(this.targets.selection) ? 'the servers in ZKD_CONNECT' : flag;
      throw new ZkdError(
        'usage',
        `${String(cmd`--for ${state}`)} cannot be used with ${source}, because it checks the containers of an ensemble`,
      );
    }
    let result: WaitResult;
    if (target.kind !== 'ensemble') {
      const servers = await this.targets.connect(target);
      const observer = await this.output.observer();
      const route = target.route?.kind === 'docker' ? target.route : undefined;
      const context = { route, probe: this.context.queryServer, observer, signal: this.interruption() };
      result = await waitForServers(servers, timeoutMs, context, route && startedAt);
    } else {
      const name = target.cluster;
      result = await waitForEnsemble({ name, for: state, timeoutMs }, await this.upContext());
    }
    this.output.print(
      `${this.output.style.stdout.strong(result.cluster)}: ${state} after ${formatDurationMs(result.tookMs)}`,
    );
    return result;
  }
}
