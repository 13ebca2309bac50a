import { custom, string } from '@oclif/core/flags';
import { childFlags } from '../../cli/flags/common/child.js';
import { graceFlags, lockRequestOf, holdFlags, lockFlags } from '../../cli/flags/sessions/hold.js';
import { lockPathArgument } from '../../cli/flags/znode/znode.js';
import { HoldCommand, type HoldResult } from '../../cli/base/hold-command.js';
import { ZkdError } from '../../errors.js';
import { parseWholeNumber } from '../../runtime/text/quantities.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { createCommandWork, runWithLock, useLock } from '../../services/recipes/index.js';
import { durationFlag } from '../../cli/flags/common/duration.js';
import { protectionYesFlag } from '../../cli/flags/common/confirm.js';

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
  static override usage = 'lock run PATH (-- COMMAND... | --command LINE)';
  static override description = `Waits for the lock, runs the command, releases the lock, and exits with the command's exit code. The command receives the variables ZKD_LOCK_PATH, ZKD_LOCK_NODE, ZKD_SESSION and ZKD_FENCING_TOKEN.
Use the same PATH on every host. If the lock may be lost, for example in a network partition, zkd stops the command before another client can get the lock, and exits with 8.`;
  static override examples = [
    {
      description: 'Run one migration at a time',
      command: '<%= config.bin %> lock run /locks/migrate -- ./migrate.sh',
    },
    {
      description: 'Skip the backup if another one is running',
      command: '<%= config.bin %> lock run /locks/backup --no-wait -- ./backup.sh',
    },
    {
      description: 'Run at most three builds at a time, and wait up to 30 seconds',
      command: '<%= config.bin %> lock run /locks/build --permits 3 --wait 30s -- make',
    },
    {
      description: 'Run a job that is scheduled on several hosts only once',
      command: '<%= config.bin %> lock run /jobs/report --no-wait --at-least 1m -- ./report.sh',
    },
  ];
  static override args = lockPathArgument;
  static override baseFlags = { ...HoldCommand.baseFlags, ...childFlags };
  static override flags = {
    ...holdFlags('ZKD_LOCK_WAIT'),
    'conflict-exit-code': custom<number>({
      char: 'E',
      helpValue: 'N',
      parse: async (input) => parseWholeNumber(input, 'Exit code', 0, 255),
      summary: 'Exit with N instead of 7 if the lock is held. 0 is silent.',
    })(),
    // `-c` is an alias, because as a letter it would also match `-client-configuration` and `-connect=HOST`.
    command: string({ helpValue: 'LINE', summary: 'Run this line with "sh -c". The short form is -c.' }),
    'at-least': durationFlag({
      env: 'ZKD_AT_LEAST',
      label: 'Minimum hold time',
      summary: "Keep the lock this long from the command's start.",
      exclusive: ['mode', 'permits'],
    }),
    ...lockFlags,
    ...graceFlags,
    ...protectionYesFlag,
  };

  protected override get runsUserProgram(): boolean {
    return true;
  }

  async run(): Promise<HoldResult> {
    const { args, flags } = await this.parse(LockRun);
    const command = this.#readCommand(flags.command);
    this.conflictExitCode = flags['conflict-exit-code'];
    await this.childReport.open(flags.result);
    this.checkCanStopWork('"zkd lock run"', { runsCommand: true });
    const request = lockRequestOf(args.path, flags);
    const holder = this.holder(request.waitMs);
    const { grant, outcome } = await useLock(holder, request, (granted) =>
      runWithLock(holder, granted, {
        work: createCommandWork({ command, env: this.context.env, hasOwnGroup: this.context.stdin.isTTY !== true }),
        command,
        workName: JSON.stringify(command[0]),
        atLeastMs: flags['at-least'],
        suspendSignal: flags['on-suspend'],
      }),
    );
    return this.finishRun('lock', grant, outcome);
  }

  #readCommand(line: string | undefined): readonly [string, ...string[]] {
    if (line === undefined) return this.invocation.requireChild();
    if (this.invocation.child === undefined) return ['/bin/sh', '-c', line];
    throw new ZkdError('usage', '--command cannot be used with another command: put the whole line in quotes');
  }
}
