import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { parsePs, psTable } from '../../../src/runtime/process/ps-table.js';

afterEach(() => void vi.unstubAllEnvs());

/** Sample output, based on the column widths and formats in print.c of Apple's adv_cmds. */
const APPLE_OUTPUT = `\
    1     0     1     0 Ss   Sat Mar  7 03:06:48 2026     /sbin/launchd
  212     1   212    -2 Ss   Sat Mar  7 03:06:51 2026     /usr/sbin/distnoted agent
70001 69990 70001   501 S+   Tue Mar 17 14:00:00 2026     node job.js A=1 ZKD_FAMILY=outer inner HOME=/Users/ann
70002 70001 70001     0 S+   Tue Mar 17 14:00:01 2026     (sudo)
70003 70001 70001   501 Z+   Tue Mar 17 14:00:01 2026     <defunct>
`;

describe("the output of Apple's ps", () => {
  const processes = parsePs(APPLE_OUTPUT);

  it('gives the ids, names, users and zombies', () => {
    expect(processes.map((one) => [one.pid, one.parent, one.group, one.readUid(), one.name, one.hasEnded])).toEqual([
      [1, 0, 1, 0, 'launchd', false],
      [212, 1, 212, -2, 'distnoted', false],
      [70_001, 69_990, 70_001, 501, 'node', false],
      [70_002, 70_001, 70_001, 0, 'sudo', false],
      [70_003, 70_001, 70_001, 501, '<defunct>', true],
    ]);
  });

  it('gives start times and marks', () => {
    expect(processes[0]?.startedAt).toBe('Sat Mar 7 03:06:48 2026');
    expect(processes[2]?.readMarks()).toEqual(expect.arrayContaining(['outer', 'inner']));
    expect(processes[3]?.readMarks()).toEqual([]);
  });
});

describe('the table from ps', () => {
  it("does not depend on the user's PATH, time zone, locale or settings for ps", () => {
    const { startedAt } = psTable().find(process.pid) ?? expect.fail('This process is not listed');
    const settings = { PATH: '', TZ: 'JST-9', LC_ALL: 'de_DE.UTF-8', COLUMNS: '20', PS_PERSONALITY: 'posix' };
    for (const [name, value] of Object.entries(settings)) vi.stubEnv(name, value);
    expect(psTable().list()).toContainEqual(expect.objectContaining({ pid: process.pid, startedAt }));
  });

  it('does not include ps itself', () => {
    expect(psTable().list()).not.toContainEqual(expect.objectContaining({ parent: process.pid, name: 'ps' }));
  });

  it.each([
    ['no-such-ps', 'ps is not installed'],
    ['false', 'ps exited with code 1'],
    ['true', 'ps printed an incomplete list'],
  ])('is an error and not empty if the program is "%s"', (program, message) => {
    expect(() => psTable(program).list()).toThrow(message);
    expect(() => psTable(program).find(1)).toThrow(message);
  });

  it('is an error if ps hangs', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'zkd-ps-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const program = join(folder, 'ps');
    await writeFile(program, '#!/bin/sh\nexec sleep 60\n', { mode: 0o755 });
    expect(() => psTable(program).list({ timeoutMs: 20 })).toThrow('ps timed out');
  });
});
