import { boolean, custom } from '@oclif/core/flags';
import { SessionCommand } from '../cli/base/session-command.js';
import { dryRunFlag, protectionYesFlag } from '../cli/flags/common/confirm.js';
import { advanced } from '../cli/flags/common/help-group.js';
import { showSecretsFlag } from '../cli/flags/config/keys.js';
import { registryFlag } from '../cli/flags/services/registry.js';
import { adminFlag } from '../cli/flags/target/session.js';
import { withoutVariable } from '../cli/flags/common/without-variable.js';
import { identifyTarget } from '../cli/target/find-ensemble.js';
import { liveOrigin } from '../cli/target/live-origin.js';
import { findManagedEnsemble } from '../cli/target/managed-ensemble.js';
import { discoveredRouteOf, type EnsembleTarget, type Target } from '../cli/target/target.js';
import type { Engine } from '../engine/index.js';
import type { Suggestion } from '../runtime/text/suggestion.js';
import type { ExitCodeName } from '../exit-codes.js';
import { withCleanUp } from '../runtime/async/clean-up.js';
import { parseWholeNumber } from '../runtime/text/quantities.js';
import type { ServicesCheck, UiContext } from '../ui/context.js';
import { openBrowser } from '../ui/open-browser.js';
import { withSecretFilter } from '../ui/secret-filter.js';
import { serve } from '../ui/server.js';
import { formatConnectString } from '../zookeeper/index.js';
import type { Streamed } from '../cli/output/output.js';
import { ignoreError } from '../runtime/ignore-error.js';

function shortNameOf(target: Target): string {
  if (target.kind === 'ensemble') return target.cluster;
  if (target.kind === 'remote') return target.remote.name;
  return discoveredRouteOf(target) ? target.name : formatConnectString(target.connect);
}

export default class Ui extends SessionCommand<Streamed> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'conflict', 'zookeeper-unavailable', 'refused'];
  static override changes = ['write'];
  static override summary = 'Browse an ensemble, its znodes and its locks in a web UI.';
  static override description = `Serves the web UI on 127.0.0.1 until you press Ctrl-C, prints its URL, and opens your browser. The UI is read-only unless you pass --write.
The URL contains an access token. Any user of this machine who knows the URL can see what you see.`;
  static override examples = [
    { description: 'Open the web UI for an ensemble or a remote', command: '<%= config.bin %> ui --cluster zk' },
    { description: 'Allow changes, and only print the URL', command: '<%= config.bin %> ui --write --no-open' },
    { description: 'Open it for any ZooKeeper', command: '<%= config.bin %> ui --connect zk1:2181,zk2:2181' },
  ];
  static override flags = {
    write: boolean({ summary: 'Allow editing, importing, moving, deleting and restoring znodes.' }),
    port: custom<number>({
      helpValue: 'N',
      parse: async (input) => parseWholeNumber(input, 'Port', 0, 65_535),
      summary: 'Port to listen on. [default: any free port]',
    })(),
    'no-open': boolean({ summary: 'Do not open the browser.' }),
    'show-secrets': {
      ...showSecretsFlag['show-secrets'],
      summary: 'Show the data in and below znodes with a restricted ACL.',
    },
    'admin-url': withoutVariable(adminFlag['admin-url']),
    ...protectionYesFlag,
    ...advanced({ ...dryRunFlag, registry: withoutVariable(registryFlag.registry) }),
  };
  protected override isStream = true;

  async run(): Promise<Streamed> {
    const { flags } = await this.parse(Ui);
    const target = await this.targets.first();
    const managedCluster = await findManagedEnsemble(this.targets);
    // Fail early for an invalid ensemble name or an unreadable file. Unavailable servers are not an error here, because
    // the web UI reports them.
    await this.sessions.connection();
    this.output.suggestions.pinTarget();
    const inspectorOptions = this.lookups.inspectorOptions('containers are unknown');
    const uiContext: UiContext = withSecretFilter({
      name: managedCluster?.name ?? shortNameOf(target),
      managedCluster,
      mayWrite: flags.write && !this.isDryRun,
      isProtected: target.isProtected,
      showsSecrets: flags['show-secrets'],
      registry: flags.registry,
      probe: this.context.queryServer,
      inspectorOptions,
      engine: () => this.engine(),
      identify: (engine: Engine) => identifyTarget(target, engine),
      connection: () => this.sessions.connection(),
      connect: () => this.sessions.connect(),
      checkServices: target.kind === 'ensemble' ? this.#createServicesCheck(target) : undefined,
      findDataOrigin: () => liveOrigin(managedCluster?.name, uiContext.connection, inspectorOptions),
      renderSuggestions: (commands: readonly Suggestion[]) => this.output.suggestions.render(commands),
      stopSignal: this.interruption(),
      report: (text: string) => this.output.printInfo(text),
    });
    await withCleanUp(async (defer) => {
      const onListen = async (url: string): Promise<void> => {
        await this.output.writePart({ url }, () => url);
        this.output.printInfo(`Serving ${uiContext.name}${uiContext.mayWrite ? '' : ' read-only'} until Ctrl-C`);
        if (this.isDryRun) this.output.printWarning('--write has no effect in a dry run (--dry-run or ZKD_DRY_RUN)');
        if (this.output.terminal.interactive && !flags['no-open'])
          await openBrowser(url, this.context.env, defer).catch(ignoreError('The user can open the printed URL'));
      };
      await this.stream((signal) =>
        serve(uiContext, { port: flags.port ?? 0, page: new URL('../page/', import.meta.url), signal, onListen }),
      );
    });
    return {};
  }

  #createServicesCheck(target: EnsembleTarget): ServicesCheck {
    return async (members, wrapSession, signal) => {
      const { withServices } = await import('../cli/shared/services-status.js');
      const query = { cluster: target.cluster, target, timeoutMs: undefined, wrapSession };
      return withServices(members, query, { ...this.agentHost, signal });
    };
  }
}
