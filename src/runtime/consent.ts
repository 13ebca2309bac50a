/** The one way to get the user's consent. */
import { ZkdError } from '../errors.js';

export interface Consent {
  /** `--yes` was given. */
  readonly yes: boolean;
  /** Asks at the terminal; undefined without one. */
  readonly confirm?: ((question: string) => Promise<boolean>) | undefined;
}

export interface Question {
  readonly text: string;
  /** The error if there is no terminal. Default: `usage`. */
  readonly noTerminalError?: ZkdError;
  /** The error if the user says no. Default: `refused`. */
  readonly declinedError?: ZkdError;
}

/** Rejects unless `--yes` was given or the user says yes. */
export async function requireConsent(
  { yes, confirm }: Consent,
  { text, noTerminalError, declinedError }: Question,
): Promise<void> {
  if (yes) return;
  if (!confirm) {
    const message = `This needs a confirmation, and there is no terminal to ask: ${text} Confirm it with --yes`;
    throw noTerminalError ?? new ZkdError('usage', message, { suggestions: ['--yes'] });
  }
  if (await confirm(text)) return;
  throw declinedError ?? new ZkdError('refused', 'Cancelled: not confirmed', { details: { flag: '--yes' } });
}
