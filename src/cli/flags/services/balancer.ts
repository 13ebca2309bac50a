/** Flags for the settings of a load balancer that can change while it runs. */
import { boolean, custom, option } from '@oclif/core/flags';
import {
  MODES,
  parseCheckHost,
  parseCheckPath,
  parseCheckStatus,
  parseHold,
  parsePemPath,
  parseSlots,
  readCustomLines,
  type LiveSettings,
} from '../../../services/balancer/index.js';
import { durationFlag } from '../common/duration.js';
import { advanced } from '../common/help-group.js';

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
    parse: async (input) => parsePemPath(input),
    summary: 'Terminate TLS with the certificate in this PEM file. [default when created: none]',
  })(),
  'certificate-key': custom({
    env: 'ZKD_CERTIFICATE_KEY',
    helpValue: 'FILE',
    parse: async (input) => parsePemPath(input),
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
      parse: readCustomLines,
      summary:
        "File with additional lines for HAProxy's global, defaults, frontend and backend sections. [default when created: none]",
    })(),
    hold: durationFlag({
      env: 'ZKD_HOLD',
      parse: parseHold,
      summary:
        'How long to keep servers that disappear from the registry all at once; 0s turns this off. [default when created: 60s]',
    }),
    slots: custom<number>({
      env: 'ZKD_SLOTS',
      helpValue: 'N',
      parse: async (input) => parseSlots(input),
      summary: 'Number of servers that HAProxy can have without a reload. [default when created: 16]',
    })(),
  }),
};
