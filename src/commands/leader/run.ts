import { boolean, string } from '@oclif/core/flags';
import { childFlags } from '../../cli/flags/child.js';
import { engineChoice } from '../../cli/flags/engine.js';
import { graceFlags, holdFlags, waitMsOf } from '../../cli/flags/hold.js';
import { pathArgument } from '../../cli/flags/znode.js';
import { HoldCommand, type HoldResult } from '../../cli/base/hold-command.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { runAsLeader } from '../../recipes/index.js';
import { protectionYesFlag } from '../../cli/flags/confirm.js';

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
  static override summary = 'Run a command or a container only while this candidate leads.';
  static override usage = 'leader run PATH (-- COMMAND... | --container NAME)';
  static override description = `Takes part in an election, and runs the command while this candidate is the leader. When the command has ended or the leadership is lost, the candidate queues again behind the others. With --once zkd ends after the first term, with exit code 8 if the leadership was lost. A signal to zkd is passed on to the command, and both end; the exit code is the command's. If the leadership is lost, the command is stopped in time, even if zkd itself is killed or stopped: see "zkd help lock run".
With --container zkd starts an existing container when this candidate leads, and stops it when it does not. The restart policy of the container has to be "no". Run zkd for the same path on several engines, and another one takes over when an engine fails. If zkd, its machine or its connection fails, this takes at most the session timeout, one and a half ticks, one second, and the time to start the container. If only the Docker daemon of the engine fails, zkd can still stop the container on the same machine. With a remote engine it cannot, and keeps the leadership until the engine answers.
Programs that use Curator's LeaderLatch can take part in the same election.`;
  static override examples = [
    {
      description: 'Run only one of several schedulers',
      command: '<%= config.bin %> leader run /leaders/scheduler -- ./scheduler',
    },
    {
      description: 'Let a container fail over: run the same command on another engine',
      command: '<%= config.bin %> leader run /leaders/cron --container cron --session-timeout 10s',
    },
    {
      description: 'Run commands when this candidate is elected and when its term ends',
      command:
        "<%= config.bin %> leader run /leaders/api --on-elected './announce up' --on-lost './announce down' -- ./api",
    },
  ];
  static override args = pathArgument;
  static override baseFlags = { ...HoldCommand.baseFlags, ...childFlags };
  static override flags = {
    ...holdFlags,
    ...graceFlags,
    container: string({
      env: 'ZKD_CONTAINER',
      helpValue: 'NAME',
      summary: 'Existing container to run while this candidate leads.',
      exclusive: ['on-suspend'],
    }),
    once: boolean({ env: 'ZKD_ONCE', summary: 'End after the first term.' }),
    'on-elected': string({
      env: 'ZKD_ON_ELECTED',
      helpValue: 'LINE',
      summary: 'Shell command to run at the start of each term.',
    }),
    'on-lost': string({ env: 'ZKD_ON_LOST', helpValue: 'LINE', summary: 'Shell command to run after each term.' }),
    ...protectionYesFlag,
  };

  async run(): Promise<HoldResult> {
    const { args, flags } = await this.parse(LeaderRun);
    const [file, ...rest] = this.childArgv;
    const hasCommand = file !== undefined;
    // A command after "--" overrides ZKD_CONTAINER, but conflicts with an explicit --container.
    const hasContainer = flags.container !== undefined && (!hasCommand || this.isExplicit('container'));
    if (!hasCommand && !hasContainer)
      throw usageError('Nothing to run: pass a command after "--", or use --container NAME');
    if (hasCommand && hasContainer) throw usageError('--container cannot be used with a command after "--"');
    await this.childReport.open(flags.result);
    const runsCommand = hasCommand || flags['on-elected'] !== undefined;
    this.checkCanStopWork('"zkd leader run"', { runsCommand });
    const command = file === undefined ? undefined : ([file, ...rest] as const);
    const { grant, end } = await runAsLeader(this.holder(flags), {
      path: args.path,
      target: command ?? {
        name: flags.container ?? '',
        engine: await this.engine(flags),
        engineOptions: engineChoice(flags, this.argv),
      },
      waitMs: waitMsOf(flags),
      graceMs: flags.grace,
      sessionMs: flags['session-timeout'],
      once: flags.once,
      hasOwnGroup: this.context.stdin.isTTY !== true,
      suspendSignal: flags['on-suspend'],
      onElected: flags['on-elected'],
      onLost: flags['on-lost'],
    });
    return this.finishRun('leader', grant, end);
  }
}

function usageError(message: string): ZkdError {
  return new ZkdError('usage', message, {
    suggestions: ['Run the same command with either -- COMMAND or --container NAME'],
  });
}
