/**
 * The base class of commands for registered containers. It combines the registry's records with the container states
 * from the engine, if the engine is available.
 */
import { isUnavailable } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import {
  NO_EXPLANATION,
  explainUnregistered,
  findOwnName,
  mayBeDefaultName,
  viewEngine,
  type AgentPresence,
  type EngineView,
  type Explanation,
  type UnregisteredQuery,
} from '../../services/registry/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { AgentNeed } from '../agent/agent-host.js';
import { describeUnregistered, summarizeUnregistered } from '../render/services/unregistered.js';
import type { RegistryListing } from '../shared/registry-listing.js';
import { confirmNamedCluster } from '../target/find-ensemble.js';
import { SessionIdentity } from '../target/registry-identity.js';
import { SessionCommand } from './session-command.js';

export abstract class RegistryCommand<Result extends object> extends SessionCommand<Result> {
  // For its manifest, oclif stops collecting static properties at the first base class that has none.
  static override enableJsonFlag = true;
  static override baseFlags = SessionCommand.baseFlags;

  #identity: SessionIdentity | undefined;

  /** What identifies the selected ZooKeeper as the owner of containers and balancers on this engine. */
  protected get identity(): SessionIdentity {
    this.#identity ??= new SessionIdentity(this.targets, {
      currentSession: () => this.sessions.first?.session,
      rivals: {
        open: (options) => this.context.openSession({ ...options, signal: this.interruption() }),
        warn: this.output.printWarningOnce,
      },
    });
    return this.#identity;
  }

  /**
   * Starts an agent if the target is a managed ensemble without one, or else says that none is running. Returns the
   * agent that it has found. The command needs `noAgentFlag`.
   */
  protected async ensureAgent(need: AgentNeed): Promise<AgentPresence | undefined> {
    const [{ ensureAgent }, target, engine] = await Promise.all([
      import('../agent/index.js'),
      this.targets.first(),
      this.engine(),
    ]);
    const { cluster } = await this.identity.read(engine);
    const latest = this.sessions.first?.session;
    const session = latest?.state === 'connected' ? latest : undefined;
    return ensureAgent({ ...need, target, cluster, session }, this.agentHost);
  }

  /** Returns the name of the ensemble's own container if this is its default name, or else the name itself. */
  protected readonly findOwnName = async (name: string): Promise<string> => {
    if (!mayBeDefaultName(name)) return name;
    const target = await this.targets.first();
    const cluster =
      target.kind === 'ensemble' ? target.cluster : await confirmNamedCluster(target, this.targets.context);
    return cluster === undefined ? name : findOwnName(name, cluster, await this.engine());
  };

  /** Reads the containers of the engine. If the engine is unavailable, warns once and returns undefined. */
  protected engineView(): Promise<EngineView | undefined> {
    return this.lookups.queryEngine('The state of the containers is unknown', viewEngine);
  }

  /** Finds out and prints why containers are not in a listing. This takes more requests, so use it for a shortage. */
  protected async reportUnregistered(
    session: ZooKeeperSession,
    { view, registrations, denied }: RegistryListing,
    query: UnregisteredQuery,
  ): Promise<Explanation> {
    // A container may have a record that cannot be read.
    if (!view || denied.length > 0) return NO_EXPLANATION;
    const engine = await this.engine();
    const explanation = await this.identity
      .read(engine)
      .then((identity) => explainUnregistered(session, engine, { view, registrations }, { ...query, ...identity }))
      .catch(ignoreError('The result is valid without its cause', { only: isUnavailable, fallback: NO_EXPLANATION }));
    const isSelective = (query.service ?? query.name) !== undefined;
    const describe = isSelective ? describeUnregistered : summarizeUnregistered;
    for (const warning of describe(explanation.unregistered)) this.output.printWarningOnce(warning);
    return explanation;
  }
}
