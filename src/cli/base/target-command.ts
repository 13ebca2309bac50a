/**
 * Keeps track of a command's target, which is the ensemble and engine that it works on. Adds the target to prompts,
 * summaries and suggested commands.
 */
import type { Consent } from '../../runtime/consent.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import type { Remote } from '../../remotes/index.js';
import type { Side } from '../flags/remote.js';
import { withRemote, type CommandTarget } from '../flags/target.js';
import type { EmptyList } from '../render/empty-list.js';
import { renderSuggestion, withImplied } from '../suggestion.js';
import { OutputCommand } from './output-command.js';

export abstract class TargetCommand extends OutputCommand {
  #target: CommandTarget = { topic: '', explicit: {}, implied: {} };
  #targetName: string | undefined;

  /** The name of the command on the command line, such as `cluster up`. */
  protected get commandName(): string {
    return (this.id ?? '').replaceAll(':', ' ');
  }

  /** The flags and the name of the target, as far as they are known. */
  protected get target(): { readonly flags: CommandTarget; readonly name: string | undefined } {
    return { flags: this.#target, name: this.#targetName };
  }

  /** Sets the target that the flags and variables select. */
  protected setTarget(target: CommandTarget): void {
    this.#target = target;
  }

  /**
   * Records a flag value that zkd has chosen itself, such as the ensemble's name, so that suggested commands include
   * it.
   */
  protected setImpliedTarget(flag: string, value: string): void {
    this.#target = { ...this.#target, implied: { ...this.#target.implied, [flag]: value } };
  }

  /** Records that one side is a remote, so that suggested commands name it, and use only its own credentials. */
  protected setRemoteTarget(side: Side, remote: Remote): void {
    this.#target = withRemote(this.#target, side, remote);
  }

  /** Sets the name of the target in prompts and summaries, such as `ensemble "zk"`. */
  protected setTargetName(name: string): void {
    this.#targetName = name;
  }

  /**
   * Makes all later suggestions name the target, even if it came from a variable or was the only ensemble. This is for
   * commands that are pasted into another shell, which may have other variables.
   */
  protected pinTarget(): void {
    this.#target = { ...this.#target, explicit: withImplied(this.#target) };
  }

  /** Adds `--dry-run` to all later suggestions that repeat this command. */
  protected keepDryRunInSuggestions(): void {
    this.#target = { ...this.#target, dryRunOf: this.commandName };
  }

  /** The function that prompts the user for a confirmation, or undefined if there is no terminal. */
  protected get confirm(): Consent['confirm'] {
    if (!this.terminal.interactive) return undefined;
    return (question) => {
      const target = this.#targetName;
      const isNamed = target === undefined || question.includes(target);
      return this.context.promptConsent(isNamed ? question : `On ${target}: ${question}`);
    };
  }

  /** Adds the name of the target to the summary of a change. */
  protected withTarget(summary: string): string {
    return this.#targetName === undefined ? summary : `${summary} (on ${this.#targetName})`;
  }

  /** Prints the summary of a change or of its dry run, with the name of the target. */
  protected summarize(summary: string): void {
    this.print(this.withTarget(summary));
  }

  protected reportDryRun(): void {
    const target = this.#targetName === undefined ? '' : ` on ${this.#targetName}`;
    const cause = this.isExplicit('dry-run') ? '' : ', because ZKD_DRY_RUN is set';
    this.printInfo(`Dry run${target}: nothing was changed${cause}.`);
  }

  protected printWarning(warning: Suggestion): void {
    for (const text of this.#renderWarning(warning)) this.printInfo(text);
  }

  /** Prints a warning even with `--quiet`. It is for data at risk, which an unattended job must not hide. */
  protected printUrgentWarning(warning: Suggestion): void {
    for (const text of this.#renderWarning(warning)) this.printDespiteQuiet(text);
  }

  #renderWarning(warning: Suggestion): string[] {
    const label = this.style.stderr.warning('Warning:');
    return this.renderSuggestions([warning]).map((text) => `${label} ${text}`);
  }

  /** Suggests the next useful command, ready to paste into a shell. Call this last, after a success. */
  protected suggestNext(suggestion: Suggestion): void {
    if (this.jsonEnabled()) return;
    for (const text of this.renderSuggestions([suggestion])) this.printInfo(this.style.stderr.faint(`next: ${text}`));
  }

  /** If the list is empty, prints the likely reason and suggests a command. */
  protected explainIfEmpty(list: readonly unknown[], { explanation, next }: EmptyList): void {
    if (list.length > 0 || this.jsonEnabled()) return;
    this.printInfo(explanation);
    this.suggestNext(next);
  }

  /** Renders suggestions, and adds the flags that make the suggested commands work on this command's target. */
  protected renderSuggestions(suggestions: readonly Suggestion[]): string[] {
    return suggestions.flatMap((suggestion) => renderSuggestion(suggestion, this.#target));
  }
}
