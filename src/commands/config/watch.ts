import { configurationRootFlag } from '../../cli/flags/config/configuration.js';
import { prefixArgument } from '../../cli/flags/config/keys.js';
import { renderKeyEvent } from '../../cli/render/config/configuration.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { watchKeys, type KeyEvent } from '../../services/configuration/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import type { Streamed } from '../../cli/output/output.js';
import { formatCount } from '../../runtime/text/plural.js';
import { retryStartFlag } from '../../cli/flags/common/unattended.js';
import { advanced } from '../../cli/flags/common/help-group.js';

export default class ConfigWatch extends SessionCommand<Streamed> {
  static override exits: readonly ExitCodeName[] = ['zookeeper-unavailable', 'denied', 'refused'];
  static override summary = 'Print changes to configuration keys as they happen.';
  static override description = `Prints a line for each key that is created, changed or deleted, until you press Ctrl-C. Values are not shown. PREFIX does not have to exist yet.`;
  static override examples = [
    { description: 'Watch all keys', command: '<%= config.bin %> config watch' },
    {
      description: 'Wait for the next change of an application, in a script',
      command: '<%= config.bin %> config watch shop --json | head -1',
    },
  ];
  static override args = prefixArgument;
  static override flags = { ...configurationRootFlag, ...advanced(retryStartFlag()) };

  protected override isStream = true;

  async run(): Promise<Streamed> {
    const { args, flags } = await this.parse(ConfigWatch);
    return this.sessions.retryStart(() => this.#watch(flags, args.prefix));
  }

  async #watch(flags: { readonly root: string }, prefix: string | undefined): Promise<Streamed> {
    const signal = this.interruption();
    const events = watchKeys(
      {
        open: this.sessions.createOpener(),
        signal,
        onConnection: (isConnected) =>
          this.output.printInfo(isConnected ? 'Connected again' : 'The connection to ZooKeeper was lost; reconnecting'),
        onDenied: (denied) => this.output.printWarning(`No permission to read "${denied}", so it is not watched`),
        onStart: (count) => this.output.printInfo(`Watching ${formatCount(count, 'key')}`),
      },
      { root: flags.root, prefix },
    );
    await this.stream(async () => {
      for await (const event of events) if (!(await this.#writeEvent(event))) break;
    });
    return {};
  }

  /** Prints one event. Returns false if stdout was closed. */
  #writeEvent(event: KeyEvent): Promise<boolean> {
    return this.output.writePart(event, () => renderKeyEvent(event, this.output.style.stdout));
  }
}
