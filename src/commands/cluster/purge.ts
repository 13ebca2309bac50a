import { custom } from '@oclif/core/flags';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { setExitCode } from '../../cli/exit-code.js';
import { dryRunFlag, yesFlag } from '../../cli/flags/common/confirm.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { verboseFlag } from '../../cli/flags/common/verbose.js';
import { probeTimeoutFlag } from '../../cli/flags/common/wait.js';
import { explicitClusterOrServersArgument } from '../../cli/flags/target/cluster.js';
import type { EngineFlagValues } from '../../cli/flags/target/engine.js';
import { externalServerFlags } from '../../cli/flags/target/external-servers.js';
import { renderPurge, renderServerPurge } from '../../cli/render/cluster/disk.js';
import { hasAccessFlags, isExternal } from '../../cli/target/selection.js';
import { isBeyondEngine } from '../../cli/target/target.js';
import { ZkdError } from '../../errors.js';
import {
  MIN_KEPT_SNAPSHOTS,
  planPurge,
  planServerPurge,
  type PurgeResult,
  type ServerPurgeResult,
} from '../../operations/disk/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { parseWholeNumber } from '../../runtime/text/quantities.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';

const FREE_OTHER_SPACE = 'if a disk is full, enlarge it, or remove files outside version-2. Do not prune volumes';

export default class ClusterPurge extends ClusterCommand<PurgeResult | ServerPurgeResult<string>> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'conflict', 'partial', 'refused'];
  static override changes = true;
  static override summary = 'Remove old snapshots and transaction logs.';
  static override description = `Each member keeps its newest intact snapshots and the logs that they need, so no znode is lost. Only the history for "znode history" and "znode restore" gets shorter. The command shows by how much, and asks for confirmation.
Works on running and stopped members. A member whose old files may be needed for a repair is skipped. For a ZooKeeper that zkd does not manage, use --dry-run with --connect, --docker, --kube or a remote. zkd then prints the commands that remove the files.`;
  static override examples = [
    { description: 'Show what would be removed', command: '<%= config.bin %> cluster purge zk --dry-run' },
    { description: 'Free as much space as possible', command: '<%= config.bin %> cluster purge zk --keep 2 --yes' },
    {
      description: 'Print the commands that remove the old files of pods',
      command: '<%= config.bin %> cluster purge --kube prod --dry-run',
    },
  ];
  static override args = explicitClusterOrServersArgument;
  static override flags = {
    keep: custom<number>({
      helpValue: 'N',
      summary: 'Number of snapshots that each member keeps, at least 2. Default: its autopurge.snapRetainCount.',
      parse: async (input) => parseWholeNumber(input, '--keep', MIN_KEPT_SNAPSHOTS, 1_000_000),
    })(),
    ...dryRunFlag,
    ...yesFlag,
    ...advanced({ ...verboseFlag, ...probeTimeoutFlag }),
    ...externalServerFlags,
  };

  async run(): Promise<PurgeResult | ServerPurgeResult<string>> {
    const parsed = await this.parse(ClusterPurge);
    const keep = parsed.flags.keep === undefined ? [] : ['--keep', String(parsed.flags.keep)];
    await this.requireFlagForOtherServers(['--dry-run', ...keep]);
    const { selection } = this.targets;
    if (isExternal(selection) || hasAccessFlags(selection)) return this.#listRemovableFiles(parsed.flags);
    const name = await this.clusterName(parsed, { requiresExplicitName: true });
    const context = await this.actionContext();
    const result = await this.execute(await planPurge({ name, keep: parsed.flags.keep }, context));
    this.output.print(renderPurge(result));
    for (const { id, error } of result.members.filter((member) => member.error !== null)) {
      setExitCode('partial');
      this.output.printError(`Cannot purge member ${id}: ${error}`);
    }
    const canKeepFewer = result.members.some(({ keptSnapshots }) => keptSnapshots.length > MIN_KEPT_SNAPSHOTS);
    if (!result.changed && canKeepFewer) {
      const command = cmd`zkd cluster purge ${name} --keep ${MIN_KEPT_SNAPSHOTS}`;
      this.output.suggestNext(advice`to keep fewer than ${result.keep} snapshots: ${command}`);
    }
    return result;
  }

  async #listRemovableFiles(flags: EngineFlagValues & { readonly keep?: number }): Promise<ServerPurgeResult<string>> {
    const target = await this.targets.first();
    if (!this.isDryRun) {
      const keep = flags.keep === undefined ? [] : ['--keep', flags.keep];
      throw new ZkdError(
        'usage',
        `Cannot purge ${target.name}: zkd removes files only from its own ensembles, selected by name`,
        {
          suggestions: [advice`To get the commands that remove them: ${cmd`zkd cluster purge --dry-run ${keep}`}`],
        },
      );
    }
    const connection = await this.targets.connect(target);
    const { steps, warnings, result } = await planServerPurge({
      name: target.name,
      connection,
      keep: flags.keep,
      signal: this.interruption(),
      inspectorOptions: {
        adminUrls: [],
        warn: (text) => this.output.printWarning(text),
        // Behind a tunnel, the addresses of servers say nothing about the containers of this engine.
        queryEngine: async (query) =>
          isBeyondEngine(target)
            ? undefined
            : this.engine().then(query).catch(ignoreError('The servers may be on hosts')),
      },
    });
    const servers = result.servers.map((server) => ({
      ...server,
      commands: this.output.suggestions.render(server.commands),
    }));
    for (const warning of warnings) this.output.printWarning(warning);
    this.output.print([...steps, ...renderServerPurge({ ...result, servers })]);
    for (const { address, error } of servers.filter((server) => server.error !== null)) {
      setExitCode('partial');
      this.output.printError(`Cannot list the removable files of ${address}: ${error}`);
    }
    const canKeepFewer = servers.some(({ keptSnapshots }) => keptSnapshots.length > MIN_KEPT_SNAPSHOTS);
    if (!result.changed && canKeepFewer) {
      const command = cmd`zkd cluster purge --dry-run --keep ${MIN_KEPT_SNAPSHOTS}`;
      this.output.suggestNext(advice`to keep fewer than ${result.keep} snapshots: ${command}`);
    }
    if (!result.changed && servers.some(({ error }) => error === null)) this.output.suggestNext(FREE_OTHER_SPACE);
    return { ...result, servers };
  }
}
