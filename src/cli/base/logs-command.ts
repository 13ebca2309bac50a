/** The base class of the commands that read the members' logs. They also work on servers that zkd does not manage. */
import { loadServerLogs, type ServerLogs, type LogSelection } from '../../servers/log-streams/index.js';
import type { Engine } from '../../engine/index.js';
import { hasCode } from '../../errors.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';
import type { EngineFlagValues } from '../flags/target/engine.js';
import { isBeyondEngine, type Target } from '../target/target.js';
import { ClusterCommand } from './cluster-command.js';

export abstract class LogsCommand<Result extends object> extends ClusterCommand<Result> {
  /** Calls `work` with the logs of external servers. If one of them cannot be read, the exit code becomes `partial`. */
  protected async withServerLogs(
    target: Target,
    request: LogSelection,
    flags: EngineFlagValues,
    work: (logs: ServerLogs) => Promise<void>,
  ): Promise<void> {
    const { openServerLogs } = await loadServerLogs();
    const logs = await openServerLogs(request, {
      connection: await this.targets.connect(target),
      probe: this.context.queryServer,
      signal: this.interruption(),
      warn: (text) => this.output.printWarning(text),
      // Behind a tunnel, the addresses say nothing about the containers of this engine.
      queryEngine: async (query) => (isBeyondEngine(target) ? undefined : this.#queryEngine(flags, query)),
    });
    this.output.printInfo(logs.sources.map(({ member, name }) => `member-${member} is ${name}`).join(', '));
    await work(logs);
    if (logs.isPartial && !request.follow) this.setExitCode('partial');
  }

  async #queryEngine<T>(flags: EngineFlagValues, query: (engine: Engine) => Promise<T>): Promise<T | undefined> {
    try {
      return await query(await this.engine(flags));
    } catch (error) {
      if (!hasCode(error, 'engine-unavailable')) throw error;
      logIgnoredError('The error for a log without a container explains all ways to reach it', error);
      return undefined;
    }
  }
}
