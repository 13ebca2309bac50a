import { boolean, string } from '@oclif/core/flags';
import { childFlags } from '../../cli/flags/common/child.js';
import { engineChoice, engineOfRemote } from '../../cli/flags/target/engine.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { graceFlags, holdFlags, waitMsOf } from '../../cli/flags/sessions/hold.js';
import { electionPathArgument } from '../../cli/flags/znode/znode.js';
import { HoldCommand, type HoldResult } from '../../cli/base/hold-command.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { runAsLeader } from '../../services/recipes/index.js';
import { protectionYesFlag } from '../../cli/flags/common/confirm.js';
import { hookTimeoutFlag, retryStartFlag } from '../../cli/flags/common/unattended.js';

export default class LeaderRun extends HoldCommand<HoldResult> {
  static override takesChild = true;
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'zookeeper-unavailable',
    'timeout',
    'lost',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Run a command or a container only while this candidate is the leader.';
  static override usage = 'leader run PATH ([--] COMMAND... | --container NAME)';
  static override description = `Start the same command on several hosts. One is elected and runs COMMAND, and another takes over if it fails. zkd stops the old command first.
When COMMAND exits or the leadership is lost, zkd rejoins the election. COMMAND and --on-elected receive the variables ZKD_LOCK_PATH, ZKD_LOCK_NODE, ZKD_SESSION and ZKD_FENCING_TOKEN. --on-lost receives only ZKD_LOCK_PATH.`;
  static override examples = [
    {
      description: 'Run one scheduler, with the other hosts on standby',
      command: '<%= config.bin %> leader run /leaders/scheduler -- ./scheduler',
    },
    {
      description: 'Fail over an existing container; run this on each engine',
      command: '<%= config.bin %> leader run /leaders/cron --container cron --session-timeout 10s',
    },
    {
      description: 'Run hooks at the start and the end of each term',
      command:
        "<%= config.bin %> leader run /leaders/api --on-elected './announce up' --on-lost './announce down' -- ./api",
    },
  ];
  static override args = electionPathArgument;
  static override baseFlags = { ...HoldCommand.baseFlags, ...childFlags };
  static override flags = {
    container: string({
      helpValue: 'NAME',
      summary: 'Run this existing container instead of a command.',
      exclusive: ['on-suspend'],
    }),
    once: boolean({ summary: 'Exit after the first term as leader.' }),
    'on-elected': string({
      env: 'ZKD_ON_ELECTED',
      helpValue: 'LINE',
      summary: 'Shell command to run at the start of each term.',
    }),
    'on-lost': string({ env: 'ZKD_ON_LOST', helpValue: 'LINE', summary: 'Shell command to run after each term.' }),
    ...advanced({
      ...holdFlags('ZKD_LEADER_WAIT'),
      ...hookTimeoutFlag('--on-elected or --on-lost'),
      ...retryStartFlag({ exclusive: ['wait', 'no-wait'] }),
    }),
    ...graceFlags,
    ...protectionYesFlag,
  };

  /** With `--container`, zkd itself starts and stops a container. */
  protected override get runsUserProgram(): boolean {
    return !this.invocation.isExplicit('container');
  }

  async run(): Promise<HoldResult> {
    const { args, flags } = await this.parse(LeaderRun);
    const [file, ...rest] = this.invocation.child ?? [];
    const hasCommand = file !== undefined;
    const hasContainer = flags.container !== undefined;
    if (!hasCommand && !hasContainer)
      throw usageError('Nothing to run: pass a command after "--", or use --container NAME');
    if (hasCommand && hasContainer) throw usageError('--container cannot be used with a command after "--"');
    await this.childReport.open(flags.result);
    const runsCommand = hasCommand || flags['on-elected'] !== undefined;
    this.checkCanStopWork('"zkd leader run"', { runsCommand });
    const command = file === undefined ? undefined : ([file, ...rest] as const);
    const lead = async (): ReturnType<typeof runAsLeader> =>
      runAsLeader(this.holder(waitMsOf(flags)), {
        path: args.path,
        target: command ?? {
          name: flags.container ?? '',
          engine: await this.engine(),
          engineOptions:
            engineOfRemote(this.targets.selection.remote) ?? engineChoice(flags, this.invocation.isExplicit),
        },
        waitMs: waitMsOf(flags),
        graceMs: flags.grace,
        sessionMs: flags['session-timeout'],
        once: flags.once,
        hasOwnGroup: this.context.stdin.isTTY !== true,
        suspendSignal: flags['on-suspend'],
        onElected: flags['on-elected'],
        onLost: flags['on-lost'],
        hookTimeoutMs: flags['hook-timeout'],
      });
    const { grant, end } = await this.sessions.retryStart(lead);
    return this.finishRun('leader', grant, end);
  }
}

function usageError(message: string): ZkdError {
  return new ZkdError('usage', message, {
    suggestions: ['Run the same command with either -- COMMAND or --container NAME'],
  });
}
