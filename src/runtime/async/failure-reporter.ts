/** Reports the failures of work that is retried, without repeating the same message at every attempt. */
import { messageOf } from '../../errors.js';

export class FailureReporter {
  readonly #onError: (error: unknown) => void;
  #lastMessage: string | undefined;

  constructor(onError: (error: unknown) => void) {
    this.#onError = onError;
  }

  get isFailing(): boolean {
    return this.#lastMessage !== undefined;
  }

  report(error: unknown): void {
    if (messageOf(error) !== this.#lastMessage) this.#onError(error);
    this.#lastMessage = messageOf(error);
  }

  reset(): void {
    this.#lastMessage = undefined;
  }
}
