/**
 * The base class of commands for registered containers. It combines the registry with the state of an engine, if one
 * answers.
 */
import type { EngineView, Registrations, RegistryQuery } from '../../registry/index.js';
import { listRegistrations, viewEngine } from '../../registry/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { EngineFlagValues } from '../flags/engine.js';
import { SessionCommand } from './session-command.js';

export abstract class RegistryCommand<Result extends object> extends SessionCommand<Result> {
  /**
   * Reads the registry and the engine in parallel. If no engine answers, the registrations are returned without
   * container states, and a warning is printed.
   */
  protected async registrations(
    flags: EngineFlagValues,
    session: ZooKeeperSession,
    query: RegistryQuery,
  ): Promise<Registrations> {
    const view = this.engineView(flags);
    const registrations = await listRegistrations(session, query, view);
    for (const warning of registrations.warnings) this.printWarning(warning);
    for (const path of registrations.denied) this.printWarning(`"${path}" is not shown: access control denies it`);
    if (registrations.denied.length > 0) this.setExitCode('partial');
    return registrations;
  }

  /** Reads the containers of the engine; undefined if no engine answers, which is reported once. */
  protected engineView(flags: EngineFlagValues): Promise<EngineView | undefined> {
    return this.queryEngine(flags, 'the state of the containers is unknown', viewEngine);
  }
}
