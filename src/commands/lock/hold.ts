import { custom } from '@oclif/core/flags';
import { lockRequestOf, graceFlags, lockFlags, lockWaitFlags } from '../../cli/flags/sessions/hold.js';
import { resolveLockTimeout, type WaitFlagValues } from '../../cli/flags/sessions/lock-timeout.js';
import { lockPathArgument } from '../../cli/flags/znode/znode.js';
import { HoldCommand } from '../../cli/base/hold-command.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import type { LossReason } from '../../reasons.js';
import {
  fencingToken,
  keepLock,
  lockLostError,
  toLoss,
  useLock,
  type LockGrant,
} from '../../services/recipes/index.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import { parseWholeNumber } from '../../runtime/text/quantities.js';
import { isAlive, waitForProcessExit } from '../../runtime/process/process-exit.js';
import type { Streamed } from '../../cli/output/output.js';
import { protectionYesFlag } from '../../cli/flags/common/confirm.js';

interface HoldOutcome {
  readonly loss: LossReason | null;
  readonly hasStarted: boolean;
  /** Why the lock could not be confirmed. */
  readonly error?: Error;
}

export default class LockHold extends HoldCommand<Streamed> {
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
  static override summary = 'Acquire a lock and hold it until you stop this command.';
  static override description = `Waits for the lock, prints its znode, and holds it until zkd receives SIGINT or SIGTERM, or until the process in --pid exits.
If the lock may be lost, zkd exits with 8, and your script has to stop its own work. Prefer "zkd lock run", which stops your command for you.`;
  static override examples = [
    {
      description: 'Hold a lock for the rest of a bash script',
      command:
        'exec 3< <(<%= config.bin %> lock hold /locks/deploy --pid $$); read -r node <&3 || exit; echo "held as $node"',
    },
    {
      description: 'Acquire the lock only if it is free, and print its details',
      command: '<%= config.bin %> lock hold /locks/deploy --no-wait --json',
    },
  ];
  static override args = lockPathArgument;
  static override flags = {
    ...lockWaitFlags,
    pid: custom<number>({
      env: 'ZKD_PID',
      helpValue: 'PID',
      parse: async (input) => parseWholeNumber(input, 'Process id', 1, 2 ** 31 - 1),
      summary: 'Release the lock when this process exits.',
    })(),
    ...lockFlags,
    grace: { ...graceFlags.grace, summary: 'Exit this long before the lock can be lost. [default: 5s]' },
    ...protectionYesFlag,
  };

  protected override isStream = true;
  readonly #end = new AbortController();

  protected override resolveFlags(flags: object): object {
    return resolveLockTimeout(flags as WaitFlagValues, this.invocation);
  }

  async run(): Promise<Streamed> {
    const { args, flags } = await this.parse(LockHold);
    const signal = this.interruption();
    const { pid } = flags;
    if (pid !== undefined && !isAlive(pid)) throw new ZkdError('usage', `Process ${pid} does not exist`);
    const processExits = pid === undefined ? [] : [waitForProcessExit(pid, signal).then(() => null)];
    const request = lockRequestOf(args.path, flags);
    const holding = useLock(this.holder(request.waitMs), request, (grant) => this.#holdUntilLost(grant, signal));
    const result = await Promise.race([holding, ...processExits]);
    signal.throwIfAborted();
    if (!result?.outcome.loss) return {};
    const { loss, error } = result.outcome;
    if (error && loss !== 'removed') throw error;
    throw lockLostError('lock', result.grant.acquired, loss);
  }

  /** Confirms the lock, prints its znode, and keeps it until it is lost or the signal aborts. */
  async #holdUntilLost({ session, acquired, rules, readTicks }: LockGrant, signal: AbortSignal): Promise<HoldOutcome> {
    const { path, node, acquiredMs } = acquired;
    const lock = await keepLock(session, node, rules, {
      readTicks,
      onSuspend: () =>
        this.output.printWarning(`ZooKeeper is not confirming the session: "${path}" will be lost if this continues`),
    }).catch((error: unknown) => error as Error);
    if (lock instanceof Error) return { loss: toLoss(lock), hasStarted: false, error: lock };
    if (!lock.isHeld()) return { loss: await lock.lost, hasStarted: false };
    let loss: LossReason | null = null;
    await this.stream(async () => {
      signal.throwIfAborted();
      const document = { path, node, session: session.id, token: fencingToken(lock.czxid), acquiredMs };
      await this.output.writePart(document, () => node);
      loss = await unlessAborted(lock.lost, signal);
    }).finally(() => lock.stop());
    return { loss, hasStarted: true };
  }

  /** Also aborts at the end of the command. The wait for the lock or for `--pid` would otherwise keep zkd running. */
  protected override interruption(): AbortSignal {
    return AbortSignal.any([super.interruption(), this.#end.signal]);
  }

  override async finally(): Promise<void> {
    this.#end.abort(new ZkdError('interrupted', 'The command has ended'));
    await super.finally();
  }
}
