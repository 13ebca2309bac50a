/** Plans the addition and removal of remotes. */
import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ZkdError } from '../errors.js';
import type { ChangePlan } from '../runtime/change.js';
import { checkCreatable } from '../runtime/check-writable.js';
import { cmd } from '../runtime/text/suggestion.js';
import { remoteIn, toEntry, type StoredRemotes } from './format.js';
import { readRemotes } from './read.js';
import type { Remote } from './remote.js';
import { toWriteError, updateRemotes } from './write.js';

export type AddAction = 'added' | 'replaced' | 'unchanged';

interface AddRequest {
  readonly file: string;
  readonly remote: Remote;
  /** Whether a remote with the same name and other settings may be replaced. */
  readonly replace: boolean;
}

function chooseAction(stored: StoredRemotes, { remote, replace }: AddRequest): AddAction {
  const { name } = remote;
  if (!stored.entries.has(name)) return 'added';
  if (replace) return isDeepStrictEqual(stored.entries.get(name), toEntry(remote)) ? 'unchanged' : 'replaced';
  if (isDeepStrictEqual(remoteIn(stored, name), remote)) return 'unchanged';
  throw new ZkdError('conflict', `Remote "${name}" already exists with other settings`, {
    suggestions: ['To replace all its settings, run the same command with --replace', cmd`zkd remote ls -o wide`],
    details: { remote: name },
  });
}

export function planAddition(request: AddRequest): ChangePlan<AddAction> {
  const { file, remote } = request;
  const planned = chooseAction(readRemotes(file), request);
  return {
    async preview() {
      if (planned !== 'unchanged') await checkFolder(file);
      return planned;
    },
    async apply() {
      let action = planned;
      if (action === 'unchanged') return action;
      await updateRemotes(file, (entries, current) => {
        // Another command may have added the name since the plan was made.
        action = chooseAction(current, request);
        entries.set(remote.name, toEntry(remote));
      });
      return action;
    },
  };
}

/** Plans the removal of a remote. This also works if its entry is damaged. */
export function planRemoval(file: string, name: string): ChangePlan<void> {
  if (!readRemotes(file).entries.has(name)) {
    throw new ZkdError('not-found', `Remote "${name}" does not exist`, {
      suggestions: [cmd`zkd remote ls`],
      details: { remote: name },
    });
  }
  return {
    preview: () => checkFolder(file),
    apply: () => updateRemotes(file, (entries) => entries.delete(name)),
  };
}

async function checkFolder(file: string): Promise<void> {
  try {
    await checkCreatable(dirname(file));
  } catch (error) {
    throw toWriteError(error);
  }
}
