/** Deletes a tree by mistake, and reads how to undo that from `znode history`. */
import { expect } from 'vitest';
import { succeed } from '../scenario.js';
import { zkd, type ZkdOptions } from '../zkd.js';

const DATA = 'precious';

/** Creates a tree of three znodes, and deletes it. `target` has the flags that select the servers. */
export async function deleteTree(path: string, target: readonly string[], options?: ZkdOptions): Promise<void> {
  await succeed(['znode', 'create', `${path}/db/url`, DATA, '--parents', ...target], options);
  await succeed(['znode', 'rm', path, '--recursive', '--yes', ...target], options);
}

/** Runs `znode history`, and returns its stderr and the arguments of the command that it suggests. */
export async function readUndo(path: string, target: readonly string[], options?: ZkdOptions) {
  const { exitCode, stderr } = await zkd(['znode', 'history', path, '--recursive', ...target], options);
  expect(exitCode, stderr).toBe(0);
  const [, line = ''] = /deleted 3 znodes.*\n.*zkd (znode restore .*)$/.exec(stderr.trim()) ?? [];
  expect(line, stderr).not.toBe('');
  const args = Array.from(line.matchAll(/'([^']*)'|\S+/g), ([word, quoted]) => quoted ?? word);
  return { stderr, args };
}

export async function expectRestored(path: string, target: readonly string[], options?: ZkdOptions): Promise<void> {
  expect(await zkd(['znode', 'get', `${path}/db/url`, ...target], options)).toMatchObject({ stdout: DATA });
}

/** Deletes a tree, and restores it with the suggested command. Returns the stderr of `znode history`. */
export async function deleteAndUndo(path: string, target: readonly string[], options?: ZkdOptions): Promise<string> {
  await deleteTree(path, target, options);
  const { stderr, args } = await readUndo(path, target, options);
  await succeed([...args, '--yes'], options);
  await expectRestored(path, target, options);
  return stderr;
}
