/** Helps users who pass the name of a member's container, as `docker ps` prints it, instead of the ensemble's name. */
import { findMemberByContainer, type NamedMember } from '../../cluster/index.js';
import type { Engine } from '../../engine/index.js';
import type { ZkdError } from '../../errors.js';
import { hasReason } from '../../errors.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import type { CommandSummary } from './table/scope.js';
import { ignoreError } from '../../runtime/ignore-error.js';

/**
 * Returns a more helpful error if the ensemble name that was not found is the name of a member's container. Otherwise
 * returns `error` itself.
 */
export async function explainContainerName(
  error: ZkdError,
  command: CommandSummary,
  engine: Engine,
): Promise<ZkdError> {
  if (!hasReason(error, 'no-such-ensemble')) return error;
  const name = String(error.details['cluster']);
  // Users also leave out the prefix of the container's name.
  const container = name.startsWith('zkd-') ? name : `zkd-${name}`;
  const member = await findMemberByContainer(engine, container).catch(
    ignoreError('The original error can be reported without this hint'),
  );
  if (!member) return error;
  const subject = container === name ? 'that' : `"${container}"`;
  const message = `${error.message}: ${subject} is the container of member ${member.id} of ensemble "${member.cluster}"`;
  return error.with({ message, suggestions: [suggest(member, command)] });
}

function suggest({ cluster, id }: NamedMember, { name, flags }: CommandSummary): Suggestion {
  if (!flags.includes('member') || name === 'cluster query') return `Use "${cluster}" as the name of the ensemble`;
  const child = name === 'cluster exec' ? ['--', 'COMMAND'] : [];
  return cmd`zkd ${name.split(' ')} ${cluster} --member ${id} ${child}`;
}
