/** Takes a member's data away without destroying it: the files move to a volume of their own. */
import { isUp, type Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { withCleanup } from '../../runtime/rollback.js';
import { filesName, OLD_FILES_LABEL, TEMPORARY_LABEL, volumeName } from '../model/names.js';
import { removeFilesContainer } from '../observe/files/volume-access.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { formatRemoval, type Removal } from '../plan/plan-removal.js';
import type { UpContext } from '../plan/up-request.js';
import { keepRecord } from './save-record.js';
import { endContainer } from './stop-container.js';

/** The copy ends by itself after this time, if zkd is killed. */
const COPY_SECONDS = 3600;

/** Afterwards the member has neither a container nor data volumes. Safe to repeat. */
export async function setAside(removal: Removal, observed: ObservedEnsemble, context: UpContext): Promise<void> {
  const { engine, observer, signal } = context;
  const step = formatRemoval(removal);
  const all = [...observed.members.values(), ...observed.orphans];
  const containers = all.filter(({ id }) => id === removal.id).map(({ container }) => container);
  observer.start(step);
  try {
    for (const container of containers) if (isUp(container)) await endContainer(engine, container, signal);
    if (removal.host === undefined) await copyFiles(engine, removal, observed);
    signal.throwIfAborted();
    await keepRecord(engine, observed);
    for (const { id } of containers) await engine.removeContainer(id, { force: true, anonymousVolumes: true });
    await releaseVolumes(engine, removal, observed.name);
  } catch (error) {
    observer.end(step, 'failed');
    throw error;
  }
  observer.end(step, 'done');
}

async function releaseVolumes(engine: Engine, { id, mounts, to, host }: Removal, name: string): Promise<void> {
  // In this order: `up` removes a log that has no snapshots.
  if (host === undefined) for (const { volume } of mounts) await engine.removeVolume(volume);
  // The snapshots go last, because the same command continues as long as they are there.
  else
    for (const kind of ['conf', 'datalog', 'data'] as const)
      await engine.swarm.renameVolume(volumeName(name, id, kind), `${to}-${kind}`, { [OLD_FILES_LABEL]: name });
}

async function copyFiles(
  engine: Engine,
  { id, mounts, to }: Removal,
  { name, record }: ObservedEnsemble,
): Promise<void> {
  await removeFilesContainer(engine, name);
  await engine.createVolume(to, { [OLD_FILES_LABEL]: name });
  const container = await engine.createContainer({
    name: filesName(name),
    image: record?.image.id ?? '',
    command: ['sleep', String(COPY_SECONDS)],
    network: 'none',
    noNewPrivileges: true,
    labels: { [TEMPORARY_LABEL]: name },
    // Not at their usual places, where the image's entrypoint would write into them.
    mounts: [
      ...mounts.map(({ volume, target }) => ({ volume, target: `/from${target}` })),
      { volume: to, target: '/to' },
    ],
  });
  const copy = async (): Promise<void> => {
    await engine.startContainer(container);
    const { exitCode, stderr } = await engine.exec(container, {
      command: ['sh', '-c', 'cp -a /from/. /to && sync -f /to'],
      user: '0',
    });
    if (exitCode === 0) return;
    const [why] = stderr.toString().split('\n');
    throw new ZkdError('failure', `Cannot keep the files of member ${id}, so they stay where they are: ${why}`, {
      suggestions: [cmd`docker system df`],
      details: { cluster: name, member: id },
    });
  };
  await withCleanup(copy, {
    description: `remove container ${filesName(name)}`,
    run: () => engine.removeContainer(container, { force: true, anonymousVolumes: true }),
    suggestions: [cmd`docker rm --force --volumes ${filesName(name)}`],
  });
}
