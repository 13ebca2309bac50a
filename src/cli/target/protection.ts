/** Confirms the changes of one command on a protected remote, for which the user has to type the remote's name. */
import { ZkdError } from '../../errors.js';
import { requireConsent, USE_YES } from '../../runtime/consent.js';

/** Shows a question, and returns whether the user has typed the remote's name. */
type PromptName = (question: string) => Promise<boolean>;

export class Protection {
  readonly #name: string;
  readonly #command: string;
  readonly #promptName: PromptName;
  #isConfirmed = false;

  constructor(name: string, command: string, promptName: PromptName) {
    this.#name = name;
    this.#command = command;
    this.#promptName = promptName;
  }

  static noTerminalError(name: string): ZkdError {
    return new ZkdError('usage', `Remote "${name}" is protected, so changing it requires confirmation`, {
      suggestions: [USE_YES],
      details: { remote: name },
    });
  }

  /** Asks a question of the command. The name as the answer also authorizes the command. */
  readonly confirm = async (question: string): Promise<boolean> => {
    const isConfirmed = await this.#promptName(`On protected remote "${this.#name}": ${question}`);
    this.#isConfirmed ||= isConfirmed;
    return isConfirmed;
  };

  /** Rejects with `refused` unless the user types the name now, or has typed it before. */
  readonly authorize = async (): Promise<void> => {
    if (this.#isConfirmed) return;
    await requireConsent({ yes: false, confirm: this.confirm }, { text: `Run "zkd ${this.#command}"?` });
  };
}
