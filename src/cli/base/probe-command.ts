/**
 * The base class of `cluster` commands that send four-letter words without opening a session. They also work on servers
 * that zkd does not manage.
 */
import { ZkdError } from '../../errors.js';
import type { Ensemble } from '../../top/index.js';
import type { Flags } from './selecting-command.js';
import { SessionCommand } from './session-command.js';

export abstract class ProbeCommand<Result extends object> extends SessionCommand<Result> {
  /** Returns the flags with the NAME argument as the value of `--cluster`. Like that flag, NAME overrides variables. */
  protected async withNameArgument<Values extends Flags>(flags: Values, argument: string | undefined): Promise<Values> {
    if (argument === undefined) return flags;
    if (this.isExplicit('connect')) throw new ZkdError('usage', '--connect cannot be used with an ensemble name');
    const { explicitName } = await import('../../cluster/index.js');
    const cluster = explicitName({ argument, flag: flags.cluster, isFlagExplicit: this.isExplicit('cluster') });
    return { ...flags, cluster, connect: undefined };
  }

  /** Finds the servers that the flags select. The result is not cached. */
  protected async findEnsemble(flags: Flags): Promise<Ensemble> {
    const name = this.isExplicit('connect') ? undefined : await this.findOwnCluster(flags);
    if (name === undefined) return { connection: await this.connection(flags), own: undefined };
    const connection = await this.connection({ ...flags, cluster: name, connect: undefined });
    return { connection, own: { name, engine: await this.engine(flags) } };
  }
}
