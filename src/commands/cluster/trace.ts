import { boolean, custom, string } from '@oclif/core/flags';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { clusterArgument } from '../../cli/flags/target/cluster.js';
import { repeatedValues } from '../../cli/flags/common/repeated.js';
import { renderTraceEvent, TRACE_HEADER } from '../../cli/render/drill.js';
import { traceEnsemble, traceFolder } from '../../cluster/index.js';
import { traceSavedLogs, type TraceEvent } from '../../server-log/index.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { parsePointInTime } from '../../runtime/text/quantities.js';
import type { Streamed } from '../../cli/output/output.js';

export default class ClusterTrace extends ClusterCommand<Streamed> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'refused'];
  static override summary = 'Show the leader elections of an ensemble on one timeline.';
  static override description = `Merges the logs of all members, and shows who lost the leader, how each member voted and why, and how the followers caught up. The AFTER column is the time since the last kill, pause or partition.
With --log it reads saved logs of any ZooKeeper, and needs no engine or server.`;
  static override examples = [
    {
      description: 'Show the elections of the last ten minutes',
      command: '<%= config.bin %> cluster trace zk --since 10m',
    },
    {
      description: 'Print all events as JSON, one document per line',
      command: '<%= config.bin %> cluster trace zk --json',
    },
  ];
  static override args = clusterArgument;
  static override flags = {
    since: custom({
      helpValue: 'DURATION|TIME',
      parse: async (input) => parsePointInTime(input, 'Time', Date.now()),
      summary: 'Start this long ago (10m), or at an ISO 8601 time.',
    })(),
    follow: boolean({ char: 'f', summary: 'Keep printing new events.' }),
    log: string({
      helpValue: 'FILE',
      multiple: true,
      multipleNonGreedy: true,
      exclusive: ['follow', 'from-dir'],
      summary: 'Read a saved log file, or stdin with -. Can be repeated.',
    }),
    'from-dir': string({
      helpValue: 'DIR',
      exclusive: ['follow'],
      summary: 'Read a folder that "cluster logs --export" wrote.',
    }),
  };
  protected override isStream = true;
  #hasEvents = false;

  async run(): Promise<Streamed> {
    const parsed = await this.parse(ClusterTrace);
    const { since, follow, 'from-dir': folder } = parsed.flags;
    const output = {
      show: (events: readonly TraceEvent[]) => this.#show(events),
      warn: (text: string) => this.output.printWarning(text),
    };
    const files = repeatedValues(parsed.flags.log);
    if (folder === undefined && files.length === 0) {
      const request = { name: await this.clusterName(parsed), since, follow };
      const trace = async (signal: AbortSignal) =>
        traceEnsemble(request, { engine: await this.engine(parsed.flags), signal }, output);
      await (follow ? this.stream(trace) : trace(this.interruption()));
    } else if (parsed.args.name !== undefined || this.invocation.isExplicit('cluster')) {
      const flag = folder === undefined ? '--log' : '--from-dir';
      throw new ZkdError('usage', `${flag} cannot be used with an ensemble name`);
    } else if (folder === undefined) {
      await traceSavedLogs({ files, since, stdin: this.context.stdin }, output);
    } else {
      await traceFolder(folder, since, output);
    }
    if (!this.#hasEvents && !follow) this.output.printInfo('The logs show no election in this period');
    return {};
  }

  async #show(events: readonly TraceEvent[]): Promise<void> {
    if (events.length === 0) return;
    if (!this.#hasEvents) this.output.print(this.output.style.stdout.strong(TRACE_HEADER));
    this.#hasEvents = true;
    await this.output.writeParts(events, (event) =>
      this.output.wrap(renderTraceEvent(event, this.output.style.stdout)),
    );
  }
}
