import { boolean } from '@oclif/core/flags';
import { configurationRootFlag } from '../../cli/flags/config/configuration.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { dryRunFlag, protectionYesFlag } from '../../cli/flags/common/confirm.js';
import { deliveryFlags, deliveryRulesOf } from '../../cli/flags/config/delivery.js';
import { prefixesArgument } from '../../cli/flags/config/keys.js';
import { noAgentFlag } from '../../cli/flags/services/agent.js';
import { registryFlag } from '../../cli/flags/services/registry.js';
import { settleFlag } from '../../cli/flags/common/settle.js';
import { readSyncInput, type SelectedDelivery } from '../../cli/input/sync-deliveries.js';
import { renderDelivery, renderPlannedDelivery, summarizeDelivery } from '../../cli/render/config/delivery.js';
import { RegistryCommand } from '../../cli/base/registry-command.js';
import {
  deliveryFailedError,
  describeLoneProfile,
  describeOmitted,
  documentOf,
  outdatedReplicasError,
  findNamedTargets,
  parseKey,
  hasFile,
  planSingleDelivery,
  reconcileDeliveries,
  type DeliveryOutcome,
  type DeliveryResult,
  type SingleDelivery,
  type DeliverySpec,
  type LookupContext,
  type ReconcileRequest,
  type Skip,
  type SkippedContainer,
  type SyncDocument,
} from '../../services/configuration/index.js';
import type { Engine } from '../../engine/index.js';
import { hasReason, isInterruption, messageOf, ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { defaultNameOf, viewEngine, type RegistryIdentity } from '../../services/registry/index.js';
import { selectReplicas } from '../../services/registry/replicas/index.js';
import { declareSelf, readDeclaration } from '../../servers/sessions/index.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { retryDuringOutage } from '../../runtime/async/retry-during-outage.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { retryStartFlag } from '../../cli/flags/common/unattended.js';
import type { InferredFlags } from '@oclif/core/interfaces';

interface SyncResult {
  /** Version of the delivered configuration, as `config status` shows it. Those of several files have commas. */
  readonly version: string;
  /** The outcome for each container. In a dry run, these are the expected outcomes. */
  readonly containers: readonly SyncDocument[];
  /** The other containers of the service, if there are any, each with the reason why it does not get the file. */
  readonly skipped?: readonly SkippedContainer[];
  readonly dryRun: boolean;
}

type SyncFlags = InferredFlags<typeof ConfigSync.flags>;

export default class ConfigSync extends RegistryCommand<SyncResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'engine-unavailable',
    'zookeeper-unavailable',
    'partial',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Deliver a configuration file to running containers.';
  static override description = `Creates a file from the keys below PREFIX or from a template, copies it into each container, and notifies the program with --signal, --exec or --restart.
Containers are updated one at a time, and each must be healthy again before the next. If one crashes or fails a health check, zkd stops, and gives each updated container its old file back. Running the command again skips the containers that are up to date.`;
  static override examples = [
    {
      description: 'Deliver keys as a .env file, and restart the container',
      command: '<%= config.bin %> config sync shop --target shop-1:/srv/app.env --restart',
    },
    { description: 'Repeat the deliveries of a service', command: '<%= config.bin %> config sync --service web' },
    {
      description: 'Keep the configuration of a proxy up to date',
      command:
        '<%= config.bin %> config sync --template haproxy.cfg.hbs --target proxy:/etc/haproxy/haproxy.cfg --signal USR2 --watch',
    },
    {
      description: 'Update all instances of a service, a quarter at a time',
      command: `<%= config.bin %> config sync --template nginx.conf.hbs --service web --path /etc/nginx/nginx.conf --exec 'nginx -t && nginx -s reload' --max-unavailable 25%`,
    },
  ];
  static override args = prefixesArgument;
  static override flags = {
    ...deliveryFlags,
    watch: boolean({ summary: 'Keep running, and deliver each change until Ctrl-C.' }),
    ...dryRunFlag,
    ...advanced({
      ...retryStartFlag(),
      ...settleFlag,
      ...configurationRootFlag,
      ...registryFlag,
      ...protectionYesFlag,
    }),
    ...noAgentFlag,
  };

  #delivering: Promise<unknown> | undefined;
  #hasPrintedTarget = false;
  #skips: readonly Skip[] = [];

  async run(): Promise<SyncResult> {
    const { args, flags } = await this.parse(ConfigSync);
    const prefixes = (args.prefix ?? []).map(parseKey);
    const { invocation, context } = this;
    const findDeliveries = await readSyncInput({ prefixes, flags, invocation, stdin: context.stdin });
    return this.sessions.retryStart(async () => {
      const warning = await describeLoneProfile(this.sessions.openSession, flags.root, prefixes);
      if (warning !== undefined) this.output.printWarning(warning);
      const deliveries = await findDeliveries((work) => this.#lookUp(flags, work));
      // A container that is named as a target may have no service. The delivery says if it needs an agent.
      const need = { root: flags.registry, reportsAbsence: flags.service === undefined };
      const restarts = deliveries.some(({ after }) => after.kind === 'restart');
      if (restarts && (await this.#mayHaveTargets(flags, deliveries))) await this.ensureAgent(need);
      return this.#sync(flags, deliveries).catch((error: unknown) => {
        this.#printSkips();
        throw this.#withSkips(error);
      });
    });
  }

  /** A single delivery to an unknown service or container fails, and must not leave an agent behind. */
  async #mayHaveTargets(flags: SyncFlags, deliveries: readonly SelectedDelivery[]): Promise<boolean> {
    const { service: name, registry: root, watch } = flags;
    if (watch) return true;
    if (name === undefined) {
      const named = deliveries.flatMap(({ selector }) => (selector.kind === 'named' ? selector.targets : []));
      const identify = async (): Promise<RegistryIdentity> => this.identity.read(await this.engine());
      const { missing } = await this.#lookUp(flags, (context) => findNamedTargets(named, context, identify));
      return missing.length === 0;
    }
    const found = await this.#lookUp(flags, (context) =>
      selectReplicas(name, { ...context, root }, { isService: true }),
    );
    return found.replicas.length + found.skipped.length > 0;
  }

  #printSkips(): void {
    for (const { container, cause, remedy } of this.#skips) {
      const warning = `${container} is skipped, because ${cause}`;
      this.output.printWarningOnce(remedy === undefined ? warning : advice`${warning}. ${remedy}`);
    }
  }

  get #skipFields(): Pick<SyncResult, 'skipped'> {
    const skipped = this.#skips.map(({ container, cause }) => ({ container, cause }));
    return skipped.length > 0 ? { skipped } : {};
  }

  #withSkips(error: unknown): unknown {
    if (this.#skips.length === 0 || !(error instanceof ZkdError)) return error;
    return error.with({ details: this.#skipFields });
  }

  async #sync(flags: SyncFlags, deliveries: readonly SelectedDelivery[]): Promise<SyncResult> {
    const by = readDeclaration(declareSelf(this.context.env));
    const rules = { ...deliveryRulesOf(flags), isDefaultTimeout: !this.invocation.isSet('health-timeout') };
    const engine = await this.engine();
    const callbacks = this.#createCallbacks(engine);
    const requests = deliveries.map((delivery): DeliverySpec => ({ ...rules, ...delivery, by, ...callbacks }));
    if (flags.watch && !this.isDryRun) {
      await this.#watch(
        requests.map((request) => ({ ...request, settleMs: flags.settle })),
        engine,
      );
      return { version: '', containers: [], dryRun: false };
    }
    // A missing container or key must stop the command before its first delivery.
    for (const request of requests.slice(1)) await this.#plan(request, engine, flags, async () => undefined);
    const results: DeliveryResult[] = [];
    for (const request of requests) {
      // This ends the lease of the previous delivery. A rollout that waits for it would block the next one for ever.
      if (results.length > 0) await this.sessions.first?.session.close();
      const result = await this.#plan(request, engine, flags, (delivery) => this.execute(delivery));
      results.push(result);
      if (!result.outcomes.every(hasFile)) break;
      if (result.outdated.length === 0) this.#printSuccess(result, request);
    }
    return this.#toResult(results, requests.slice(results.length));
  }

  #plan<T>(
    request: DeliverySpec,
    engine: Engine,
    flags: SyncFlags,
    work: (delivery: SingleDelivery) => Promise<T>,
  ): Promise<T> {
    return this.#withSession(async (session, signal) => {
      const delivery = await planSingleDelivery({ session, engine }, request, {
        signal,
        allowsMissing: flags.watch,
        onContainer: (outcome) => this.#printOutcome(outcome),
        onInterrupted: (outcome) => this.#printInterrupted(outcome),
        onWarning: (warning) => this.output.printWarning(warning),
        onWait: (message) => this.output.printInfo(message),
        outageTimeoutMs: this.input['timeout'] as number,
        onStart: (started) => {
          this.#delivering = started;
        },
      });
      return work(delivery);
    });
  }

  #printSuccess({ outcomes }: DeliveryResult, { after }: DeliverySpec): void {
    const { isDryRun, output } = this;
    if (isDryRun) output.print(outcomes.map((outcome) => renderPlannedDelivery(outcome, after, output.style.stdout)));
    this.#printSkips();
    output.summarize(summarizeDelivery(outcomes, this.#skips.length, isDryRun));
  }

  /** Throws unless every container has every file. `omitted` are the deliveries after one that has failed. */
  #toResult(results: readonly DeliveryResult[], omitted: readonly DeliverySpec[]): SyncResult {
    const { isDryRun: dryRun } = this;
    const version = results.map((result) => result.version).join(',');
    const outcomes = results.flatMap((result) => result.outcomes);
    const outdated = results.flatMap((result) => result.outdated);
    for (const { selector } of omitted) this.output.printWarning(describeOmitted(selector));
    if (!outcomes.every(hasFile)) throw deliveryFailedError(version, outcomes, dryRun);
    if (outdated.length > 0) throw outdatedReplicasError(version, outcomes, outdated, dryRun);
    if (!dryRun && outcomes.length > 0) this.output.suggestNext(cmd`zkd config status`);
    return { version, containers: outcomes.map(documentOf), ...this.#skipFields, dryRun };
  }

  #createCallbacks(engine: Engine): Pick<DeliverySpec, 'identify' | 'onSkip'> {
    return {
      identify: () => this.identity.read(engine),
      onSkip: (skips) => {
        this.#skips = skips;
        // A single delivery names them at its end, when the list is final.
        if (this.isStream) this.#printSkips();
      },
    };
  }

  async #watch(requests: readonly ReconcileRequest[], engine: Engine): Promise<void> {
    this.isStream = true;
    await this.sessions.first?.session.close();
    await this.stream((signal) =>
      reconcileDeliveries(requests, {
        engine,
        open: this.sessions.createOpener(),
        signal,
        onContainer: (outcome) =>
          void this.#writeEvent(outcome).catch(ignoreError('The command exits after an interruption anyway')),
        onError: (error) => this.output.printWarning(messageOf(error)),
        onWait: (message) => this.output.printInfo(message),
        onWarning: (warning) => this.output.printWarning(warning),
        onConnection: (isConnected) =>
          this.output.printInfo(
            isConnected ? 'Connected again' : 'The connection to ZooKeeper was lost; the containers keep their files',
          ),
      }),
    );
  }

  /** Reads earlier deliveries. A watcher waits for the engine, which may start later than zkd. */
  #lookUp<T>({ registry, service, watch }: SyncFlags, work: (context: LookupContext) => Promise<T>): Promise<T> {
    const isOutage = (error: unknown): boolean => {
      if (!watch || this.isDryRun || !hasReason(error, 'unreachable')) return false;
      this.output.printWarningOnce(messageOf(error));
      return true;
    };
    const attempt = async (session: ZooKeeperSession): Promise<T> => {
      const engine = await this.engine();
      const view = await viewEngine(engine);
      const hasFallbackNames = view.containers.some((container) => defaultNameOf(container) !== undefined);
      const identity = service !== undefined || hasFallbackNames ? await this.identity.read(engine) : undefined;
      return work({ session, engine, view, identity, registry });
    };
    return this.sessions.run((session, signal) => retryDuringOutage({ signal, isOutage }, () => attempt(session)));
  }

  /** Works like `sessions.run`, but uses the session of the look-up if that is still open. */
  #withSession<T>(work: (session: ZooKeeperSession, signal: AbortSignal) => Promise<T>): Promise<T> {
    const session = this.sessions.first?.session;
    if (session?.state !== 'connected') return this.sessions.run(work);
    const signal = this.interruption();
    return unlessAborted(work(session, signal), signal);
  }

  #printOutcome(outcome: DeliveryOutcome): void {
    // Failures are reported at the end.
    if (outcome.error === null) this.output.print(renderDelivery(outcome, this.output.style.stdout));
    if (outcome.warning !== null) this.output.printWarning(`${outcome.container}: ${outcome.warning}`);
  }

  #printInterrupted(outcome: DeliveryOutcome): void {
    const { container, error } = outcome;
    this.output.printInfo(error ? `${container}: ${error.message}` : renderDelivery(outcome, this.output.style.stderr));
  }

  /** Prints one event of `--watch`. Returns false if stdout was closed. */
  #writeEvent(outcome: DeliveryOutcome): Promise<boolean> {
    if (outcome.warning !== null) this.output.printWarning(`${outcome.container}: ${outcome.warning}`);
    const document = { time: new Date().toISOString(), ...documentOf(outcome) };
    const delivery = renderDelivery(outcome, this.output.style.stdout);
    const line = this.#hasPrintedTarget ? delivery : this.output.withTarget(delivery);
    this.#hasPrintedTarget = true;
    return this.output.writePart(document, () => line);
  }

  /**
   * Waits for running deliveries after Ctrl-C, so that no file is left incomplete, and every program with a new file
   * still gets its signal, command or restart.
   */
  override async finally(): Promise<void> {
    await this.#delivering?.catch((error: unknown) => {
      // The command has already reported the error.
      if (isInterruption(error)) this.output.printInfo('To finish the delivery, run the same command again');
    });
    await super.finally();
  }
}
