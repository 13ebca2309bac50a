import { boolean } from '@oclif/core/flags';
import { SessionCommand } from '../../cli/base/session-command.js';
import { rootArgument } from '../../cli/flags/znode/znode.js';
import { renderDot, renderWaitGraph } from '../../cli/render/sessions/wait-graph.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { loadInspection, type GraphResult } from '../../services/recipes/index.js';

const NO_WAITS = 'No session is waiting for a lock';
const NO_KNOWN_WAITS = 'The waits at the locks that change hands are unknown. No session is waiting for another lock';

export default class LockGraph extends SessionCommand<GraphResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial', 'denied'];
  static override summary = 'Show who waits for whom, and find deadlocks.';
  static override description = `Prints a line for each session that waits for a lock below PATH, and one for each deadlock: a group of sessions that all wait for each other.
A deadlock can be a false alarm if a client shares one session among several threads.`;
  static override examples = [
    { description: 'Find out why processes are blocked', command: '<%= config.bin %> lock graph' },
    {
      description: 'Draw the graph with Graphviz',
      command: '<%= config.bin %> lock graph /locks --dot | dot -Tsvg >locks.svg',
    },
  ];
  static override args = rootArgument;
  static override flags = {
    dot: boolean({ env: 'ZKD_DOT', summary: 'Print the graph for Graphviz, with deadlocks in red.' }),
  };

  async run(): Promise<GraphResult> {
    const { args, flags } = await this.parse(LockGraph);
    const report = await this.lookups.run(async (lookup) => (await loadInspection()).reportGraph(lookup, args.path));
    if (this.output.isJson) return report.graph;
    if (flags.dot) this.output.print(renderDot(report));
    else if (report.contended.length === 0) this.output.printInfo(report.isComplete ? NO_WAITS : NO_KNOWN_WAITS);
    else this.output.printReport(renderWaitGraph(report, this.output.style.stdout));
    return report.graph;
  }
}
