/** Flags that select which files in containers receive configuration, and how it is delivered. */
import { boolean, custom, option, string } from '@oclif/core/flags';
import {
  KEY_FORMATS,
  parseFilePath,
  parseMaxUnavailable,
  parseTarget,
  type AfterDelivery,
  type DeliveryRules,
  type MaxUnavailable,
  type NamedTarget,
  type TargetSelector,
} from '../../../services/configuration/index.js';
import { invalidValue, ZkdError } from '../../../errors.js';
import { parseSignal } from '../../../runtime/process/signal-number.js';
import { parseMode } from './out-file.js';
import { repeatedValues } from '../common/repeated.js';
import { durationFlag } from '../common/duration.js';
import { advanced } from '../common/help-group.js';

/** The flag that names a file in a container to which the configuration is written. */
export const targetFlag = custom<NamedTarget>({
  helpValue: 'CONTAINER:PATH',
  parse: async (input) => parseTarget(input),
  multiple: true,
  multipleNonGreedy: true,
});

export const deliveryFlags = {
  target: targetFlag({
    summary: 'File to write in a container. Can be repeated.',
    exclusive: ['service'],
  }),
  service: string({
    helpValue: 'NAME',
    summary: 'Deliver to all instances of a service on this engine. Alone, repeat its deliveries.',
  }),
  path: custom({
    helpValue: 'PATH',
    parse: async (input) => parseFilePath(input),
    summary: 'File to write in each instance of --service.',
  })(),
  template: string({
    helpValue: 'FILE',
    summary: 'Template as for "zkd config render", or - for stdin.',
    exclusive: ['format'],
  }),
  format: option({
    options: KEY_FORMATS,
    env: 'ZKD_CONFIG_FORMAT',
    summary: 'File format of the keys. [default: as before, or from the extension of the file, or dotenv]',
  })(),
  signal: custom<NodeJS.Signals>({
    helpValue: 'SIGNAL',
    parse: async (input) => parseSignal(input),
    summary: 'Send this signal to the container afterwards.',
    exclusive: ['exec', 'restart'],
  })(),
  exec: string({
    helpValue: 'COMMAND',
    summary: 'Run this shell command in the container afterwards.',
    exclusive: ['signal', 'restart'],
  }),
  restart: boolean({ summary: 'Restart the container afterwards.', exclusive: ['signal', 'exec'] }),
  ...advanced({
    'max-unavailable': custom<MaxUnavailable>({
      env: 'ZKD_MAX_UNAVAILABLE',
      helpValue: 'N|N%',
      parse: async (input) => parseMaxUnavailable(input),
      summary: 'Number or percentage of containers to update at a time. [default: 1]',
    })(),
    'health-timeout': durationFlag({
      env: 'ZKD_CONFIG_HEALTH_TIMEOUT',
      default: '60s',
      label: 'Health timeout',
      summary: 'How long to wait for each container to be healthy again.',
    }),
    mode: custom<number>({
      env: 'ZKD_CONFIG_MODE',
      helpValue: 'MODE',
      parse: async (input) => parseMode(input),
      summary: 'Permissions of the file, such as 0640. [default: unchanged, or 0600 for a new file with a secret key]',
    })(),
    owner: custom<{ readonly uid: number; readonly gid: number }>({
      env: 'ZKD_CONFIG_OWNER',
      helpValue: 'UID[:GID]',
      parse: async (input) => parseOwner(input),
      summary: 'Owner of the file, as numeric IDs. [default: unchanged]',
    })(),
  }),
};

/** Parsed values of {@link deliveryFlags}. */
export interface DeliveryFlagValues {
  readonly target?: readonly NamedTarget[] | NamedTarget;
  readonly service?: string;
  readonly path?: string;
  readonly signal?: NodeJS.Signals;
  readonly exec?: string;
  readonly restart: boolean;
  readonly 'max-unavailable'?: MaxUnavailable;
  readonly 'health-timeout': number;
  readonly mode?: number;
  readonly owner?: { readonly uid: number; readonly gid: number };
}

export function desiredTargetsOf({ target, service, path }: DeliveryFlagValues): TargetSelector {
  if (service !== undefined && path !== undefined) return { kind: 'service', service, path };
  if (service !== undefined) throw new ZkdError('usage', '--service requires --path, except to repeat its deliveries');
  const targets = repeatedValues(target);
  if (targets.length > 0) return { kind: 'named', targets };
  throw new ZkdError('usage', 'No target specified: use --target CONTAINER:PATH, or --service NAME with --path PATH');
}

export function deliveryRulesOf(flags: DeliveryFlagValues): Omit<DeliveryRules, 'by' | 'identify'> {
  const { mode, owner, 'health-timeout': timeoutMs, 'max-unavailable': maxUnavailable = { count: 1 } } = flags;
  return { after: afterDeliveryOf(flags), owner: { mode, ...owner }, timeoutMs, maxUnavailable };
}

export const afterSignal = (signal: NodeJS.Signals): AfterDelivery => ({
  kind: 'signal',
  signal: signal.replace(/^SIG/, ''),
});

function afterDeliveryOf({ signal, exec, restart }: DeliveryFlagValues): AfterDelivery {
  if (signal !== undefined) return afterSignal(signal);
  if (exec !== undefined) return { kind: 'command', line: exec };
  return { kind: restart ? 'restart' : 'nothing' };
}

/** Parses `UID[:GID]`. The group id defaults to the user id. */
function parseOwner(input: string): { readonly uid: number; readonly gid: number } {
  const [, uid, gid = uid] = /^(\d{1,9})(?::(\d{1,9}))?$/.exec(input) ?? [];
  if (uid !== undefined) return { uid: Number(uid), gid: Number(gid) };
  throw invalidValue('Owner', input, 'numeric IDs such as 1000:1000, because the container has its own user names');
}
