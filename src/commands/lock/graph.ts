import { boolean } from '@oclif/core/flags';
import { SessionCommand } from '../../cli/base/session-command.js';
import { rootArgument } from '../../cli/flags/znode.js';
import { describeOwner } from '../../cli/render/owner.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { loadLooking, type GraphResult, type WaitGraph } from '../../recipes/index.js';

export default class LockGraph extends SessionCommand<GraphResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial', 'denied'];
  static override summary = 'Show who waits for whom, for all locks below a path.';
  static override description = `The graph connects sessions, because one session can hold a lock and wait for another lock. A deadlock is a group of sessions that all wait for each other. This can be a false alarm if a client uses one session for several threads. With --dot the output is a graph for Graphviz, with deadlocks in red.`;
  static override examples = [
    { description: 'Find out why processes are blocked', command: '<%= config.bin %> lock graph' },
    { description: 'Draw the graph', command: '<%= config.bin %> lock graph /locks --dot | dot -Tsvg >locks.svg' },
  ];
  static override args = rootArgument;
  static override flags = { dot: boolean({ env: 'ZKD_DOT', summary: 'Print the graph as input for Graphviz.' }) };

  async run(): Promise<GraphResult> {
    const { args, flags } = await this.parse(LockGraph);
    const result = await this.inquire(flags, async (inquiry) => (await loadLooking()).reportGraph(inquiry, args.path));
    if (this.jsonEnabled()) return result;
    const label = (session: string): string => {
      const owner = result.owners[session];
      return owner ? `${describeOwner(owner)} ${session}` : session;
    };
    if (flags.dot) this.print((await loadLooking()).toDot(result, label));
    else this.#show(result, label);
    return result;
  }

  #show({ edges, deadlocks }: WaitGraph, label: (session: string) => string): void {
    const style = this.style.stdout;
    for (const { waiter, holder, lock } of edges)
      this.printReport([`${label(waiter)} ${style.faint('waits for')} ${label(holder)} ${style.faint(`at ${lock}`)}`]);
    for (const sessions of deadlocks) this.printReport([`${style.bad('deadlock')}: ${sessions.map(label).join(', ')}`]);
    if (edges.length === 0) this.talk('No session waits for a lock');
  }
}
