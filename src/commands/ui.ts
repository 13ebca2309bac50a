import { boolean, custom } from '@oclif/core/flags';
import { SessionCommand } from '../cli/base/session-command.js';
import { dryRunFlag, protectionYesFlag } from '../cli/flags/confirm.js';
import { showSecretsFlag } from '../cli/flags/keys.js';
import { registryFlag } from '../cli/flags/registry.js';
import type { RemoteFlagValues } from '../cli/flags/remote.js';
import { withoutVariable } from '../cli/flags/without-variable.js';
import type { Suggestion } from '../runtime/text/suggestion.js';
import type { ExitCodeName } from '../exit-codes.js';
import { withCleanUp } from '../runtime/async/clean-up.js';
import { parseWholeNumber } from '../runtime/text/quantities.js';
import type { UiContext } from '../ui/context.js';
import { openBrowser } from '../ui/open-browser.js';
import { withSecretFilter } from '../ui/secret-filter.js';
import { serve } from '../ui/server.js';
import { formatConnectString } from '../zookeeper/index.js';
import type { Streamed } from '../cli/base/output-command.js';

export default class Ui extends SessionCommand<Streamed> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'conflict', 'zookeeper-unavailable', 'refused'];
  static override changes = ['write'];
  static override summary = 'See the ensemble, the tree and who holds what in a browser.';
  static override description = `Serves a page on 127.0.0.1 until Ctrl-C, prints its address, and opens the browser if zkd runs at a terminal. The address has a token: anyone on this machine who knows it sees what you see.
The page is read-only without --write, and in a dry run. The data of a znode is hidden if not everybody may read it or one above it.`;
  static override examples = [
    { description: 'An ensemble of zkd', command: '<%= config.bin %> ui --cluster zk' },
    { description: 'With editing, and without opening the browser', command: '<%= config.bin %> ui --write --no-open' },
  ];
  static override flags = {
    port: custom<number>({
      helpValue: 'N',
      parse: async (input) => parseWholeNumber(input, 'Port', 0, 65_535),
      summary: 'Port of the page. [default: any that is free]',
    })(),
    'no-open': boolean({ summary: 'Do not open the browser.' }),
    write: boolean({ summary: 'Allow changes: edit, copy, move and delete znodes, set ACLs, and undo.' }),
    ...dryRunFlag,
    ...protectionYesFlag,
    ...showSecretsFlag,
    registry: withoutVariable(registryFlag.registry),
  };
  protected override isStream = true;

  async run(): Promise<Streamed> {
    const { flags } = await this.parse(Ui);
    const { remote } = flags as RemoteFlagValues;
    const name = remote || this.isExplicit('connect') ? undefined : await this.findOwnCluster(flags);
    // Fail early for an invalid ensemble name or an unreadable file. Unavailable servers are not an error here, because
    // the web UI reports them.
    await this.connection(flags);
    this.pinTarget();
    const uiContext: UiContext = withSecretFilter({
      name: name ?? remote?.name ?? (flags.connect ? formatConnectString(flags.connect) : ''),
      managedCluster: name === undefined ? undefined : { name, engine: await this.engine(flags) },
      mayWrite: flags.write && !this.isDryRun,
      isProtected: remote?.isProtected ?? false,
      showsSecrets: flags['show-secrets'],
      registry: flags.registry,
      probe: this.context.queryServer,
      inspectorOptions: this.inspectorOptions(flags, 'containers are unknown'),
      engine: () => this.engine(flags),
      connection: () => this.connection(flags),
      connect: () => this.connect(flags),
      renderSuggestions: (commands: readonly Suggestion[]) => this.renderSuggestions(commands),
      stopSignal: this.interruption(),
      report: (text: string) => this.printInfo(text),
    });
    await withCleanUp(async (defer) => {
      const onListen = async (url: string): Promise<void> => {
        await this.writePart({ url }, () => url);
        this.printInfo(`Serving ${uiContext.name}${uiContext.mayWrite ? '' : ' read-only'} until Ctrl-C`);
        if (this.isDryRun) this.printWarning('--write has no effect in a dry run (--dry-run or ZKD_DRY_RUN)');
        if (this.terminal.interactive && !flags['no-open']) await openBrowser(url, this.context.env, defer);
      };
      await this.stream((signal) =>
        serve(uiContext, { port: flags.port ?? 0, page: new URL('../page/', import.meta.url), signal, onListen }),
      );
    });
    return {};
  }
}
