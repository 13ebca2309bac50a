/** The restore of a deleted tree in the web UI, on an in-memory ZooKeeper with a transaction log. */
import { randomUUID } from 'node:crypto';
import { expect, it } from 'vitest';
import type { ZkdError } from '../../../src/errors.js';
import type { Suggestion } from '../../../src/runtime/text/suggestion.js';
import type { AppliedChange } from '../../../src/ui/changes/plan.js';
import type { UiContext } from '../../../src/ui/context.js';
import { withSecretFilter } from '../../../src/ui/secret-filter.js';
import { handleChange } from '../../../src/ui/write.js';
import { openFakeSession } from '../../fakes/fake-session.js';
import { writeFolder } from '../../support/data-files.js';
import { useFolder } from '../../support/worlds/backup-world.js';
import { app, useLoggedTrees, type LoggedTree } from '../../support/worlds/logged-tree.js';

const createTree = useLoggedTrees();
const inFolder = useFolder();

/** Restores a tree whose root was deleted by the last transaction. */
async function restore(tree: LoggedTree, path: string): Promise<AppliedChange> {
  const folder = await writeFolder(inFolder('files'), tree.files);
  const context = withSecretFilter({
    mayWrite: true,
    connect: async () => ({ session: await openFakeSession(tree.znodes), connection: {} }),
    findDataOrigin: async () => ({ places: [{ kind: 'dir', name: folder }] }),
    stopSignal: new AbortController().signal,
    report() {},
    renderSuggestions: (suggestions: readonly Suggestion[]) => suggestions.map(String),
  } as unknown as UiContext);
  const id = randomUUID();
  await handleChange('preview', { kind: 'restore', path, change: `${tree.lastZxid}.0`, id }, context);
  return (await handleChange('apply', { id }, context)) as AppliedChange;
}

it.each([
  { counter: 11, code: undefined },
  { counter: 110_001, code: 'partial' },
])('a restore of a parent with the counter $counter has the problem $code', async ({ counter, code }) => {
  const tree = createTree('/app/log');
  const child = `/app/log/n-${String(counter - 1).padStart(10, '0')}`;
  tree.log(app.create(child, '', false, counter));
  tree.znodes.put(child, { data: '' });
  tree.remove('/app/log');
  const { problem, summary } = await restore(tree, '/app/log');
  expect([problem?.code, tree.has(child)]).toEqual([code, true]);
  expect(summary ?? problem?.message).toContain('Restored 2 znodes');
});

it('a restore from logs with a gap suggests the complete command with --accept-data-loss', async () => {
  const tree = createTree('/app/a/b');
  tree.remove('/app/a/b');
  tree.zxid += 1n;
  tree.remove('/app/a');
  const { code, suggestions } = (await restore(tree, '/app/a').catch((error: unknown) => error)) as ZkdError;
  expect(code).toBe('refused');
  const command = suggestions.map(String).find((text) => text.startsWith('zkd znode restore ')) ?? '';
  expect(command).toMatch(/ --accept-data-loss$/);
  await tree.restore(`${command.replace('zkd znode restore ', '')} --yes`);
  expect(tree.has('/app/a')).toBe(true);
});
