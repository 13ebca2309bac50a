/**
 * Reads and writes marks, which keep containers of an engine out of service. Marks are empty znodes with all
 * information in their names, so a single request reads them all.
 * - `drained-CONTAINER` and `replaced-CONTAINER`: the container was drained by a user, or by a rollout.
 * - `restarting-CONTAINER-FILES`: the container is drained while zkd restarts it. `containers restart` has no files.
 * - `delivering-CONTAINER-SESSION` (ephemeral): zkd is restarting the container. This does not drain it.
 * - `gate-SERVICE-SESSION` (ephemeral): new containers of that service wait for their configuration.
 * - `passed-SESSION-CONTAINER` (ephemeral): the `gate-` mark of that session no longer applies to the container.
 */
import { createHash } from 'node:crypto';
import { hasReason } from '../../../errors.js';
import { createNode } from '../../../znodes/index.js';
import {
  joinPath,
  listChildNames,
  unlessMissing,
  type Watch,
  type ZooKeeperSession,
} from '../../../zookeeper/index.js';
import { encodeName, servicePath } from './registry-paths.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

export type Marks = ReadonlySet<string>;

const MARKS_ROOT = '/zkd/marks';
const marksPath = (engineId: string): string => joinPath(MARKS_ROOT, encodeName(engineId));

const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16);

const DRAIN_MARKS: readonly string[] = ['drained', 'replaced', 'restarting'];
export const restartMark = (containerId: string, paths: readonly string[]): string =>
  `restarting-${containerId}-${digestOf(paths.join('\n'))}`;
export const gateMark = (root: string, service: string, session: string): string =>
  `gate-${digestOf(servicePath(root, service))}-${session}`;
export const passMark = (session: string, containerId: string): string => `passed-${session}-${containerId}`;

/** Returns the id of the container that this mark drains; undefined for other marks. */
export function drainedContainerOf(mark: string): string | undefined {
  const [kind = '', containerId] = mark.split('-');
  return DRAIN_MARKS.includes(kind) ? containerId : undefined;
}

/** Returns the id of the container that this mark drains for a restart; undefined for other marks. */
export const restartedContainerOf = (mark: string): string | undefined =>
  mark.startsWith('restarting-') ? drainedContainerOf(mark) : undefined;

/** Returns the id of the container that the znode at this path drains, if it is such a mark. */
export function drainedContainerAt(path: string): string | undefined {
  if (!path.startsWith(`${MARKS_ROOT}/`)) return undefined;
  const [, mark = ''] = path.slice(MARKS_ROOT.length + 1).split('/');
  return drainedContainerOf(mark);
}

export const isDrained = (marks: Marks, containerId: string): boolean =>
  [...marks].some((mark) => drainedContainerOf(mark) === containerId);

export function awaitsConfiguration(marks: Marks, root: string, service: string, containerId: string): boolean {
  const gate = gateMark(root, service, '');
  return [...marks].some((mark) => mark.startsWith(gate) && !marks.has(passMark(mark.slice(gate.length), containerId)));
}

export async function readMarks(session: ZooKeeperSession, engineId: string): Promise<Marks> {
  return new Set(await listChildNames(session, marksPath(engineId)));
}

export async function watchMarks(
  session: ZooKeeperSession,
  engineId: string,
): Promise<{ readonly marks: Marks; readonly watch: Watch }> {
  const path = marksPath(engineId);
  for (;;) {
    const listing = await unlessMissing(session.watchChildren(path));
    if (listing) return { marks: new Set(listing.children), watch: listing.watch };
    const { node, watch } = await session.watchNode(path);
    if (!node) return { marks: new Set(), watch };
  }
}

export async function setMark(
  session: ZooKeeperSession,
  engineId: string,
  mark: string,
  mode: 'persistent' | 'ephemeral',
): Promise<void> {
  const path = joinPath(marksPath(engineId), mark);
  await createNode(session, { path, data: Buffer.alloc(0), parents: true, mode }).catch(
    ignoreError('The mark is already set', { only: (error) => hasReason(error, 'node-exists') }),
  );
}

export async function removeMark(session: ZooKeeperSession, engineId: string, mark: string): Promise<void> {
  await unlessMissing(session.delete(joinPath(marksPath(engineId), mark)));
}
