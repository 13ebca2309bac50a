/** Plans the addition and removal of remotes. */
import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ZkdError } from '../../errors.js';
import type { ChangePlan } from '../../runtime/change.js';
import { checkCreatable } from '../../runtime/check-writable.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { toEntry, type StoredRemotes } from './format.js';
import { readRemotes, selectRemote, type RemoteFiles } from './read.js';
import type { Remote } from './remote.js';
import { toWriteError, updateRemotes } from './write.js';

export type AddAction = 'added' | 'replaced' | 'unchanged';

interface AddRequest {
  readonly files: RemoteFiles;
  readonly remote: Remote;
  /** Whether a remote with the same name and other settings may be replaced. */
  readonly replace: boolean;
}

const holdersOf = (current: readonly StoredRemotes[], name: string): StoredRemotes[] =>
  current.filter(({ entries }) => entries.has(name));

function chooseAction(current: readonly StoredRemotes[], { remote, replace }: AddRequest): AddAction {
  const { name } = remote;
  const entries = holdersOf(current, name).map((stored) => stored.entries.get(name));
  if (entries.length === 0) return 'added';
  if (replace) return isDeepStrictEqual(entries, [toEntry(remote)]) ? 'unchanged' : 'replaced';
  if (isDeepStrictEqual(selectRemote(current, name), remote)) return 'unchanged';
  throw new ZkdError('conflict', `Remote "${name}" already exists with other settings`, {
    suggestions: ['To replace its settings, run the same command with --replace', cmd`zkd remote ls -o wide`],
    details: { remote: name },
  });
}

export function planAddition(request: AddRequest): ChangePlan<AddAction> {
  const { files } = request;
  const planned = chooseAction(readRemotes(files), request);
  return {
    async preview() {
      if (planned !== 'unchanged') await checkFolder(files);
      return planned;
    },
    async apply() {
      let action = planned;
      if (action === 'unchanged') return action;
      await updateRemotes(files, (current) => {
        // Another command may have added the name since the plan was made.
        action = chooseAction(current, request);
        return withRemote(current, request);
      });
      return action;
    },
  };
}

/** Puts a new remote into the main file. A replaced one stays in its file, so that a single write replaces it. */
function withRemote(current: readonly StoredRemotes[], { files, remote }: AddRequest): StoredRemotes[] {
  const { name } = remote;
  const path = holdersOf(current, name)[0]?.file ?? files.file;
  const added = current
    .filter(({ file }) => file === path)
    .map((stored) => ({ ...stored, entries: new Map(stored.entries).set(name, toEntry(remote)) }));
  const others = current.filter(({ file }) => file !== path);
  return [...added, ...withoutRemote(others, name)];
}

function withoutRemote(current: readonly StoredRemotes[], name: string): StoredRemotes[] {
  return holdersOf(current, name).map((stored) => {
    const entries = new Map(stored.entries);
    entries.delete(name);
    return { ...stored, entries };
  });
}

/** Plans the removal of a remote. This also works if its entry is damaged. */
export function planRemoval(files: RemoteFiles, name: string): ChangePlan<void> {
  if (holdersOf(readRemotes(files), name).length === 0) {
    throw new ZkdError('not-found', `Remote "${name}" does not exist`, {
      suggestions: [cmd`zkd remote ls`],
      details: { remote: name },
    });
  }
  return {
    preview: () => checkFolder(files),
    apply: () => updateRemotes(files, (current) => withoutRemote(current, name)),
  };
}

async function checkFolder({ file }: RemoteFiles): Promise<void> {
  try {
    await checkCreatable(dirname(file));
  } catch (error) {
    throw toWriteError(error);
  }
}
