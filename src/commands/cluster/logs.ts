import { string } from '@oclif/core/flags';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { logFlags } from '../../cli/flags/common/logs.js';
import { externalServerFlags } from '../../cli/flags/target/external-servers.js';
import { clusterOrServersArgument } from '../../cli/flags/target/cluster.js';
import { dryRunFlag, ignoredYesFlag } from '../../cli/flags/common/confirm.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { membersArgument, membersFlag } from '../../cli/flags/cluster/member.js';
import { probeTimeoutFlag } from '../../cli/flags/common/wait.js';
import { repeatedValues } from '../../cli/flags/common/repeated.js';
import {
  describeEngineAvailability,
  describeIdleEnsemble,
  lineDocuments,
  renderLines,
} from '../../cli/render/common/logs.js';
import { withServerLogs } from '../../cli/shared/server-logs.js';
import {
  exportEnsemble,
  readLogs,
  type ExportRequest,
  type ExportResult,
  type LogsRequest,
} from '../../cluster/index.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { formatJson } from '../../runtime/text/encode-text.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import type { MemberLine } from '../../servers/log-streams/index.js';
import type { Streamed } from '../../cli/output/output.js';

export default class ClusterLogs extends ClusterCommand<ExportResult | Streamed> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'refused',
    'zookeeper-unavailable',
    'denied',
    'partial',
  ];
  static override changes = ['export'];
  static override changesOnlyFiles = true;
  static override summary = 'Show the logs of all members, sorted by time.';
  static override description = `Includes stopped members, and the previous container of a pod. The log of a removed container is lost.
For a ZooKeeper that zkd does not manage, pass --docker, --kube, --connect or the name of a remote.`;
  static override examples = [
    { description: 'Show the last 20 lines of each member', command: '<%= config.bin %> cluster logs zk --tail 20' },
    {
      description: 'Show the last ten minutes of one member',
      command: '<%= config.bin %> cluster logs zk 2 --since 10m',
    },
    {
      description: 'Save logs, configuration and status for a bug report, without secrets',
      command: '<%= config.bin %> cluster logs zk --export zk-logs',
    },
  ];
  static override args = { ...clusterOrServersArgument, ...membersArgument };
  static override flags = {
    ...membersFlag,
    ...logFlags('member'),
    export: string({
      helpValue: 'DIR',
      summary: 'Save logs, configuration and status in a folder.',
    }),
    ...advanced({ ...dryRunFlag, ...ignoredYesFlag }),
    ...advanced(probeTimeoutFlag),
    ...externalServerFlags,
  };

  async run(): Promise<ExportResult | Streamed> {
    const parsed = await this.parse(ClusterLogs);
    const { flags } = parsed;
    const directory = flags.export;
    if (directory === '') throw new ZkdError('usage', '--export requires the name of a folder');
    if (directory !== undefined && flags.follow) throw new ZkdError('usage', '--export cannot be used with --follow');
    const target = await this.targets.first();
    const lines = { members: repeatedValues(flags.member), tail: flags.tail, since: flags.since };
    if (target.kind !== 'ensemble') {
      if (directory !== undefined) throw externalExportError();
      const request = { ...lines, follow: flags.follow };
      const { targets, output } = this;
      const context = { targets, output, probe: this.context.queryServer, signal: this.interruption() };
      const print = (): Promise<void> =>
        withServerLogs(target, request, context, (logs) => this.#print(logs.read(), flags.timestamps));
      await (flags.follow ? this.stream(print) : print());
      return {};
    }
    const selection = { name: target.cluster, ...lines };
    if (directory !== undefined) return this.#export({ ...selection, directory, dryRun: this.isDryRun });
    await this.#stream({ ...selection, follow: flags.follow }, parsed.flags);
    return {};
  }

  /**
   * Prints each JSON document on one line, including a failure. The empty result after streamed logs is not printed.
   */
  override logJson(document: object): void {
    if (Object.keys(document).length > 0) this.context.stdout.write(`${formatJson(document)}\n`);
  }

  async #export(request: ExportRequest): Promise<ExportResult> {
    const signal = this.interruption();
    const result = await exportEnsemble(request, {
      engine: await this.engine(),
      probe: this.context.queryServer,
      signal,
      show: this.changeOptions.show,
    });
    if (result.dryRun) {
      this.output.print(`${request.name}: would write an export into ${result.dir}`);
      return result;
    }
    for (const { file, error } of result.missing) this.output.printWarning(`${file} is missing: ${error}`);
    this.output.print(`${request.name}: ${result.files.length} files in ${result.dir}`);
    this.output.suggestNext(cmd`cat ${request.directory}/export.json`);
    return result;
  }

  async #stream(request: LogsRequest, flags: { readonly timestamps: boolean }): Promise<void> {
    const signal = this.interruption();
    const context = {
      engine: await this.engine(),
      signal,
      onEngineAvailability: (isAvailable: boolean) => this.output.printInfo(describeEngineAvailability(isAvailable)),
      onIdle: () => this.output.printInfo(describeIdleEnsemble(request.name, request.members)),
      onNoContainers: () =>
        this.output.printInfo(
          request.members.length === 0
            ? `Ensemble "${request.name}" has no containers with a log`
            : `No selected member of ensemble "${request.name}" has a container with a log`,
        ),
      warn: (message: string) => this.output.printWarning(message),
    };
    const print = (): Promise<void> => this.#print(readLogs(request, context), flags.timestamps);
    await (request.follow ? this.stream(print) : print());
  }

  async #print(batches: AsyncIterable<readonly MemberLine[]>, timestamps: boolean): Promise<void> {
    const { isJson, style } = this.output;
    for await (const lines of batches) {
      const texts = isJson ? lineDocuments(lines) : renderLines(lines, { style: style.stdout, timestamps });
      // Stop once the reader has closed stdout.
      if (!(await this.output.writeLines(...texts))) return;
    }
  }
}

const externalExportError = (): ZkdError =>
  new ZkdError('usage', '--export requires an ensemble that zkd manages', {
    suggestions: [advice`To save the logs, redirect the output of: ${cmd`zkd cluster logs --timestamps`}`],
  });
