import { boolean, custom, string } from '@oclif/core/flags';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { clusterArgument } from '../../cli/flags/cluster.js';
import { dryRunFlag, ignoredYesFlag } from '../../cli/flags/confirm.js';
import type { EngineFlagValues } from '../../cli/flags/engine.js';
import { membersFlag } from '../../cli/flags/member.js';
import { repeatedValues } from '../../cli/flags/repeated.js';
import { lineDocuments, renderLines } from '../../cli/render/logs.js';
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
import { parsePointInTime, parseWholeNumber } from '../../runtime/text/quantities.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { Streamed } from '../../cli/base/output-command.js';

export default class ClusterLogs extends ClusterCommand<ExportResult | Streamed> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'conflict', 'refused'];
  static override changes = ['export'];
  static override summary = "Show the members' logs, sorted by time.";
  static override description = `Shows stdout and stderr of the members' containers, including stopped ones. The log of a removed container is gone.
--follow keeps running while members are restarted or replaced, and while the engine is unavailable. It ends with Ctrl-C (exit 130), or when the ensemble has had no container for 5 seconds (exit 0). Lines that arrive up to 100 ms late are still sorted by time; later ones appear in the order in which they arrive.
--json prints one document per line: {"time","member","stream","line"}.
--export writes a folder instead: the log, container details, configuration and four-letter-word answers of each member, the status, and the engine's version and events. Secrets are removed, and export.json lists what could not be read. The folder must be new, empty or an earlier export, which is replaced (exit 4 otherwise). --dry-run applies only to --export.`;
  static override examples = [
    { description: 'The last lines of every member', command: '<%= config.bin %> cluster logs zk --tail 20' },
    {
      description: 'One member, the last ten minutes, with times',
      command: '<%= config.bin %> cluster logs zk --member 2 --since 10m --timestamps',
    },
    { description: 'A folder for CI artefacts', command: '<%= config.bin %> cluster logs zk --export zk-logs' },
  ];
  static override args = clusterArgument;
  static override flags = {
    ...membersFlag,
    follow: boolean({ char: 'f', env: 'ZKD_FOLLOW', summary: 'Keep printing new lines.' }),
    tail: custom<number>({
      env: 'ZKD_TAIL',
      helpValue: 'N',
      parse: async (input) => parseWholeNumber(input, 'Number of lines', 0, Number.MAX_SAFE_INTEGER),
      summary: 'Only the last N lines of each member.',
    })(),
    since: custom({
      env: 'ZKD_SINCE',
      helpValue: 'DURATION|TIME',
      parse: async (input) => parsePointInTime(input, 'Time', Date.now()),
      summary: 'Only lines of the last period, such as 10m, or since an ISO 8601 time.',
    })(),
    timestamps: boolean({ env: 'ZKD_TIMESTAMPS', summary: 'Show the time at which the engine received each line.' }),
    export: string({
      env: 'ZKD_EXPORT',
      helpValue: 'DIR',
      summary: 'Write logs, configuration and status into a folder.',
    }),
    ...dryRunFlag,
    ...ignoredYesFlag,
  };

  async run(): Promise<ExportResult | Streamed> {
    const parsed = await this.parse(ClusterLogs);
    const { flags } = parsed;
    const directory = flags.export;
    if (directory === '') throw new ZkdError('usage', '--export requires the name of a folder');
    if (directory !== undefined && flags.follow) throw new ZkdError('usage', '--export cannot be used with --follow');
    const name = await this.clusterName(parsed);
    const selection = { name, members: repeatedValues(flags.member), tail: flags.tail, since: flags.since };
    if (directory !== undefined) return this.#export({ ...selection, directory, dryRun: this.isDryRun }, parsed.flags);
    await this.#stream({ ...selection, follow: flags.follow }, parsed.flags);
    return {};
  }

  /**
   * Prints each JSON document on one line, including a failure. The empty result after streamed logs is not printed.
   */
  override logJson(document: object): void {
    if (Object.keys(document).length > 0) this.context.stdout.write(`${formatJson(document)}\n`);
  }

  async #export(request: ExportRequest, flags: EngineFlagValues): Promise<ExportResult> {
    const signal = this.interruption();
    const result = await exportEnsemble(request, {
      engine: await this.engine(flags),
      probe: this.context.queryServer,
      signal,
      show: this.changeOptions.show,
    });
    if (result.dryRun) {
      this.print(`${request.name}: would write an export into ${result.dir}`);
      return result;
    }
    for (const { file, error } of result.missing) this.printWarning(`${file} is missing: ${error}`);
    this.print(`${request.name}: ${result.files.length} files in ${result.dir}`);
    this.suggestNext(cmd`cat ${request.directory}/export.json`);
    return result;
  }

  async #stream(request: LogsRequest, flags: EngineFlagValues & { readonly timestamps: boolean }): Promise<void> {
    const signal = this.interruption();
    const isJson = this.jsonEnabled();
    const { timestamps } = flags;
    const context = {
      engine: await this.engine(flags),
      signal,
      onEngineAvailability: (isAvailable: boolean) =>
        this.printInfo(
          isAvailable
            ? 'The container engine is available again'
            : 'The container engine is unavailable: waiting for it',
        ),
      onNoContainers: () => this.printInfo(`Ensemble "${request.name}" has no containers with a log`),
    };
    const print = async (): Promise<void> => {
      for await (const lines of readLogs(request, context)) {
        const texts = isJson ? lineDocuments(lines) : renderLines(lines, { style: this.style.stdout, timestamps });
        // Stop once the reader has closed stdout.
        if (!(await this.writeLines(...texts))) return;
      }
    };
    await (request.follow ? this.stream(print) : print());
  }
}
