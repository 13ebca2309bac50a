import { boolean } from '@oclif/core/flags';
import { SessionCommand } from '../../cli/base/session-command.js';
import { rootArgument } from '../../cli/flags/znode.js';
import { renderWaitGraph, sessionLabels } from '../../cli/render/wait-graph.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { loadInspection, type GraphResult } from '../../recipes/index.js';

export default class LockGraph extends SessionCommand<GraphResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial', 'denied'];
  static override summary = 'Show who waits for whom, for all locks below a path.';
  static override description = `The graph connects sessions, because one session can hold a lock and wait for another lock. A deadlock is a group of sessions that all wait for each other. This can be a false alarm if a client uses one session for several threads. A session that waits for its own lock is shown, but is not a deadlock. With --dot the output is a graph for Graphviz, with deadlocks in red.`;
  static override examples = [
    { description: 'Find out why processes are blocked', command: '<%= config.bin %> lock graph' },
    { description: 'Draw the graph', command: '<%= config.bin %> lock graph /locks --dot | dot -Tsvg >locks.svg' },
  ];
  static override args = rootArgument;
  static override flags = { dot: boolean({ env: 'ZKD_DOT', summary: 'Print the graph as input for Graphviz.' }) };

  async run(): Promise<GraphResult> {
    const { args, flags } = await this.parse(LockGraph);
    const result = await this.withLookup(flags, async (lookup) =>
      (await loadInspection()).reportGraph(lookup, args.path),
    );
    if (this.jsonEnabled()) return result;
    if (flags.dot) {
      this.print((await loadInspection()).toDot(result, sessionLabels(result)));
      return result;
    }
    const lines = renderWaitGraph(result, this.style.stdout);
    if (lines.length === 0) this.printInfo('No session is waiting for a lock');
    else this.printReport(lines);
    return result;
  }
}
