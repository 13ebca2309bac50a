/** Flags for the settings of a load balancer that can change while it runs. */
import { boolean, custom, option } from '@oclif/core/flags';
import {
  MAX_SLOTS,
  MODES,
  parseCertificate,
  parseCheckHost,
  parseCheckPath,
  parseCheckStatus,
  parseCustomLines,
  type Certificate,
  type LiveSettings,
} from '../../../services/balancer/index.js';
import { ZkdError } from '../../../errors.js';
import { decodeText, splitLines } from '../../../runtime/text/decode-text.js';
import { readFileAtMost } from '../../../runtime/streams/read-at-most.js';
import { parseDurationMs, parseWholeNumber } from '../../../runtime/text/quantities.js';
import { durationFlag } from '../common/duration.js';
import { advanced } from '../common/help-group.js';

const readTextFile = async (label: string, path: string): Promise<string> =>
  splitLines(decodeText(await readFileAtMost(path, { label, maxKilobytes: 1024 }))).join('\n');

/**
 * Returns the path of a PEM file, and rejects PEM content that was passed instead. The error does not echo the input,
 * because it may be a private key.
 */
async function parsePemPath(input: string): Promise<string> {
  if (!input.includes('-----BEGIN')) return input;
  throw new ZkdError(
    'usage',
    'Certificates and keys are read from files: pass the path of a PEM file, not its content',
  );
}

export const balancerFlags = {
  'check-path': custom<string | null>({
    env: 'ZKD_CHECK_PATH',
    helpValue: 'PATH|none',
    parse: async (input) => (input === 'none' ? null : parseCheckPath(input)),
    summary: 'HTTP path for health checks; none checks only the connection. [default when created: none]',
  })(),
  mode: option({
    options: MODES,
    env: 'ZKD_LB_MODE',
    summary: 'Balance HTTP requests or TCP connections. [default when created: http]',
  })(),
  certificate: custom({
    env: 'ZKD_CERTIFICATE',
    helpValue: 'FILE|none',
    parse: parsePemPath,
    summary: 'Terminate TLS with the certificate in this PEM file. [default when created: none]',
  })(),
  'certificate-key': custom({
    env: 'ZKD_CERTIFICATE_KEY',
    helpValue: 'FILE',
    parse: parsePemPath,
    dependsOn: ['certificate'],
    summary: 'PEM file with the private key. [default: the certificate file]',
  })(),
  ...advanced({
    'check-host': custom({
      env: 'ZKD_CHECK_HOST',
      helpValue: 'NAME',
      parse: async (input) => parseCheckHost(input),
      summary: 'Host header of the health checks. [default when created: zkd]',
    })(),
    'check-status': custom({
      env: 'ZKD_CHECK_STATUS',
      helpValue: 'CODES',
      parse: async (input) => parseCheckStatus(input),
      summary: 'Status codes that the health check accepts. [default when created: 200-399]',
    })(),
    'request-timeout': durationFlag({
      env: 'ZKD_REQUEST_TIMEOUT',
      label: 'Request timeout',
      summary: "Time limit for a server's response to an HTTP request. [default when created: 10m]",
    }),
    sticky: boolean({
      env: 'ZKD_STICKY',
      allowNo: true,
      summary: 'Always send a client to the same server, selected by a cookie or, with --mode tcp, by its address.',
    }),
    'proxy-protocol': boolean({
      env: 'ZKD_PROXY_PROTOCOL',
      allowNo: true,
      summary: "Pass the client's address with the PROXY protocol. The servers must expect it.",
    }),
    'haproxy-config': custom<LiveSettings['furtherLines']>({
      env: 'ZKD_HAPROXY_CONFIG',
      helpValue: 'FILE|none',
      parse: async (input) =>
        input === 'none' ? [] : parseCustomLines(await readTextFile('The HAProxy configuration', input)),
      summary:
        "File with additional lines for HAProxy's global, defaults, frontend and backend sections. [default when created: none]",
    })(),
    hold: durationFlag({
      env: 'ZKD_HOLD',
      parse: (input) => (/^0(ms|s|m|h)?$/.test(input) ? 0 : parseDurationMs(input, 'Hold')),
      summary:
        'How long to keep servers that disappear from the registry all at once; 0s turns this off. [default when created: 60s]',
    }),
    slots: custom<number>({
      env: 'ZKD_SLOTS',
      helpValue: 'N',
      parse: async (input) => parseWholeNumber(input, 'Number of slots', 1, MAX_SLOTS),
      summary: 'Number of servers that HAProxy can have without a reload. [default when created: 16]',
    })(),
  }),
};

/** Parsed values of {@link balancerFlags}. */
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
