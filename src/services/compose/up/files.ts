/** Writes the files of `x-zkd.config` into new containers before their start, and delivers them to running ones. */
import type { ContainerSummary } from '../../../engine/index.js';
import { withCleanUp } from '../../../runtime/async/clean-up.js';
import { readDeclaration } from '../../../servers/sessions/index.js';
import {
  deliveryFailedError,
  groupByFormat,
  hasFile,
  keysSource,
  outdatedReplicasError,
  planSingleDelivery,
  planStartFiles,
  type DeliveryOutcome,
  type DeliveryResult,
  type SingleDelivery,
  type StartFile,
  type StartFilesPlan,
  type StartFilesRequest,
  type TargetSelector,
} from '../../configuration/index.js';
import { viewEngine } from '../../registry/index.js';
import type { ProjectService } from '../project/index.js';
import { registeredNameOf, type ProjectUpContext, type ProjectUpRequest } from './context.js';
import { releaseServiceLeases } from './leases.js';

export class ServiceFiles {
  readonly #settings: StartFilesRequest & { readonly after: NonNullable<StartFilesRequest['after']> };

  constructor(
    private readonly service: ProjectService,
    { configurationRoot, declaration }: ProjectUpRequest,
    private readonly context: ProjectUpContext,
  ) {
    const { reloadSignal: signal, configFiles, lock } = service;
    this.#settings = {
      service: registeredNameOf(service) ?? null,
      files: configFiles,
      roots: { root: configurationRoot, registry: context.root },
      after: signal === undefined ? { kind: 'nothing' } : { kind: 'signal', signal },
      by: readDeclaration(declaration),
      timeoutMs: context.timeoutMs,
      isDelivered: lock === undefined,
    };
  }

  async planStart(containers: readonly ContainerSummary[]): Promise<StartFilesPlan | undefined> {
    return this.service.configFiles.length > 0 ? planStartFiles(this.#settings, containers, this.context) : undefined;
  }

  /** Returns whether one of the running containers lacks the file of the stored keys. */
  async isOutdated(file: StartFile, running: readonly ContainerSummary[]): Promise<boolean> {
    const previews = await Promise.all((await this.#plan(file, running)).map((delivery) => delivery.preview()));
    if (previews.some(({ outdated }) => outdated.length > 0)) return true;
    return previews.some(({ outcomes }) => outcomes.some(({ outcome }) => outcome !== 'unchanged'));
  }

  /** Returns whether a container has changed. Rejects with `partial` unless all of them have the file. */
  async deliver(file: StartFile, running: readonly ContainerSummary[]): Promise<boolean> {
    const outcomes: DeliveryOutcome[] = [];
    for (const delivery of await this.#plan(file, running)) {
      const result = await this.#apply(delivery);
      if (!result.outcomes.every(hasFile)) throw deliveryFailedError(result.version, result.outcomes, false);
      if (result.outdated.length > 0)
        throw outdatedReplicasError(result.version, result.outcomes, result.outdated, false);
      outcomes.push(...result.outcomes);
    }
    return outcomes.some(({ outcome }) => outcome === 'delivered');
  }

  #apply(delivery: SingleDelivery): Promise<DeliveryResult> {
    return withCleanUp((defer) => {
      defer(() => releaseServiceLeases(this.service, this.context));
      return delivery.apply();
    });
  }

  /** Plans one delivery for each format that the file has in the containers. */
  async #plan({ prefix, path }: StartFile, running: readonly ContainerSummary[]): Promise<SingleDelivery[]> {
    const { context } = this;
    const { engine, session, observer, signal, timeoutMs, isDefaultTimeout, root: registry } = context;
    const { service, roots, after, by } = this.#settings;
    const targets = running.map(({ name }) => ({ container: name, path }));
    const all: TargetSelector = service === null ? { kind: 'named', targets } : { kind: 'service', service, path };
    const view = await viewEngine(engine);
    const groups = await groupByFormat(all, { engine, session, view, identity: context, registry });
    const rules = { roots, after, by, timeoutMs, isDefaultTimeout, owner: {}, maxUnavailable: { count: 1 } };
    const warn = observer.warn.bind(observer);
    const onContainer = ({ container, warning }: DeliveryOutcome): void => {
      if (warning !== null) warn(`${container}: ${warning}`);
    };
    const callbacks = { onContainer, onWarning: warn, onWait: warn, onStart: () => undefined };
    const options = { ...callbacks, signal, allowsMissing: false, outageTimeoutMs: timeoutMs };
    const plans = [...groups].map(([format, selector]) => {
      const spec = { ...rules, selector, source: keysSource([prefix], format), identify: async () => context };
      return planSingleDelivery(context, spec, options);
    });
    return Promise.all(plans);
  }
}
