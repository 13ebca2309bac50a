import { boolean, custom, option, string } from '@oclif/core/flags';
import { sessionIdCandidates } from '../../cli/flags/session-id.js';
import { superUserFlag } from '../../cli/flags/super-user.js';
import { limitFlag, readOnlyFlag, rootArgument } from '../../cli/flags/znode.js';
import { formatKind } from '../../cli/render/znode.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { invalidValue, messageOf, ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { parseBytes, parseWholeNumber } from '../../runtime/text/quantities.js';
import { findNodes, type FoundNode } from '../../znodes/index.js';
import type { Streamed } from '../../cli/base/output-command.js';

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

const sizeFlag = custom<number>({ helpValue: 'SIZE', parse: async (input) => parseBytes(input, 'Size', 0, 2 ** 31) });
const countFlag = custom<number>({
  helpValue: 'N',
  parse: async (input) => parseWholeNumber(input, 'Number of children', 0, 2 ** 31),
});

export default class ZnodeFind extends SessionCommand<Streamed> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial', 'denied'];
  static override summary = 'Find znodes by name, data, size, kind or owner.';
  static override description = `Prints the path of each node that meets all the given conditions, in tree order and as soon as it is found. PATH itself is searched, too. With --json, each line is a document with "path" and "stat".
Regular expressions use the syntax of JavaScript. They match any part of the name or of the data; use ^ and $ for the start and the end.
Finding nothing is a success. Nodes that you may not read are listed at the end (exit code 9).
Servers 3.8 and 3.9 do not tell clients which nodes are container or TTL nodes; these are shown as persistent.`;
  static override examples = [
    { description: 'By name', command: "<%= config.bin %> znode find /app --name '^config'" },
    {
      description: 'Ephemeral nodes, with their owners',
      command: '<%= config.bin %> znode find / --kind ephemeral --long',
    },
    { description: 'By their data', command: '<%= config.bin %> znode find /app --data blue --json' },
  ];
  static override args = rootArgument;
  static override flags = {
    ...readOnlyFlag,
    name: custom<RegExp>({
      env: 'ZKD_NAME',
      helpValue: 'REGEX',
      parse: async (input) => parsePattern(input),
      summary: 'Match the last part of the path.',
    })(),
    data: custom<RegExp>({
      env: 'ZKD_DATA',
      helpValue: 'REGEX',
      parse: async (input) => parsePattern(input),
      summary: 'Match the data, read as text. gzip and zlib are unpacked, up to 32 MB.',
    })(),
    kind: option({ options: KINDS, env: 'ZKD_KIND', summary: 'Find only nodes of this kind.' })(),
    owner: string({
      env: 'ZKD_OWNER',
      helpValue: '0x...',
      summary: 'Find only ephemeral nodes that this session owns.',
    }),
    'min-size': sizeFlag({ env: 'ZKD_MIN_SIZE', summary: 'Find only nodes with at least so much data, such as 500k.' }),
    'max-size': sizeFlag({ env: 'ZKD_MAX_SIZE', summary: 'Find only nodes with at most so much data.' }),
    'min-children': countFlag({ env: 'ZKD_MIN_CHILDREN', summary: 'Find only nodes with at least so many children.' }),
    'max-children': countFlag({ env: 'ZKD_MAX_CHILDREN', summary: 'Find only nodes with at most so many children.' }),
    depth: limitFlag('depth', 0, 'How many levels below PATH to search.'),
    long: boolean({ char: 'l', env: 'ZKD_LONG', summary: 'Show the kind, size and owner of each node.' }),
    ...superUserFlag,
  };

  protected override isStream = true;

  async run(): Promise<Streamed> {
    const { args, flags } = await this.parse(ZnodeFind);
    const { name, data, kind, owner, depth, long } = flags;
    const query = {
      ...(name && { name }),
      ...(data && { data }),
      ...(kind && { kind }),
      ...(owner !== undefined && { owner: parseOwner(owner) }),
      size: [flags['min-size'], flags['max-size']] as const,
      children: [flags['min-children'], flags['max-children']] as const,
      ...(depth !== undefined && { depth }),
    };
    await this.inSession(flags, async (session, signal) => {
      for await (const node of findNodes(session, args.path, query, { signal })) {
        const isOutputOpen = await this.writePart(node, () => this.#formatLine(node, long));
        if (!isOutputOpen) return;
      }
    });
    return {};
  }

  #formatLine({ path, stat }: FoundNode, isLong: boolean): string {
    if (!isLong) return path;
    const details = [`${stat.dataLength} bytes`, formatKind(stat)];
    if (stat.ephemeralOwner !== null) details.push(stat.ephemeralOwner);
    return `${path}  ${this.style.stdout.faint(details.join(', '))}`;
  }
}
