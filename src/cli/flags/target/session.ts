/** Flags that select the ZooKeeper ensemble, the timeouts and the credentials of a session. */
import { string } from '@oclif/core/flags';
import { invalidValue } from '../../../errors.js';
import { repeatedValues } from '../common/repeated.js';
import { otherSideTlsFlags, tlsFlags } from './tls.js';
import { durationFlag } from '../common/duration.js';
import { dockerFlag, otherSideDockerFlag } from './docker.js';
import { kubeFlags, otherSideKubeFlags } from './kube.js';
import { clientConfigFlag, otherSideLoginFlags, serverPrincipalFlag } from './login.js';
import { otherSideViaFlags, viaFlags } from './via.js';

const GROUP = 'ZOOKEEPER';

export const DEFAULT_TIMEOUT = '10s';

/** Defines `--session-timeout`, whose value is in milliseconds. The default differs by command. */
export function sessionTimeoutFlag(options: { readonly default: string }) {
  return {
    'session-timeout': durationFlag({
      env: 'ZKD_SESSION_TIMEOUT',
      summary: 'Time until the session expires if zkd loses its connection.',
      default: options.default,
      label: 'Session timeout',
      helpGroup: GROUP,
    }),
  };
}

export const sessionFlags = {
  connect: string({
    env: 'ZKD_CONNECT',
    helpValue: 'HOST:PORT,...[/CHROOT]',
    summary: 'Connection string of any ZooKeeper. Needs no container engine.',
    helpGroup: GROUP,
  }),
  cluster: string({
    env: 'ZKD_CLUSTER',
    helpValue: 'NAME',
    summary: 'Name of an ensemble or a remote. [default: the only ensemble on this engine]',
    helpGroup: GROUP,
  }),
  timeout: durationFlag({
    env: 'ZKD_TIMEOUT',
    summary: 'Time to wait for the connection and for each response.',
    default: DEFAULT_TIMEOUT,
    label: 'Timeout',
    helpGroup: GROUP,
  }),
  ...sessionTimeoutFlag({ default: '10s' }),
  'auth-file': string({
    env: 'ZKD_AUTH_FILE',
    helpValue: 'FILE',
    summary:
      'JAAS file, keytab, credentials of Solr, or file with one scheme:credential per line. [default: the value of ZKD_AUTH]',
    helpGroup: GROUP,
  }),
  ...clientConfigFlag,
  ...serverPrincipalFlag,
  ...tlsFlags,
  ...viaFlags,
  ...dockerFlag,
  ...kubeFlags,
};

/** The parsed flags that set up a session. Those that select the servers are part of the target. */
export interface SessionFlagValues {
  readonly timeout: number;
  readonly 'session-timeout': number;
  readonly 'read-only'?: boolean;
  readonly 'super-user'?: boolean;
  readonly 'admin-url'?: readonly string[];
}

/**
 * Flags for the second ensemble of a command that takes two paths. Without these flags, both paths are in the same
 * ensemble.
 */
export const otherSideFlags = {
  'to-connect': string({
    env: 'ZKD_TO_CONNECT',
    helpValue: 'HOST:PORT,...[/CHROOT]',
    summary: 'Connection string for the second path, if it is in a different ZooKeeper.',
    helpGroup: GROUP,
  }),
  'to-cluster': string({
    env: 'ZKD_TO_CLUSTER',
    helpValue: 'NAME',
    summary: 'Ensemble or remote for the second path, if it is in a different ZooKeeper.',
    helpGroup: GROUP,
  }),
  'to-auth-file': string({
    env: 'ZKD_TO_AUTH_FILE',
    helpValue: 'FILE',
    summary: 'File with credentials for the second ZooKeeper. [default: none]',
    helpGroup: GROUP,
  }),
  ...otherSideLoginFlags,
  ...otherSideTlsFlags,
  ...otherSideViaFlags,
  ...otherSideDockerFlag,
  ...otherSideKubeFlags,
};

function parseAdminUrls(input: string): URL[] {
  return input.split(',').map((text) => {
    const url = /^https?:\/\/[^@]+$/.test(text.trim()) ? URL.parse(text) : null;
    if (!url) throw invalidValue('--admin-url', text, 'a URL such as http://zk1:8080, without credentials');
    return url;
  });
}

export const adminFlag = {
  'admin-url': string({
    env: 'ZKD_ADMIN_URL',
    multiple: true,
    multipleNonGreedy: true,
    helpValue: 'URL,...',
    summary:
      'AdminServer of each server, used if a four-letter word is not allowed. [default: the one in the server container]',
    helpGroup: GROUP,
  }),
};

export const adminUrlsOf = (flags: SessionFlagValues): URL[] =>
  repeatedValues(flags['admin-url']).flatMap(parseAdminUrls);
