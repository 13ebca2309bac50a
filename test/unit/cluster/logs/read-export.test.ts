/** These tests use errors other than EACCES, because root can read every file. */
import { mkdir, symlink } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { readExportedEvents, readExportedLogs } from '../../../../src/cluster/logs/read-export.js';
import { failureOf } from '../../../support/failure-of.js';
import { useFolder } from '../../../support/worlds/backup-world.js';

const pathOf = useFolder();

async function readEvents(folder: string): Promise<{ events: unknown[]; warnings: string[] }> {
  const warnings: string[] = [];
  const events = await readExportedEvents(folder, (warning) => warnings.push(warning));
  return { events, warnings };
}

async function readError(folder: string): Promise<string> {
  const { code, message } = await failureOf(readExportedLogs(folder, () => undefined).next());
  expect(code).toBe('usage');
  return message;
}

describe('reading an export', () => {
  it('does not warn if it has no events file', async () => {
    await mkdir(pathOf('old'));
    expect(await readEvents(pathOf('old'))).toEqual({ events: [], warnings: [] });
  });

  it('warns if its events file cannot be read', async () => {
    await mkdir(pathOf('damaged/events.txt'), { recursive: true });
    expect(await readEvents(pathOf('damaged'))).toEqual({ events: [], warnings: [expect.stringContaining('EISDIR')] });
  });

  it('reports a missing folder as not being an export', async () => {
    expect(await readError(pathOf('missing'))).toContain('is not a folder written by');
  });

  it('reports why a folder cannot be read', async () => {
    await symlink('loop', pathOf('loop'));
    expect(await readError(pathOf('loop'))).toContain('ELOOP');
  });
});
