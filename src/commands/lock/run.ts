import { childFlags } from '../../cli/flags/child.js';
import { graceFlags, contenderOf, holdFlags, lockFlags } from '../../cli/flags/hold.js';
import { pathArgument } from '../../cli/flags/znode.js';
import { HoldCommand, type HoldResult } from '../../cli/base/hold-command.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { createCommandWork, runWithLock } from '../../recipes/index.js';
import { durationFlag } from '../../cli/flags/duration.js';
import { protectionYesFlag } from '../../cli/flags/confirm.js';

export default class LockRun extends HoldCommand<HoldResult> {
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
  static override summary = 'Run a command while holding a lock.';
  static override usage = 'lock run PATH -- COMMAND...';
  static override description = `Waits for the lock, runs the command, and releases the lock when the command has ended. zkd ends with the command's exit code.
If the lock may be lost, the command gets SIGTERM, --grace before the deadline. At the deadline it gets SIGKILL, with all processes it has started, and the exit code is 8. To be certain of the lock, zkd has a quorum confirm the session every second. This protection also works if zkd itself is killed or stopped, but not if the whole machine freezes. For that case pass ZKD_FENCING_TOKEN on to the system that the command writes to, and let it reject lower tokens.
With --at-least the lock stays held that long from the start of the command, even if the command ends sooner, zkd is killed or the host fails. So a job that several hosts start at the same time runs on one of them, although their clocks differ a little. Others wait, or end with exit code 7, as for any lock that is held. Only zkd knows this hold; other programs do not.
The command also gets the variables ZKD_LOCK_PATH, ZKD_LOCK_NODE and ZKD_SESSION. zkd passes signals on to the command; the third one within seconds kills it. The command has its own process group unless stdin is a terminal. If the exit code is zkd's own, the last line on stderr begins with "zkd: ".
Programs that use Apache Curator can share these locks: InterProcessMutex, InterProcessReadWriteLock (--mode) and InterProcessSemaphoreV2 (--permits). If contenders of another recipe use the path, the command is not started (exit code 4). The znodes of a lock are removed after its last contender has gone.`;
  static override examples = [
    {
      description: 'Run one migration at a time',
      command: '<%= config.bin %> lock run /locks/migrate -- ./migrate.sh',
    },
    {
      description: 'Run no backup if another one is running',
      command: '<%= config.bin %> lock run /locks/backup --no-wait -- ./backup.sh',
    },
    {
      description: 'Run at most three builds at a time, and wait no longer than 30 seconds',
      command: '<%= config.bin %> lock run /locks/build --permits 3 --wait 30s -- make',
    },
    {
      description: 'Run a scheduled job once, on any of the hosts that have it',
      command: '<%= config.bin %> lock run /jobs/report --no-wait --at-least 1m -- ./report.sh',
    },
    {
      description: 'Share the lock with other readers',
      command: '<%= config.bin %> lock run /locks/data --mode read -- ./report.sh',
    },
  ];
  static override args = pathArgument;
  static override baseFlags = { ...HoldCommand.baseFlags, ...childFlags };
  static override flags = {
    ...holdFlags,
    ...lockFlags,
    'at-least': durationFlag({
      env: 'ZKD_AT_LEAST',
      label: 'Minimum hold time',
      summary: 'Keep the lock held this long from the start of the command, even if it ends sooner or this host fails.',
      exclusive: ['mode', 'permits'],
    }),
    ...graceFlags,
    ...protectionYesFlag,
  };

  async run(): Promise<HoldResult> {
    const { args, flags } = await this.parse(LockRun);
    const [file, ...rest] = this.childArgv;
    if (file === undefined) {
      throw new ZkdError('usage', 'No command was specified: pass it after "--"', {
        suggestions: ['Run the same command with -- COMMAND'],
      });
    }
    await this.childReport.open(flags.result);
    this.checkCanStopWork('"zkd lock run"', { runsCommand: true });
    const grant = await this.acquireLock(flags, args.path, contenderOf(flags));
    const command = [file, ...rest] as const;
    const work = createCommandWork({ command, env: this.context.env, hasOwnGroup: this.context.stdin.isTTY !== true });
    const workName = JSON.stringify(file);
    const outcome = await runWithLock(this.holder(flags), grant, {
      work,
      command,
      workName,
      atLeastMs: flags['at-least'],
      suspendSignal: flags['on-suspend'],
    });
    return this.finishRun('lock', grant, outcome);
  }
}
