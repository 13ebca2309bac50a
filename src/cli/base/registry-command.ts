/**
 * The base class of commands for registered containers. It combines the registry's records with the container states
 * from the engine, if the engine is available.
 */
import type { EngineView, Registrations, RegistryQuery } from '../../services/registry/index.js';
import { listRegistrations, viewEngine } from '../../services/registry/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { EngineFlagValues } from '../flags/target/engine.js';
import { SessionCommand } from './session-command.js';

export abstract class RegistryCommand<Result extends object> extends SessionCommand<Result> {
  readonly #warnings = new Set<string>();

  /**
   * Reads the registry and the engine in parallel. If the engine is unavailable, prints a warning and returns the
   * registrations without container states.
   */
  protected async registrations(
    flags: EngineFlagValues,
    session: ZooKeeperSession,
    query: RegistryQuery,
  ): Promise<Registrations> {
    const view = this.engineView(flags);
    const registrations = await listRegistrations(session, query, view);
    this.reportProblems(registrations);
    return registrations;
  }

  /** Prints the warnings about the records. If some cannot be read, the exit code becomes `partial`. */
  protected reportProblems({ warnings, denied }: Pick<Registrations, 'warnings' | 'denied'>): void {
    for (const warning of warnings) this.#warnOnce(warning);
    for (const path of denied) this.#warnOnce(`"${path}" is not shown: its ACL denies access`);
    if (denied.length > 0) this.setExitCode('partial');
  }

  #warnOnce(text: string): void {
    if (!this.#warnings.has(text)) this.output.printWarning(text);
    this.#warnings.add(text);
  }

  /** Reads the containers of the engine. If the engine is unavailable, warns once and returns undefined. */
  protected engineView(flags: EngineFlagValues): Promise<EngineView | undefined> {
    return this.queryEngine(flags, 'The state of the containers is unknown', viewEngine);
  }
}
