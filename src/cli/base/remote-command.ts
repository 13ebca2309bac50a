/**
 * The base class of commands that take the name of an ensemble or a remote. If a command has `--connect`, it sees a
 * remote as the flags that the remote stands for. Other commands reject a remote. This class also enforces `--protect`.
 */
import type { Input, ParserOutput } from '@oclif/core/interfaces';
import { ZkdError } from '../../errors.js';
import { findRemote, type Remote } from '../../remotes/index.js';
import type { ChangeOptions } from '../../runtime/change.js';
import type { Consent } from '../../runtime/consent.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { selectRemote, type RemoteFlagValues, type Side } from '../flags/remote.js';
import { hasTls } from '../flags/tls.js';
import { Protection } from '../target/protection.js';
import { ZkdCommand } from './base-command.js';
import { explainRemoteSettings, listRemoteNames, suggestSimilarRemote, type Sides } from '../hints/remotes.js';
import { asShellWord } from '../../runtime/text/encode-text.js';

type Values = Record<string, unknown>;

/** The arguments that say what a command changes. A prompt never repeats the others, because data may be secret. */
const SUBJECT_ARGUMENTS = ['path', 'from', 'to', 'key', 'service', 'container'];

export abstract class RemoteCommand<Result extends object> extends ZkdCommand<Result> {
  /** Whether the command changes only files on this machine, so that a protected remote needs no confirmation. */
  static changesOnlyFiles = false;

  /** The names of the flags that count as explicit, or as absent, because a remote has replaced them. */
  readonly #replacedFlags = new Map<string, boolean>();
  #protection: Protection | undefined;
  #sides: Sides = { hasSecondSide: false };
  /** The latest name that was checked not to be a remote. */
  #ensembleName: string | undefined;

  protected override async parse<F extends Values, B extends Values, A extends Values>(
    options: Input<F, B, A>,
    argv?: string[],
  ): Promise<ParserOutput<F, B, A>> {
    const parsed = await super.parse(options, argv);
    if (!this.invocation.accepts('connect') && !this.context.shell) return parsed;
    const args: Values = parsed.args;
    const flags: Values = parsed.flags;
    const argument = this.invocation.command.startsWith('cluster ') ? (args['name'] as string | undefined) : undefined;
    // A command in the shell has the flags of the shell, in which the remote is already replaced.
    if (!this.context.shell) this.#replaceRemote('', flags, argument);
    this.#replaceRemote('to-', flags, undefined);
    if (!this.context.shell) this.#rejectRemoteAsContext(flags);
    const { remote: first, 'to-remote': second } = flags as RemoteFlagValues;
    const hasSecondSide = flags['to-connect'] !== undefined || flags['to-cluster'] !== undefined;
    this.#sides = { first, second, hasSecondSide };
    if (first) this.#checkFirstSide(first, flags);
    if (first && argument !== undefined) args['name'] = undefined;
    // A command between two ensembles changes only the second.
    const target = hasSecondSide ? second : first;
    if (target) await this.#protect(target, args, flags['yes'] === true);
    return parsed;
  }

  #replaceRemote(side: Side, flags: Values, argument: string | undefined): void {
    const isExplicit = (flag: string): boolean => this.isExplicit(flag);
    const selected = selectRemote({ side, flags, argument, isExplicit, env: this.context.env });
    if (!selected) return;
    Object.assign(flags, selected.flags);
    this.#replacedFlags.set(`${side}connect`, selected.isExplicit);
    this.#replacedFlags.set(`${side}cluster`, false);
    this.output.suggestions.useRemote(side, selected.remote);
  }

  /**
   * Rejects `--context REMOTE`, a habit from kubectl, if a variable selects the servers. The command would otherwise
   * work on those servers without a word.
   */
  #rejectRemoteAsContext({ context: name, connect }: Values): void {
    const isFromVariable = connect !== undefined && !this.isExplicit('connect') && !this.isExplicit('cluster');
    if (typeof name !== 'string' || !this.isExplicit('context') || !isFromVariable) return;
    if (!listRemoteNames(this.context.env).includes(name)) return;
    throw new ZkdError('usage', `--context selects a Docker context, not the remote "${name}"`, {
      suggestions: [
        `To work on the remote, use --cluster ${name} instead`,
        'If you mean a Docker context, also pass --connect or --cluster',
      ],
      details: { remote: name },
    });
  }

  #checkFirstSide({ name }: Remote, flags: Values): void {
    if (flags['super-user'] === true)
      throw new ZkdError('usage', `--super-user requires an ensemble managed by zkd, but "${name}" is a remote`);
    // The keys of a remote are never presented to other servers.
    if (flags['to-connect'] !== undefined && !hasTls(flags, 'to-tls')) flags['to-plain'] = true;
  }

  protected override isExplicit(flag: string): boolean {
    return this.#replacedFlags.get(flag) ?? super.isExplicit(flag);
  }

  override catch(error: Error): Promise<void> {
    if (!(error instanceof ZkdError)) return super.catch(error);
    const explained = explainRemoteSettings(error, this.#sides);
    if (this.#ensembleName === undefined) return super.catch(explained);
    return super.catch(suggestSimilarRemote(explained, this.#ensembleName, this.context.env));
  }

  /** Throws `usage` if this name, which has to be that of an ensemble on the engine, belongs to a remote. */
  protected rejectRemote(name: string): void {
    if (!findRemote(name, this.context.env)) {
      this.#ensembleName = name;
      return;
    }
    throw new ZkdError('usage', `"${name}" is a remote, and zkd does not manage the containers of remotes`, {
      suggestions: [
        'For an ensemble on this engine, use another name',
        advice`To use this name for an ensemble, remove the remote: ${cmd`zkd remote rm ${name}`}`,
      ],
      details: { remote: name },
    });
  }

  /**
   * Requires a confirmation if the command changes a protected remote. A command with a plan asks after it has shown
   * the plan. Other commands ask now.
   */
  async #protect(remote: Remote, args: Values, yes: boolean): Promise<void> {
    const { changesOnlyFiles } = this.ctor as typeof RemoteCommand;
    if (!remote.isProtected || !this.isChanging || changesOnlyFiles || this.isDryRun || yes) return;
    if (!this.output.terminal.interactive) throw Protection.noTerminalError(remote.name);
    const subjects = SUBJECT_ARGUMENTS.map((name) => args[name]).filter((value) => typeof value === 'string');
    const command = [this.invocation.command, ...subjects.map(asShellWord)].join(' ');
    this.#protection = new Protection(remote.name, command, (question) => {
      this.output.closeProgress();
      return this.context.promptConsent(question, remote.name);
    });
    if (!this.invocation.accepts('dry-run')) await this.#protection.authorize();
  }

  protected override get confirm(): Consent['confirm'] {
    return this.#protection?.confirm ?? super.confirm;
  }

  protected override get changeOptions(): ChangeOptions {
    return { ...super.changeOptions, authorize: this.#protection?.authorize };
  }

  /** Asks for the confirmation first, because a command that keeps running makes changes without a plan. */
  protected override async stream(work: (signal: AbortSignal) => Promise<void>): Promise<void> {
    await this.#protection?.authorize();
    return super.stream(work);
  }
}
