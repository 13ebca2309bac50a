/** Flags for writing a tree over existing znodes. */
import { boolean, integer, option } from '@oclif/core/flags';
import { ZkdError } from '../../errors.js';
import { DEFAULT_COUNTER_LIMIT, type WriteTreeMode, type WriteTreeOptions } from '../../znodes/index.js';
import { dryRunFlag } from './confirm.js';
import { ephemeralsFlag } from './znode.js';

const MODES = ['create', 'overwrite', 'mirror'] as const satisfies readonly WriteTreeMode[];

export const counterFlags = {
  'keep-counters': boolean({
    summary: 'Raise all sequence counters that are lower than in the source. Watchers of these parents see that.',
  }),
  'counter-limit': integer({
    summary: 'Leave a sequence counter as it is if more numbers than this are missing.',
    min: 0,
    default: DEFAULT_COUNTER_LIMIT,
    helpValue: 'N',
  }),
};

export interface CounterFlagValues {
  readonly 'keep-counters': boolean;
  readonly 'counter-limit': number;
}

type CounterOptions = Pick<WriteTreeOptions, 'counters' | 'counterLimit'>;

export function counterOptions(flags: CounterFlagValues): CounterOptions {
  return { counters: flags['keep-counters'] ? 'all' : undefined, counterLimit: flags['counter-limit'] };
}

export const writeTreeFlags = {
  mode: option({
    options: MODES,
    env: 'ZKD_MODE',
    default: 'create',
    summary: 'Keep existing znodes, overwrite them, or also remove extra ones (with --prune).',
  })(),
  prune: boolean({ summary: 'Allow --mode mirror to remove znodes.' }),
  ...dryRunFlag,
  ...ephemeralsFlag('Also write ephemeral nodes, as persistent ones.'),
  'ignore-acl': boolean({ summary: 'Give new znodes open access, and keep the ACLs of existing ones.' }),
  ...counterFlags,
};

interface WriteTreeFlagValues extends CounterFlagValues {
  readonly mode: WriteTreeMode;
  readonly prune: boolean;
  readonly 'dry-run': boolean;
  readonly ephemerals: boolean;
  readonly 'ignore-acl': boolean;
}

/** Returns the options that the flags select. Throws `usage` if nodes would be deleted without confirmation. */
export function writeTreeOptions(
  flags: WriteTreeFlagValues,
): Required<Pick<WriteTreeOptions, 'mode' | 'dryRun' | 'ephemerals' | 'ignoreAcl'>> & CounterOptions {
  const { mode, prune, 'dry-run': dryRun, ephemerals, 'ignore-acl': ignoreAcl } = flags;
  if (mode === 'mirror' && !prune && !dryRun) {
    throw new ZkdError(
      'usage',
      '--mode mirror removes extra znodes: allow this with --prune, or preview it with --dry-run',
      {
        suggestions: ['--prune', '--dry-run'],
      },
    );
  }
  if (prune && mode !== 'mirror') throw new ZkdError('usage', '--prune requires --mode mirror');
  return { mode, dryRun, ephemerals, ignoreAcl, ...counterOptions(flags) };
}
