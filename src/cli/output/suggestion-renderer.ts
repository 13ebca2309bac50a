/** Renders the suggestions of one command, with the flags that make them work on the command's target. */
import type { Remote } from '../../servers/remotes/index.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import { describeEngine } from '../flags/target/engine.js';
import type { Side } from '../target/side.js';
import { withRemote, type CommandTarget } from './target-flags.js';
import { suggestInShell } from '../shell/suggestions.js';
import { renderSuggestion, withImplied } from './suggestion.js';

export class SuggestionRenderer {
  /** The flags that select the target, as far as they are known. */
  target: CommandTarget = { topic: '', explicit: {}, implied: {} };
  /** Whether a `znode` command is suggested as a line of `znode shell`, which needs no flags for the target. */
  isForShell = false;

  render(suggestions: readonly Suggestion[]): string[] {
    return suggestions.flatMap((suggestion) => {
      const line = this.isForShell ? suggestInShell(suggestion) : undefined;
      return line ?? renderSuggestion(suggestion, this.target);
    });
  }

  /** Records the value that applies in place of a flag's variable, or that the variable does not apply. */
  imply(flag: string, value: string | undefined): void {
    this.target = { ...this.target, implied: { ...this.target.implied, [flag]: value } };
  }

  /** Records a value that zkd has chosen because nothing selects another, such as the name of the only ensemble. */
  useDefault(flag: string, value: string): void {
    this.target = { ...this.target, defaults: { ...this.target.defaults, [flag]: value } };
  }

  /** Describes the engine for the end of a target's name. Returns undefined for the default engine of this machine. */
  describeEngine(): string | undefined {
    return describeEngine(withImplied(this.target));
  }

  /** Replaces the value that a flag has on the command line. */
  replace(flag: string, value: string): void {
    this.target = { ...this.target, explicit: { ...this.target.explicit, [flag]: value } };
  }

  /** Records that `--docker` has selected a managed ensemble, so that suggested commands name that instead. */
  useEnsemble(side: Side, cluster: string): void {
    const others = Object.entries(this.target.explicit).filter(([flag]) => flag !== `${side}docker`);
    this.target = { ...this.target, explicit: { ...Object.fromEntries(others), [`${side}cluster`]: cluster } };
  }

  /** Records that one side is a remote, so that suggested commands name it, and use only its own credentials. */
  useRemote(side: Side, remote: Remote): void {
    this.target = withRemote(this.target, side, remote);
  }

  /** Records that the compose file selects the ZooKeeper. */
  useComposeFile(): void {
    this.target = { ...this.target, isInComposeFile: true };
  }

  /** Adds the defaults to all later suggestions. This is for commands that may be run much later. */
  pinTarget(): void {
    this.target = { ...this.target, explicit: withImplied(this.target) };
  }

  /** Adds `--dry-run` to all later suggestions that repeat this command. */
  keepDryRunOf(command: string): void {
    this.target = { ...this.target, dryRunOf: command };
  }
}
