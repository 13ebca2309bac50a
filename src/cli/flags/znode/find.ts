/** The conditions of `znode find`. */
import { custom, option, string } from '@oclif/core/flags';
import { invalidValue, messageOf, ZkdError } from '../../../errors.js';
import { parseBytes, parsePointInTime, parseWholeNumber } from '../../../runtime/text/quantities.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';
import type { FindQuery } from '../../../znodes/index.js';
import type { NodeKind } from '../../../zookeeper/index.js';
import type { Explainable } from '../common/explained.js';
import { advanced } from '../common/help-group.js';
import { sessionIdCandidates } from '../sessions/session-id.js';
import { limitFlag } from './znode.js';

const KINDS = ['persistent', 'ephemeral', 'container', 'ttl'] as const;

function parsePattern(input: string): RegExp {
  try {
    return new RegExp(input, 'u');
  } catch (error) {
    // The message of V8 already quotes the pattern and names the problem.
    throw new ZkdError('usage', messageOf(error), { cause: error });
  }
}

/** Returns the session id for `--owner`, which may be hexadecimal or decimal. */
function parseOwner(owner: string): string {
  const isSessionId = /^(0x.*|-?\d{10,})$/i.test(owner);
  const id = isSessionId ? sessionIdCandidates(owner).at(-1) : undefined;
  if (id !== undefined) return id;
  throw invalidValue('--owner', owner, 'a session id such as 0x100a3b8c5d40000', {
    suggestions: [advice`To list the owners: ${cmd`zkd znode find / --kind ephemeral --long`}`],
  });
}

const patternFlag = custom<RegExp>({ helpValue: 'REGEX', parse: async (input) => parsePattern(input) });
const sizeFlag = custom<number>({ helpValue: 'SIZE', parse: async (input) => parseBytes(input, 'Size', 0, 2 ** 31) });
const countFlag = custom<number>({
  helpValue: 'N',
  parse: async (input) => parseWholeNumber(input, 'Number of children', 0, 2 ** 31),
});

/** Defines a flag that takes a duration or a time. Its value is in milliseconds since 1970. */
function ageFlag(name: string, relation: 'before' | 'after') {
  const flag = custom<number>({
    helpValue: 'AGE|TIME',
    parse: async (input) => Date.parse(parsePointInTime(input, `--${name}`, Date.now())),
    summary: `Match znodes last written ${relation} this time, such as 30d (ago) or 2026-11-22.`,
  })();
  const explanation: Explainable<number> = {
    explain: (time) => ({ text: `means last written ${relation} ${new Date(time).toISOString()}`, isWarning: false }),
  };
  return { ...flag, ...explanation };
}

const conditionFlags = {
  name: patternFlag({ env: 'ZKD_ZNODE_NAME', summary: 'Match the last part of the path.' }),
  data: patternFlag({ env: 'ZKD_DATA', summary: 'Match the data as text, after unpacking gzip or zlib.' }),
  kind: option({ options: KINDS, env: 'ZKD_KIND', summary: 'Match znodes of this kind.' })(),
  'older-than': ageFlag('older-than', 'before'),
  'newer-than': ageFlag('newer-than', 'after'),
  ...advanced({
    owner: string({
      env: 'ZKD_ZNODE_OWNER',
      helpValue: '0x...',
      summary: 'Match the ephemeral znodes of this session.',
    }),
    'min-size': sizeFlag({ env: 'ZKD_MIN_SIZE', summary: 'Match znodes with at least this much data, such as 500k.' }),
    'max-size': sizeFlag({ env: 'ZKD_MAX_SIZE', summary: 'Match znodes with at most this much data.' }),
    'min-children': countFlag({ env: 'ZKD_MIN_CHILDREN', summary: 'Match znodes with at least N children.' }),
    'max-children': countFlag({ env: 'ZKD_MAX_CHILDREN', summary: 'Match znodes with at most N children.' }),
  }),
};

export const queryFlags = { ...conditionFlags, depth: limitFlag('depth', 0, 'Search at most N levels below PATH.') };

export interface QueryFlagValues {
  readonly name: RegExp | undefined;
  readonly data: RegExp | undefined;
  readonly kind: NodeKind | undefined;
  readonly owner: string | undefined;
  readonly 'min-size': number | undefined;
  readonly 'max-size': number | undefined;
  readonly 'min-children': number | undefined;
  readonly 'max-children': number | undefined;
  readonly 'older-than': number | undefined;
  readonly 'newer-than': number | undefined;
  readonly depth: number | undefined;
}

export function queryOf(flags: QueryFlagValues & { readonly decode: boolean }): FindQuery {
  const { name, data, kind, owner, depth, 'newer-than': earliest, 'older-than': latest } = flags;
  if (earliest !== undefined && latest !== undefined && earliest > latest)
    throw new ZkdError('usage', 'No znode can match: the time of --newer-than is later than that of --older-than');
  return {
    name,
    decodesNames: flags.decode,
    data,
    kind,
    owner: owner === undefined ? undefined : parseOwner(owner),
    size: [flags['min-size'], flags['max-size']],
    children: [flags['min-children'], flags['max-children']],
    ...((earliest ?? latest) !== undefined && { modified: [earliest, latest] }),
    depth,
  };
}

/** A word of the command line, as oclif has parsed it. */
interface Token {
  readonly type: string;
  readonly flag?: string;
  readonly input: string;
}

/**
 * Throws `usage` unless the command line alone determines what `--delete` removes. A variable is rejected, not ignored:
 * otherwise `--delete` would remove more than the same search has listed.
 */
export function checkDeletionInput(flags: QueryFlagValues, tokens: readonly Token[]): void {
  if (!tokens.some(({ type }) => type === 'arg')) throw new ZkdError('usage', '--delete requires an explicit PATH');
  for (const [name, { env: variable }] of Object.entries(queryFlags)) {
    if (flags[name as keyof QueryFlagValues] === undefined || tokens.some(({ flag }) => flag === name)) continue;
    throw new ZkdError(
      'usage',
      `--delete takes conditions only from the command line, but ${variable} sets --${name}`,
      {
        suggestions: [`Pass --${name} as a flag, or unset ${variable}`],
      },
    );
  }
  const conditions = tokens.filter(({ flag = '' }) => flag in conditionFlags);
  if (conditions.length === 0) {
    throw new ZkdError('usage', '--delete requires a condition, such as --name or --older-than', {
      suggestions: [advice`To remove a whole tree: ${cmd`zkd znode rm PATH --recursive`}`],
    });
  }
  // An empty pattern is usually a shell variable that was not set.
  const empty = conditions.find(({ input }) => input === '');
  if (empty)
    throw new ZkdError('usage', `--delete cannot be used with an empty --${empty.flag}: it matches every znode`);
}
