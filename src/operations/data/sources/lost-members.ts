/** Lets a read continue with the other members if the shell of one member dies. */
import { hasCode, messageOf, ZkdError } from '../../../errors.js';
import type { DataSource } from './data-source.js';

/** A member can no longer be read, but another one can. */
export class LostMemberError extends ZkdError {
  /** Whether another member has a snapshot with the name of the one that was being read. */
  hasOtherCopy = false;

  constructor(cause: unknown) {
    super('failure', messageOf(cause), { cause });
  }
}

/** A handler for `catch` that returns a {@link LostMemberError}, and throws all other errors again. */
export function catchLostMember(error: unknown): LostMemberError {
  if (error instanceof LostMemberError) return error;
  throw error;
}

/** Returns members whose reads fail with a {@link LostMemberError}, until all of them have failed. */
export function detectLostMembers(members: readonly DataSource[], warn: (text: string) => void): DataSource[] {
  const lost = new Set<DataSource>();
  return members.map((member) => ({
    ...member,
    async *read(folder, name, options) {
      try {
        yield* member.read(folder, name, options);
      } catch (error) {
        if (!hasCode(error, 'failure')) throw error;
        const isNew = !lost.has(member);
        lost.add(member);
        if (lost.size === members.length) throw error;
        if (isNew) warn(`${messageOf(error)}. zkd continues with another member`);
        throw new LostMemberError(error);
      }
    },
  }));
}

/**
 * Runs the read of a snapshot, and starts it again if its member is lost, because snapshots with the same name differ
 * between members. Returns undefined if no other member has that snapshot.
 */
export async function readFromAnyMember<Result>(read: () => Promise<Result>): Promise<Result | undefined> {
  for (;;) {
    const result = await read().catch(catchLostMember);
    if (!(result instanceof LostMemberError)) return result;
    if (!result.hasOtherCopy) return undefined;
  }
}
