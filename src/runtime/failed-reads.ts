/** Lets a diagnosis continue without a fact. A command that changes something must stop instead. */
import { messageOf, ZkdError } from '../errors.js';

/** Returns the result of `reading`. A tolerant implementation returns `fallback` if it fails. */
export type ReadFact = <T>(reading: Promise<T>, fallback: NoInfer<T>) => Promise<T>;

export const requireFact: ReadFact = (reading) => reading;

export class FailedReads {
  readonly errors: ZkdError[] = [];

  /** An interruption or an unavailable engine still rejects, because no other fact could be read either. */
  readonly tolerate: ReadFact = async (reading, fallback) => {
    try {
      return await reading;
    } catch (error) {
      if (!(error instanceof ZkdError) || error.code !== 'failure') throw error;
      this.errors.push(error);
      return fallback;
    }
  };

  get messages(): string[] {
    return [...new Set(this.errors.map(messageOf))];
  }
}
