/** Flags and arguments that select members of an ensemble. */
import { string as stringArg } from '@oclif/core/args';
import { custom } from '@oclif/core/flags';
import { parseContainerName } from '../../../cluster/index.js';
import { parseWholeNumber } from '../../../runtime/text/quantities.js';
import { invalidValue } from '../../../errors.js';
import { parseBranchName } from '../../../zookeeper/files/index.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';
import { filesFlags } from './data-origin.js';

export const parseMemberId = (input: string): number => parseWholeNumber(input, 'Member', 1, 255);

/** Parses the id of a member. If the input is the name of a member's container, the error suggests that member's id. */
async function parseMember(input: string, _context: unknown, flag: { readonly name: string }): Promise<number> {
  const member = parseContainerName(input);
  if (!member) return parseMemberId(input);
  throw invalidValue('Member', input, 'the id of the member, not the name of its container', {
    suggestions: [advice`Use ${cmd`--${flag.name} ${member.id}`} with ensemble "${member.cluster}"`],
  });
}

/** Selects any number of members. Without the flag, all are selected. */
export const membersFlag = {
  member: custom<number>({
    multiple: true,
    multipleNonGreedy: true,
    parse: parseMember,
    helpValue: 'ID',
    summary: 'Select only this member. Can be repeated.',
  })(),
};

/** The members after NAME. `ClusterCommand` adds them to the values of {@link membersFlag}. */
export const membersArgument = {
  member: stringArg({
    description: 'Number or container name of a member. A container name needs no NAME. [default: all]',
    multiple: true,
    ignoreStdin: true,
  }),
};

/** Selects one member. */
export const memberFlag = (summary: string) => ({
  member: custom<number>({ parse: parseMember, helpValue: 'ID', summary })(),
});

export const rebuildFlag = {
  rebuild: custom<number>({
    multiple: true,
    multipleNonGreedy: true,
    parse: parseMember,
    helpValue: 'ID',
    summary:
      'Resync a damaged or diverged member from the others, and keep its old files in a volume. Can be repeated.',
  })(),
};

/** Selects the member whose logs `znode history` reads. */
export const logsOfMemberFlag = {
  'from-member': custom<number>({
    parse: parseMember,
    exclusive: Object.keys(filesFlags),
    helpValue: 'ID',
    summary: "Read only this member's logs, including writes that the ensemble has dropped or lost.",
  })(),
};

export interface NamedSource {
  readonly fromMember: number;
  readonly fromBranch: bigint | undefined;
}

async function parseSource(input: string, context: unknown, flag: { readonly name: string }): Promise<NamedSource> {
  const { server, selector } = parseBranchName(input);
  return { fromMember: await parseMember(server, context, flag), fromBranch: selector };
}

/** Names the source of a recovery. */
export const fromMemberFlag = (dependsOn: string[] = []) => ({
  'from-member': custom<NamedSource>({
    parse: parseSource,
    dependsOn,
    helpValue: 'ID[@ZXID]',
    summary:
      'Continue with this member, or this branch of its data, instead of the best one. The files of the others are set aside.',
  })(),
});
