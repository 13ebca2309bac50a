/**
 * The base class of every command. It parses the flags, provides the targets and the engine that they select, and
 * executes planned changes. Clients are opened at first use and are always closed.
 */
import { boolean } from '@oclif/core/flags';
import type { Input, ParserOutput } from '@oclif/core/interfaces';
import type { EndpointOptions, Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { Lazy } from '../../runtime/async/lazy.js';
import { executeChange, type ChangeOptions, type ChangePlan } from '../../runtime/change.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import type { AgentHost } from '../agent/agent-host.js';
import type { Failure } from '../failure.js';
import { explainFlags } from '../flags/common/explained.js';
import { isAbsence, USE_MISSING_OK, type Absence } from '../flags/common/missing-ok.js';
import { engineChoice, engineOfRemote, type EngineFlagValues } from '../flags/target/engine.js';
import { hasEnsembleArgument } from '../flags/target/names.js';
import { explainFailure } from '../hints/explain-failure.js';
import { checkDryRunVariable } from '../input/dry-run-variable.js';
import type { FlagDefinitions } from '../input/invocation.js';
import { parseInput, selectParsedArguments } from '../input/parse-input.js';
import { rejectUnreadVariables } from '../input/unread-variables.js';
import { readTarget } from '../output/target-flags.js';
import { withRaisedLimit } from '../probe-limit.js';
import { queryOptionalEngine } from '../target/ensemble-variables.js';
import { FIRST_SIDE } from '../target/side.js';
import { Targets } from '../target/targets.js';
import { Confirmations } from './confirmations.js';
import { ReportingCommand } from './reporting-command.js';

type Values = Record<string, unknown>;

export interface ParsedValues {
  readonly args: Values;
  readonly flags: Values;
}

/** `Result` is the type of the command's JSON document: `--json` prints what `run()` returns. */
export abstract class ZkdCommand<Result extends object> extends ReportingCommand {
  static override enableJsonFlag = true;
  static override baseFlags = {
    quiet: boolean({
      char: 'q',
      env: 'ZKD_QUIET',
      summary: 'Print only errors on stderr. In a list, -q also prints only the names.',
      helpGroup: 'GLOBAL',
    }),
    'no-color': boolean({ summary: 'Turn off colours and animation, like NO_COLOR=1.', helpGroup: 'GLOBAL' }),
  };
  /** The exit codes that this command can return, besides those that all commands share. The help text lists them. */
  static exits: readonly ExitCodeName[] = [];
  /**
   * Whether the command makes changes. If this is a list of flags or arguments, the command makes changes only when one
   * of them is set.
   */
  static changes: boolean | readonly string[] = false;
  /** Whether the command changes only files on this machine, so that a protected remote needs no confirmation. */
  static changesOnlyFiles = false;

  /** The parsed flags and arguments. */
  protected input: Values = {};
  #targets: Targets | undefined;
  #confirmations!: Confirmations;
  readonly #engine = new Lazy<Engine>();
  readonly #secondEngine = new Lazy<Engine>();

  abstract override run(): Promise<Result>;

  protected override async parse<F extends Values, B extends Values, A extends Values>(
    options: Input<F, B, A>,
    argv: string[] = this.argv,
  ): Promise<ParserOutput<F, B, A>> {
    const { invocation, output } = this;
    const { shell, env } = this.context;
    await rejectUnreadVariables(invocation, env, this.#flagsOutsideInvocation);
    const { args = {}, strict, enableJsonFlag } = options;
    const input = {
      args: shell?.adaptArguments({ ...args }, invocation) ?? selectParsedArguments(args),
      flags: invocation.flags,
      strict,
      enableJsonFlag,
    };
    const { takesText } = this.ctor as typeof ZkdCommand;
    const words = takesText && invocation.child ? [...argv, '--', ...invocation.child] : argv;
    const parsed = await parseInput(input as unknown as Input<F, B, A>, (adapted) => super.parse(adapted, words));
    Object.assign(parsed.flags, shell?.target.flags);
    if (output.isNameList) Object.assign(parsed.flags, { output: 'name' });
    Object.assign(parsed.flags, this.resolveFlags(parsed.flags));
    this.input = { ...parsed.args, ...parsed.flags };
    output.suggestions.target = readTarget(invocation, env, shell?.target.forSuggestions);
    const resolved = await this.resolveOperands(parsed);
    Object.assign(parsed.args, resolved.args);
    Object.assign(parsed.flags, resolved.flags);
    this.input = { ...parsed.args, ...parsed.flags };
    for (const flag of await this.prepareTemplate(this.isChanging)) Object.assign(parsed.flags, { [flag]: true });
    // In a dry run, suggestions keep the form that has `--dry-run`.
    if (this.isDryRun) output.suggestions.isForShell = false;
    if (!shell) this.#raiseProbeLimit(parsed.metadata.flags['timeout']?.setFromDefault === true);
    if (this.isChanging) checkDryRunVariable({ invocation, env, output, runsUserProgram: this.runsUserProgram });
    for (const { text, isWarning } of explainFlags({ ...this.ctor.flags }, parsed.flags)) {
      if (isWarning) output.printWarning(text);
      else output.printInfo(text);
    }
    this.#targets = this.#createTargets(parsed);
    await this.#targets.selectEnsemblesOfMembers();
    await this.#setUpConfirmations(parsed.args);
    return parsed;
  }

  /** Returns the final values of flags that depend on each other. It is called before anything reads them. */
  protected resolveFlags(flags: object): object {
    return flags;
  }

  /** Returns the arguments and flags that the operands stand for. It is called before the target is selected. */
  protected async resolveOperands(parsed: ParsedValues): Promise<ParsedValues> {
    return parsed;
  }

  /** `--json`, which oclif handles itself, and the flags that a line of `znode shell` gets from the shell. */
  get #flagsOutsideInvocation(): string[] {
    const ofShell = Object.keys(this.context.shell?.target.flags ?? {});
    return this.jsonEnabled() ? [...ofShell, 'json'] : ofShell;
  }

  #createTargets({ flags, args }: ParsedValues): Targets {
    const { context, invocation, output } = this;
    return new Targets({
      context,
      invocation,
      output,
      flags,
      argument: this.findEnsembleArgument(args),
      isChanging: () => this.isChanging,
      onlyReads: this.onlyReads,
      engine: (side) => (side === FIRST_SIDE ? this.engine() : this.#engineOfSecondSide()),
      queryOptionalEngine: (query) => queryOptionalEngine(this.#engineOfFlags, context, query),
      interruption: () => this.interruption(),
    });
  }

  /** Returns the argument that names the ensemble or the remote, if the command line has one. */
  protected findEnsembleArgument(args: Values): string | undefined {
    return hasEnsembleArgument(this.invocation.command) ? (args['name'] as string | undefined) : undefined;
  }

  /** The ZooKeepers that the flags select. Use this only after `parse`. */
  protected get targets(): Targets {
    return this.#targets as Targets;
  }

  async #setUpConfirmations(args: Values): Promise<void> {
    const { invocation, output, context } = this;
    this.#confirmations = new Confirmations({
      invocation,
      output,
      promptConsent: context.promptConsent,
      yes: this.input['yes'] === true,
      isDryRun: () => this.isDryRun,
      interruption: () => this.interruption(),
    });
    const { remote } = this.targets.changedSelection;
    const { changesOnlyFiles } = this.ctor as typeof ZkdCommand;
    if (remote && this.isChanging && !changesOnlyFiles) await this.#confirmations.protect(remote, args);
  }

  /**
   * Raises the time limit of `context.queryServer` to an explicit `--timeout`. All probes of the command use that
   * function.
   */
  #raiseProbeLimit(isDefault: boolean): void {
    const { timeout } = this.input;
    if (isDefault || typeof timeout !== 'number') return;
    this.context = { ...this.context, queryServer: withRaisedLimit(this.context.queryServer, timeout) };
  }

  /** Whether the purpose of the command is to run a program of the user, which ZKD_DRY_RUN does not prevent. */
  protected get runsUserProgram(): boolean {
    return false;
  }

  /** The definitions of all flags. A line of `znode shell` has none for the target, which the shell has selected. */
  protected override get definedFlags(): FlagDefinitions {
    const baseFlags = this.context.shell ? ZkdCommand.baseFlags : this.ctor.baseFlags;
    return { ...baseFlags, ...this.ctor.flags };
  }

  protected get isChanging(): boolean {
    const { changes } = this.ctor as typeof ZkdCommand;
    return typeof changes === 'boolean' ? changes : changes.some((name) => Boolean(this.input[name]));
  }

  /** Whether the command neither changes anything, nor passes its target on to a program or to other commands. */
  protected get onlyReads(): boolean {
    return !this.isChanging && this.invocation.child === undefined;
  }

  protected override get isDryRun(): boolean {
    return this.isChanging && this.input['dry-run'] === true;
  }

  /** The options for modules that call `executeChange` themselves. */
  protected get changeOptions(): ChangeOptions {
    return this.#confirmations.changeOptions;
  }

  /** Shows, confirms and applies a plan. With `--dry-run`, only shows it. */
  protected execute<Outcome>(plan: ChangePlan<Outcome>): Promise<Outcome> {
    return executeChange(plan, this.changeOptions);
  }

  /**
   * Runs a removal or its planning. If the thing to be removed does not exist, returns undefined with `--missing-ok`,
   * and otherwise adds that flag to the suggestions of the error.
   */
  protected async allowMissing<T>(absence: Absence, remove: () => Promise<T>): Promise<T | undefined> {
    try {
      return await remove();
    } catch (error) {
      if (!isAbsence(error, absence)) throw error;
      if (this.input['missing-ok'] !== true) throw error.with({ suggestions: [...error.suggestions, USE_MISSING_OK] });
      this.output.printInfo(this.output.withTarget(`${error.message}; nothing to remove`));
      return undefined;
    }
  }

  /** Returns the engine of `choice`, or else the one that the remote or the flags select. It is opened only once. */
  protected async engine(choice?: EndpointOptions): Promise<Engine> {
    const selected = choice ?? engineOfRemote(this.#targets?.selection.remote) ?? this.#engineOfFlags;
    return this.#engine.get(() => this.#openEngine(selected));
  }

  get #engineOfFlags(): EndpointOptions {
    return engineChoice(this.input, this.invocation.isExplicit);
  }

  /** What `cli/agent/` needs to start an agent for this command. */
  protected get agentHost(): AgentHost {
    const { context, targets, output, isDryRun } = this;
    const engineOptions = engineOfRemote(targets.selection.remote) ?? this.#engineOfFlags;
    const isDeclined = this.input['no-agent'] === true;
    return { context, targets, output, isDryRun, engineOptions, isDeclined, signal: this.interruption() };
  }

  /** Both sides share the engine, unless one of them is a remote that has its own. */
  async #engineOfSecondSide(): Promise<Engine> {
    const { selection, changedSelection } = this.targets;
    const ofRemote = engineOfRemote(changedSelection.remote);
    if (!ofRemote && !selection.remote?.docker) return this.engine();
    const choice = ofRemote ?? this.#engineOfFlags;
    return this.#secondEngine.get(() => this.#openEngine(choice));
  }

  async #openEngine(choice: EndpointOptions): Promise<Engine> {
    const { timeout }: EngineFlagValues = this.input;
    const engine = await this.context.openEngine({ ...choice, managerTimeoutMs: timeout });
    const { currentContext } = engine.endpoint;
    if (currentContext !== undefined) this.output.suggestions.useDefault('context', currentContext);
    return engine;
  }

  /** Runs `work` until stdout is closed by its reader. If a signal arrives first, rejects with the signal's reason. */
  protected async stream(work: (signal: AbortSignal) => Promise<void>): Promise<void> {
    // A command that keeps running makes changes without a plan.
    await this.#confirmations.authorize();
    this.runsUntilInterrupted = true;
    const interruption = this.interruption();
    const signal = AbortSignal.any([interruption, this.output.readerGone]);
    await work(signal).catch((error: unknown) => {
      if (error !== signal.reason && error !== interruption.reason) throw error;
    });
    interruption.throwIfAborted();
  }

  protected override async toFailure(error: Error): Promise<Failure<Suggestion>> {
    const explained = error instanceof ZkdError && this.#targets ? this.#targets.explain(error) : error;
    const failure = await explainFailure(explained, {
      name: this.invocation.command,
      flags: Object.keys({ ...this.ctor.flags, ...this.ctor.baseFlags, json: true }),
      argv: this.argv,
      child: this.invocation.child,
      isInShell: this.context.shell !== undefined,
      variables: this.invocation.variables,
      peekEngine: () => this.#engine.peek(),
    });
    const { takesText, args } = this.ctor as typeof ZkdCommand;
    // The shell has its own rules for such text.
    if (failure.code !== 'usage' || !takesText || this.context.shell) return failure;
    const { explainDashedText } = await import('../hints/dashed-text.js');
    const argumentNames = Object.keys(args).map((name) => name.toUpperCase());
    return explainDashedText(failure, error, { invocation: this.invocation, argv: this.argv, argumentNames });
  }

  override async finally(): Promise<void> {
    await this.#targets?.close();
    await super.finally();
    for (const engine of await Promise.all([this.#engine.peek(), this.#secondEngine.peek()])) await engine?.close();
    this.output.abandonUnread();
  }
}
