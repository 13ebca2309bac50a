/** Runs each test file in a temporary folder, because zkd saves backups and a runbook's copies in the current one. */
import { chmod, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll } from 'vitest';

beforeAll(async () => {
  const previous = process.cwd();
  const folder = await mkdtemp(join(tmpdir(), 'zkd-cwd-'));
  // Some tests run zkd as another user.
  await chmod(folder, 0o755);
  process.chdir(folder);
  return async () => {
    process.chdir(previous);
    await rm(folder, { recursive: true, force: true });
  };
});
