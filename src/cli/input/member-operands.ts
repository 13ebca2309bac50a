/**
 * Reads the operands of the `cluster` commands that take members after NAME. A member is a number or the name of its
 * container. An ensemble can have a name of either form, so the first operand needs a closer look.
 */
import { findMemberByContainer, listClusterNames, parseContainerName, type NamedMember } from '../../cluster/index.js';
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { maskValue } from '../../runtime/text/encode-text.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { findRemote } from '../../servers/remotes/index.js';
import { parseMemberId } from '../flags/cluster/member.js';
import { TARGET_FLAGS } from '../flags/target/names.js';
import type { Output } from '../output/output.js';
import type { Invocation } from './invocation.js';

export interface MemberOperands {
  /** The ensemble or remote, or undefined if the operands do not name one. */
  readonly name: string | undefined;
  readonly members: readonly number[];
}

interface OperandContext {
  readonly invocation: Invocation;
  readonly output: Output;
  readonly env: NodeJS.ProcessEnv;
  /** Called only if the first operand looks like a member, and no flag selects the target. */
  readonly engine: () => Promise<Engine>;
}

const isNumber = (word: string): boolean => /^\d+$/.test(word);

/** Rejects with `usage` for an operand that is no member of the ensemble, so that none is ever ignored. */
export async function readMemberOperands(words: readonly string[], context: OperandContext): Promise<MemberOperands> {
  const [first, ...others] = words;
  if (first === undefined) return { name: undefined, members: [] };
  const startsWithMember = await isMember(first, context);
  const name = startsWithMember ? parseContainerName(first)?.cluster : first;
  const cluster = name ?? context.invocation.explicitValueOf('cluster');
  const members = (startsWithMember ? words : others).map((word) => readMember(word, cluster));
  return { name, members };
}

function readMember(word: string, cluster: string | undefined): number {
  if (isNumber(word)) return parseMemberId(word);
  const member = parseContainerName(word);
  if (!member) {
    throw new ZkdError(
      'usage',
      `"${maskValue(word)}" is neither the number of a member nor the name of its container`,
      {
        suggestions: ['Pass one ensemble, and then its members, such as 2 or zkd-zk-2'],
      },
    );
  }
  if (member.cluster === cluster) return parseMemberId(String(member.id));
  throw new ZkdError('usage', `"${word}" names a member of another ensemble, "${member.cluster}"`, {
    suggestions: ['Run the command once for each ensemble'],
  });
}

/** Returns whether the first operand is a member instead of NAME. */
async function isMember(word: string, context: OperandContext): Promise<boolean> {
  const { invocation, env } = context;
  const member = parseContainerName(word);
  if (!member && !isNumber(word)) return false;
  if (TARGET_FLAGS.some(invocation.isExplicit)) return word !== invocation.explicitValueOf('cluster');
  if (findRemote(word, env)) return false;
  const engine = await context.engine();
  const ensembles = await listClusterNames(engine);
  if (!ensembles.includes(word)) {
    if (!member) warnAboutNumber(word, context);
    return member !== undefined && ensembles.includes(member.cluster);
  }
  if (member && (await findMemberByContainer(engine, word))) throw ambiguousNameError(word, member, invocation);
  return false;
}

/** A number alone stays a name. Otherwise a repeated `cluster rm 2` would hit a member of another ensemble. */
function warnAboutNumber(word: string, { invocation, output }: OperandContext): void {
  const command = cmd`zkd ${invocation.command.split(' ')} NAME ${word}`;
  output.printWarning(advice`"${word}" is read as the name of an ensemble. For member ${word}, run: ${command}`);
}

function ambiguousNameError(word: string, { cluster, id }: NamedMember, { command }: Invocation): ZkdError {
  const nameWords = command.split(' ');
  return new ZkdError('usage', `"${word}" is both an ensemble and member ${id} of ensemble "${cluster}"`, {
    suggestions: [
      advice`For the member: ${cmd`zkd ${nameWords} ${cluster} ${id}`}`,
      advice`For the whole ensemble "${word}": ${cmd`zkd ${nameWords} --cluster ${word}`}`,
    ],
  });
}
