import { SessionCommand } from '../../cli/base/session-command.js';
import { dryRunFlag, protectionYesFlag } from '../../cli/flags/common/confirm.js';
import { electionPathArgument } from '../../cli/flags/znode/znode.js';
import { describeContender } from '../../cli/render/sessions/contender.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { describeMissingLeader, loadInspection, REVOKE_REQUEST, type Contender } from '../../services/recipes/index.js';
import { readOwners } from '../../servers/sessions/index.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { durationFlag } from '../../cli/flags/common/duration.js';
import { unlessMissing } from '../../zookeeper/index.js';

interface ResignResult {
  readonly path: string;
  /** The previous leader. In a dry run, this is the leader that would be asked to resign. */
  readonly resigned: Contender;
  /** The current leader; null if there is none yet. */
  readonly leader: Contender | null;
  readonly dryRun: boolean;
}

export default class LeaderResign extends SessionCommand<ResignResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'zookeeper-unavailable',
    'timeout',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Ask the leader of an election to resign.';
  static override description = `The leader stops its command or container, and rejoins the election behind the other candidates. zkd waits until it has stepped down.
This works only for a leader that was started with "zkd leader run".`;
  static override examples = [
    {
      description: 'Hand the leadership to the next candidate',
      command: '<%= config.bin %> leader resign /leaders/cron',
    },
    {
      description: 'Wait longer for a leader that stops slowly',
      command: '<%= config.bin %> leader resign /leaders/cron --wait 2m',
    },
  ];
  static override args = electionPathArgument;
  static override flags = {
    wait: durationFlag({
      env: 'ZKD_LEADER_WAIT',
      default: '30s',
      label: 'Time to wait',
      summary: 'Maximum time to wait for the leader.',
    }),
    ...dryRunFlag,
    ...protectionYesFlag,
  };

  async run(): Promise<ResignResult> {
    const { args, flags } = await this.parse(LeaderResign);
    const { path } = args;
    const result = await this.lookups.run(async (lookup) => {
      const { session, signal } = lookup;
      const { requestResignation, declarationOf, inspectElection, withOwner } = await loadInspection();
      const { state } = await inspectElection(session, path);
      const { leader, recipe } = state;
      if (!leader)
        throw new ZkdError('not-found', describeMissingLeader(state), {
          suggestions: [cmd`zkd leader inspect ${path}`],
        });
      const owners = await readOwners(lookup, [declarationOf(leader)]);
      const addOwner = withOwner(owners.of);
      // Only `zkd leader run` can resign. Its znode contains a declaration, in which zkd identifies itself, unless an
      // earlier request to resign has replaced it. The recipe is checked, too: `zkd lock run` also writes a
      // declaration, but ignores such requests.
      if (recipe !== 'curator-latch' || (!declarationOf(leader) && leader.data !== REVOKE_REQUEST)) {
        throw new ZkdError(
          'refused',
          `The leader of "${path}" cannot be asked to resign: ${describeContender(addOwner(leader))} was not started with "zkd leader run"`,
          {
            suggestions: [cmd`zkd leader inspect ${path}`],
            details: { path, node: leader.node, session: leader.session },
          },
        );
      }
      const nextLeader = await this.execute({
        preview: () => leader,
        async apply() {
          await requestResignation(session, leader, { waitMs: flags.wait, signal });
          // After the last candidate has left, the servers may have removed the path.
          const election = await unlessMissing(inspectElection(session, path), 'no-contenders');
          return election ? election.state.leader : null;
        },
      });
      return { path, resigned: addOwner(leader), leader: nextLeader && addOwner(nextLeader), dryRun: this.isDryRun };
    });
    this.output.summarize(summaryOf(result));
    this.output.suggestNext(cmd`zkd leader inspect ${path}`);
    return result;
  }
}

function summaryOf({ path, resigned, leader, dryRun }: ResignResult): string {
  if (dryRun) return `Would ask ${describeContender(resigned)} to resign as the leader of "${path}"`;
  return leader ? `"${path}" is led by ${describeContender(leader)}` : `"${path}" has no new leader yet`;
}
