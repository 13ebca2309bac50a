/**
 * The base class of `cluster` commands that send four-letter words without opening a session. They also work on servers
 * that zkd does not manage.
 */
import type { Ensemble } from '../../operations/top/index.js';
import { asEnsemble } from '../target/target.js';
import { SessionCommand, type Flags } from './session-command.js';

export abstract class ProbeCommand<Result extends object> extends SessionCommand<Result> {
  /** Finds the current servers of the target. Those of a managed ensemble come from the engine. */
  protected async findEnsemble(flags: Flags): Promise<Ensemble> {
    const target = await this.targets.first();
    const own = await this.findManagedEnsemble(flags);
    return { connection: await this.connectionTo(own ? asEnsemble(target, own.name) : target, flags), own };
  }
}
