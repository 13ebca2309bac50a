/**
 * Creates an ephemeral node with restricted access through a client library that cannot set an ACL at creation. The
 * node is created empty, is restricted to this session, gets its data, and finally gets its own ACL. So no other client
 * can read the data without permission from the final ACL. Side effects: others may see an empty node first, and its
 * versions do not start at 0.
 */
import { randomBytes } from 'node:crypto';
import { ZkdError } from '../../errors.js';
import { Lazy } from '../../runtime/async/lazy.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { digestId, OPEN_ACL } from '../acl.js';
import type { AclEntry } from '../port.js';
import type { CreationSteps, WriteOptions } from '../session/writes.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';

/**
 * Returns a function that creates a node in steps and returns its path. Each session needs its own function. If a step
 * fails, the node is deleted again. If the deletion fails too, the error's `details.left` contains the path.
 */
export function makeStepwiseCreate(): NonNullable<WriteOptions['createInSteps']> {
  const sessionAcl = new Lazy<readonly AclEntry[]>();
  return async (steps, acl, isEmpty) => {
    const privateAcl = isEmpty ? undefined : await sessionAcl.get(() => createSessionAcl(steps));
    const path = await steps.createEmpty();
    try {
      if (privateAcl) {
        await steps.setAcl(path, privateAcl, 0);
        await steps.set(path, 0);
      }
      await steps.setAcl(path, acl, privateAcl ? 1 : 0);
      return path;
    } catch (error) {
      throw await cleanUpAfter(steps, path, error);
    }
  };
}

async function cleanUpAfter(steps: CreationSteps, path: string, error: unknown): Promise<unknown> {
  try {
    await steps.remove(path);
    return error;
  } catch (removalError) {
    logIgnoredError('The error that caused the cleanup is reported instead', removalError);
    if (!(error instanceof ZkdError)) return error;
    return new ZkdError(error.code, `${error.message}; the znode "${path}" was left behind`, {
      cause: error,
      suggestions: [...error.suggestions, cmd`zkd znode rm ${path}`],
      details: { ...error.details, left: path },
    });
  }
}

/** All digest algorithms that servers may be configured with. A client cannot find out which one they use. */
const ALGORITHMS = ['sha1', 'sha224', 'sha256', 'sha384', 'sha512', 'sha3-256', 'sha3-512'];

/** Returns an ACL that matches only this session, by adding a random credential to it. */
async function createSessionAcl(steps: CreationSteps): Promise<readonly AclEntry[]> {
  const credential = `zkd-${randomBytes(8).toString('hex')}:${randomBytes(24).toString('hex')}`;
  await steps.authenticate('digest', credential);
  const permissions = OPEN_ACL[0]?.permissions ?? [];
  return ALGORITHMS.map((algorithm) => ({ scheme: 'digest', id: digestId(credential, algorithm), permissions }));
}
