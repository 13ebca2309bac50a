/** Parses the name of a signal, and converts it to its number. Pure. */
import { constants } from 'node:os';
import { ZkdError } from '../../errors.js';

/** The number of Docker's first real-time signal. */
const FIRST_REALTIME_SIGNAL = 34;

/**
 * Returns the number of a signal in any form that engines and images use: `15`, `TERM`, `SIGTERM`, `RTMIN+3`. Returns
 * NaN for anything else.
 */
export function signalNumber(signal: string): number {
  if (/^\d+$/.test(signal)) return Number(signal);
  const name = signal.toUpperCase().replace(/^SIG/, '');
  const realtime = /^RTMIN(?:\+(\d+))?$/.exec(name);
  if (realtime) return FIRST_REALTIME_SIGNAL + Number(realtime[1] ?? 0);
  const numbers: Readonly<Record<string, number | undefined>> = constants.signals;
  return numbers[`SIG${name}`] ?? Number.NaN;
}

/** Parses a signal name, with or without its prefix: `USR1` or `SIGUSR1`. */
export function parseSignal(input: string): NodeJS.Signals {
  const name = `SIG${input.toUpperCase().replace(/^SIG/, '')}`;
  if (name in constants.signals) return name as NodeJS.Signals;
  throw new ZkdError('usage', `Signal ${JSON.stringify(input)} is unknown: use a name such as HUP or USR1`);
}
