/** The process group that a command on a terminal shares with zkd, on a system with `/proc`. */
// @module-tag linux
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { ProcessInfo } from '../../../src/runtime/process/process-info.js';
import { ProcessTree } from '../../../src/runtime/process/process-tree.js';

const inGroup = (pid: number, parent: number, group: number): ProcessInfo => ({
  pid,
  parent,
  group,
  name: 'sh',
  startedAt: '1',
  hasEnded: false,
  readUid: () => undefined,
  readMarks: () => [],
});

afterEach(() => vi.restoreAllMocks());

describe('an orphan without the mark in the group of zkd', () => {
  const { pid } = process;

  it.each([
    ['is a member if zkd was alone', pid, [], [pid + 2]],
    ['is neither a member nor awaited in a pipeline', pid, [pid + 1], []],
    ['is neither a member nor awaited in a script', pid - 1, [pid - 1], []],
  ])('%s', (_, group, others, members) => {
    // The groups of this table do not exist on the machine.
    vi.spyOn(process, 'kill').mockReturnValue(true);
    const running = [pid, ...others].map((id) => inGroup(id, 1, group));
    const tree = new ProcessTree('mark', { hidesEnvironments: false, list: () => running, find: () => undefined });
    tree.recordExclusiveGroup();
    running.push(inGroup(pid + 2, 1, group));
    expect(tree.list().map((member) => member.pid)).toEqual(members);
    expect(tree.unassignedOrphans).toEqual([]);
  });
});
