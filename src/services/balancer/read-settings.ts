/** Reads the settings of a balancer, as the flags of `lb up` and a compose file give them. */
import { ZkdError } from '../../errors.js';
import { readFileAtMost } from '../../runtime/streams/read-at-most.js';
import { decodeText, splitLines } from '../../runtime/text/decode-text.js';
import { parseDurationMs, parseWholeNumber } from '../../runtime/text/quantities.js';
import { parseCertificate, type Certificate } from './model/certificate.js';
import { parseCustomLines } from './model/custom-lines.js';
import { MAX_SLOTS, type LiveSettings } from './model/settings.js';

const readTextFile = async (label: string, path: string): Promise<string> =>
  splitLines(decodeText(await readFileAtMost(path, { label, maxKilobytes: 1024 }))).join('\n');

/**
 * Returns the path of a PEM file, and rejects PEM content that was passed instead. The error does not echo the input,
 * because it may be a private key.
 */
export function parsePemPath(input: string): string {
  if (!input.includes('-----BEGIN')) return input;
  throw new ZkdError(
    'usage',
    'Certificates and keys are read from files: pass the path of a PEM file, not its content',
  );
}

export const parseHold = (input: string): number => (/^0(ms|s|m|h)?$/.test(input) ? 0 : parseDurationMs(input, 'Hold'));

export const parseSlots = (input: string): number => parseWholeNumber(input, 'Number of slots', 1, MAX_SLOTS);

/** Reads a file with additional lines for HAProxy. Returns no lines for "none". */
export async function readCustomLines(path: string): Promise<LiveSettings['furtherLines']> {
  return path === 'none' ? [] : parseCustomLines(await readTextFile('The HAProxy configuration', path));
}

/** The parsed values, by the names of their flags. */
interface BalancerFlagValues {
  readonly mode?: LiveSettings['mode'];
  readonly 'check-path'?: string | null;
  readonly 'check-host'?: string;
  readonly 'check-status'?: string;
  readonly 'request-timeout'?: number;
  readonly sticky?: boolean;
  readonly 'proxy-protocol'?: boolean;
  readonly 'haproxy-config'?: LiveSettings['furtherLines'];
  readonly hold?: number;
  readonly slots?: number;
}

/** Returns the settings that were set explicitly, except for the certificate. */
export function explicitBalancerSettings(flags: BalancerFlagValues): Partial<LiveSettings> {
  const settings = {
    mode: flags.mode,
    checkPath: flags['check-path'],
    checkHost: flags['check-host'],
    checkStatus: flags['check-status'],
    requestTimeoutMs: flags['request-timeout'],
    sticky: flags.sticky,
    proxyProtocol: flags['proxy-protocol'],
    furtherLines: flags['haproxy-config'],
    holdMs: flags.hold,
    slots: flags.slots,
  };
  return Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined));
}

/** Reads the certificate and its key. Returns null for "none", and undefined if the flag is not set. */
export async function readCertificate(flags: {
  readonly certificate?: string;
  readonly 'certificate-key'?: string;
}): Promise<Certificate | null | undefined> {
  const { certificate: path, 'certificate-key': keyPath } = flags;
  if (path === undefined) return undefined;
  if (path === 'none') return null;
  const certificateFile = { path, text: await readTextFile('The certificate', path) };
  if (keyPath === undefined) return parseCertificate(certificateFile, certificateFile);
  return parseCertificate(certificateFile, { path: keyPath, text: await readTextFile('The private key', keyPath) });
}
