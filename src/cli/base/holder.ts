/** Connects the code that takes and holds a lock to the sessions, signals and output of a command. */
import type { Watchdog } from '../../runtime/watchdog/watchdog-client.js';
import type { OpenSessions } from '../../servers/connection/index.js';
import type { HolderContext } from '../../services/recipes/index.js';
import type { CommandContext } from '../command-context.js';
import type { Output } from '../output/output.js';
import type { Sessions } from './sessions.js';
import type { Signals } from './signals.js';

interface HoldingCommand
  extends Pick<HolderContext, 'interruption'>, Partial<Pick<HolderContext, 'onWait' | 'onConflict'>> {
  readonly context: CommandContext;
  readonly sessions: OpenSessions & Pick<Sessions, 'connect'>;
  readonly signals: Pick<Signals, 'handOver'>;
  readonly output: Output;
  readonly childReport: HolderContext['report'];
  /** Whether to print no progress. */
  readonly isSilent?: boolean;
}

/** The command has to call `closeWatchdogs` at its end. */
export function createHolder(command: HoldingCommand): HolderContext {
  const { context, sessions, signals, output, interruption, isSilent = false } = command;
  const watchdogs: Watchdog[] = [];
  let hasNamedTarget = false;
  return {
    env: context.env,
    sessions,
    report: command.childReport,
    connect: () => sessions.connect(),
    interruption,
    handOverSignals: () => signals.handOver(),
    async startWatchdog() {
      const watchdog = await context.startWatchdog((text) => output.printWarning(text));
      watchdogs.push(watchdog);
      return watchdog;
    },
    closeWatchdogs() {
      for (const watchdog of watchdogs.splice(0)) watchdog.close();
    },
    onWait: () => command.onWait?.(),
    onConflict: () => command.onConflict?.(),
    // The target is named in the first message instead of a separate one, because cron sends a mail for any output.
    info(text) {
      if (isSilent) return;
      output.printInfo(hasNamedTarget ? text : output.withTarget(text));
      hasNamedTarget = true;
    },
    warn: (text) => output.printWarning(text),
    reportError: (text) => output.printError(text),
  };
}
