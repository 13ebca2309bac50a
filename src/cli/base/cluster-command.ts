/** The base class of the `cluster` commands: selects the ensemble and shows progress. */
import { findMemberByContainer, parseContainerName, explicitName, selectCluster } from '../../cluster/index.js';
import type { UpContext } from '../../cluster/index.js';
import { ZkdError } from '../../errors.js';
import type { ChildOptions } from '../../runtime/process/run-child.js';
import { RemoteCommand } from './remote-command.js';
import { clusterFlag } from '../flags/cluster.js';
import { engineChoice, engineFlags, type EngineFlagValues } from '../flags/engine.js';
import { rejectOnWindows } from '../native-windows.js';
import { promptChoice } from '../terminal/prompt.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';

interface ClusterInput {
  readonly args: { readonly name?: string | undefined };
  readonly flags: {
    readonly cluster?: string | undefined;
    readonly 'docker-host'?: string | undefined;
    readonly context?: string | undefined;
  };
}

export abstract class ClusterCommand<Result extends object> extends RemoteCommand<Result> {
  static override baseFlags = { ...RemoteCommand.baseFlags, ...clusterFlag, ...engineFlags };

  /**
   * Returns the ensemble that the NAME argument, `--cluster` or ZKD_CLUSTER names, or else the only existing ensemble.
   */
  protected async clusterName(
    { args, flags }: ClusterInput,
    options: { readonly requiresExplicitName?: boolean } = {},
  ): Promise<string> {
    const name = await selectCluster(() => this.engine(flags), {
      argument: args.name,
      flag: flags.cluster,
      isFlagExplicit: this.isExplicit('cluster'),
      prompt: this.output.terminal.interactive ? (names) => promptChoice('Which ensemble?', names) : undefined,
      requiresExplicitName: options.requiresExplicitName ?? false,
    });
    this.useEnsemble(name);
    return name;
  }

  /**
   * Returns the ensemble that the user has named. Disruptive commands use this, so that they never guess their target.
   */
  protected requireClusterName({ args, flags }: ClusterInput): string {
    const name = explicitName({ argument: args.name, flag: flags.cluster, isFlagExplicit: this.isExplicit('cluster') });
    if (name === undefined) {
      throw new ZkdError('usage', 'No ensemble specified: use --cluster or ZKD_CLUSTER', {
        suggestions: ['--cluster NAME'],
      });
    }
    this.useEnsemble(name);
    return name;
  }

  /** Makes this ensemble the command's target. Throws `usage` if the name belongs to a remote. */
  protected useEnsemble(name: string): void {
    this.rejectRemote(name);
    this.output.targetName = `ensemble "${name}"`;
  }

  /**
   * Warns if `name`, which is used as an ensemble name, is the name of a member's container. The engine is queried only
   * if `name` looks like such a container name.
   */
  protected async warnIfContainerName(name: string, flags: EngineFlagValues): Promise<void> {
    if (!parseContainerName(name)) return;
    const member = await findMemberByContainer(await this.engine(flags), name);
    if (!member) return;
    const finding = `"${name}" is the container of member ${member.id} of ensemble "${member.cluster}"`;
    const command = cmd`zkd cluster up ${member.cluster}`;
    this.output.printWarning(
      advice`${finding}, but this command treats it as the name of a separate ensemble. For the member's ensemble, run: ${command}`,
    );
  }

  /**
   * Returns the child command after `--`, if there is one. Its environment makes any nested zkd call use the same
   * engine as this command.
   */
  protected childCommand(flags: EngineFlagValues): Pick<ChildOptions, 'command' | 'env'> | undefined {
    if (!this.invocation.child) return undefined;
    const [file, ...rest] = this.invocation.child;
    if (!file) throw new ZkdError('usage', 'No command specified: put it after "--"');
    rejectOnWindows(
      this.context.platform,
      `"zkd ${this.invocation.command}" with a command after "--"`,
      'process-tree',
    );
    // Redrawing the progress list would erase the command's output.
    this.output.terminal = { ...this.output.terminal, animated: false };
    const { dockerHost, context } = engineChoice(flags, this.invocation.isExplicit);
    return {
      command: [file, ...rest],
      env: { ...this.context.env, ZKD_DOCKER_HOST: dockerHost, ZKD_CONTEXT: context },
    };
  }

  /** Returns the context for actions that may have to ask the user for confirmation. */
  protected async upContext(flags: EngineFlagValues): Promise<UpContext> {
    const context = await this.actionContext(flags);
    return { ...context, confirm: this.confirm };
  }
}
