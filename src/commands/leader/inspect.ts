import { option } from '@oclif/core/flags';
import { SessionCommand } from '../../cli/base/session-command.js';
import { adminFlag } from '../../cli/flags/target/session.js';
import { optionalPathArgument } from '../../cli/flags/znode/znode.js';
import { NO_ELECTIONS } from '../../cli/render/common/empty-list.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { describeMissingLeader, loadInspection, type ElectionState } from '../../services/recipes/index.js';
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';

interface SingleElectionResult {
  readonly election: ElectionState;
  /** Other elections that use the same path with a different recipe; absent if there are none. */
  readonly others?: readonly ElectionState[];
}

interface AllElectionsResult {
  readonly elections: readonly ElectionState[];
}

type InspectResult = SingleElectionResult | AllElectionsResult;

export default class LeaderInspect extends SessionCommand<InspectResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial', 'denied'];
  static override summary = 'Show the leader of an election and the other candidates.';
  static override description = `Understands the elections of zkd, Curator, kazoo and ZooKeeper's own recipe, and the leader znodes of Kafka, HBase, HDFS, YARN, Solr, Mesos, Marathon, ClickHouse, Patroni and Pulsar.
Without PATH, it searches the whole tree and shows all elections.`;
  static override examples = [
    {
      description: 'Show the leader and its container',
      command: '<%= config.bin %> leader inspect /leaders/scheduler',
    },
    { description: "Show Kafka's controller", command: '<%= config.bin %> leader inspect /controller' },
    { description: 'Show all elections with their candidates', command: '<%= config.bin %> leader inspect' },
  ];
  static override args = optionalPathArgument;
  static override flags = {
    output: option({
      options: ['text', 'name', 'json'] as const,
      char: 'o',
      default: 'text',
      summary: 'Output format. "name" prints only the leader, and exits with 3 if there is none.',
    })(),
    ...adminFlag,
  };

  /** Treats `--output json` as `--json`, also for errors. */
  override jsonEnabled(): boolean {
    return super.jsonEnabled() || this.invocation.explicitValueOf('output') === 'json';
  }

  protected override get narrowing(): string {
    return 'use "zkd leader ls PATH"';
  }

  async run(): Promise<InspectResult> {
    const { args, flags } = await this.parse(LeaderInspect);
    if (flags.output === 'name' && args.path === undefined)
      throw new ZkdError('usage', '--output name requires the PATH of an election', {
        suggestions: [cmd`zkd leader ls`],
      });
    const result = await this.lookups.run(async (lookup): Promise<InspectResult> => {
      const { reportElection, reportElections } = await loadInspection();
      if (args.path === undefined) return { elections: await reportElections(lookup, '/') };
      return reportElection(lookup, args.path);
    });
    if (this.output.isJson) return result;
    if (flags.output === 'name' && 'election' in result) {
      await this.#printLeader(result.election);
      return result;
    }
    const { renderElection } = await import('../../cli/render/sessions/contender.js');
    const states = 'elections' in result ? result.elections : [result.election, ...(result.others ?? [])];
    for (const state of states) this.output.printReport(renderElection(state, this.output.layout));
    this.output.explainIfEmpty(states, NO_ELECTIONS);
    return result;
  }

  async #printLeader(election: ElectionState): Promise<void> {
    const { path, leader, warnings } = election;
    if (!leader)
      throw new ZkdError('not-found', describeMissingLeader(election), {
        suggestions: [cmd`zkd leader watch ${path}`],
        details: { path },
      });
    const { identifyContender } = await import('../../cli/render/sessions/contender.js');
    this.output.print(identifyContender(leader));
    for (const warning of warnings) this.output.printWarning(warning);
  }
}
