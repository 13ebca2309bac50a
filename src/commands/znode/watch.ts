import { childFlags } from '../../cli/flags/common/child.js';
import { superUserFlag } from '../../cli/flags/target/super-user.js';
import { pathArgument, recursiveFlag } from '../../cli/flags/znode/znode.js';
import { eventDocument, renderEvent, stateBytes } from '../../cli/render/znode/znode-event.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { warnIfChrootIsMissing } from '../../cli/target/missing-chroot.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { runChild } from '../../runtime/process/run-child.js';
import { watchTree, type WatchContext, type ZnodeEvent } from '../../znodes/index.js';
import type { Streamed } from '../../cli/output/output.js';

export default class ZnodeWatch extends SessionCommand<Streamed> {
  static override takesChild = true;
  static override exits: readonly ExitCodeName[] = ['zookeeper-unavailable', 'denied'];
  static override summary = 'Print the changes of a znode, or run a command for each change.';
  static override usage = 'znode watch PATH [-- COMMAND...]';
  static override description = `Prints a line for each change until you press Ctrl-C: created, changed, deleted or children. The znode does not have to exist yet.
With COMMAND, zkd runs it for each change instead. The command gets the variables ZKD_EVENT and ZKD_PATH. Its stdin has the new data or, for a children event, the children's names, one per line. If it fails, the watch stops with its exit code.`;
  static override examples = [
    { description: 'Watch a tree', command: '<%= config.bin %> znode watch /app --recursive' },
    {
      description: 'Print the next change as JSON',
      command: '<%= config.bin %> znode watch /app/config --json | head -1',
    },
    {
      description: 'Write each new value to a file',
      command: "<%= config.bin %> znode watch /app/config -- sh -c 'cat >app.conf'",
    },
  ];
  static override args = pathArgument;
  static override flags = { ...recursiveFlag('Also watch all descendants.'), ...childFlags, ...superUserFlag };

  protected override isStream = true;

  async run(): Promise<Streamed> {
    const { args, flags } = await this.parse(ZnodeWatch);
    const command = this.invocation.child && this.invocation.requireChild();
    const { path } = args;
    await this.childReport.open(flags.result);
    const signal = this.interruption();
    const context: WatchContext = {
      open: async () => {
        const session = await this.sessions.openSession();
        await warnIfChrootIsMissing(session, this.output);
        return session;
      },
      signal,
      onStart: (isPresent) =>
        this.output.printInfo(
          isPresent || path === '/' ? `Watching "${path}"` : `Watching "${path}", which does not exist yet`,
        ),
      onConnection: (isConnected) =>
        this.output.printInfo(isConnected ? 'Connected again' : 'The connection was lost; trying to reconnect'),
      onDenied: (denied) => this.output.printWarning(`"${denied}" is not watched: access control denies reading it`),
    };
    await this.stream(async () => {
      for await (const event of watchTree({ path, recursive: flags.recursive }, context)) {
        const shouldContinue = command ? await this.#runCommand(event, command, signal) : await this.#printEvent(event);
        if (!shouldContinue) break;
      }
    });
    return {};
  }

  /** Prints the event. Returns false if stdout was closed. */
  #printEvent(event: ZnodeEvent): Promise<boolean> {
    return this.output.writePart(eventDocument(event), () => renderEvent(event, this.output.style.stdout));
  }

  /** Runs the user's command for the event. Returns false if the command failed. */
  async #runCommand(event: ZnodeEvent, command: readonly [string, ...string[]], signal: AbortSignal): Promise<boolean> {
    const env = { ...this.context.env, ZKD_EVENT: event.type, ZKD_PATH: event.path };
    const { exitCode, startError } = await runChild({ command, input: stateBytes(event), env, signal });
    signal.throwIfAborted();
    if (startError !== null) this.output.printError(`Cannot run ${JSON.stringify(command[0])}: ${startError}`);
    if (exitCode === 0) return true;
    await this.childReport.exitAsChild({ source: 'child', code: exitCode });
    return false;
  }

  protected override get exitsAsChild(): boolean {
    return this.invocation.child?.[0] !== undefined;
  }
}
