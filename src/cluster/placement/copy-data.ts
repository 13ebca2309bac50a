/** Copies the files of a stopped member on one engine into a new volume. */
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { runThenCleanUp } from '../../runtime/rollback.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { filesContainerName, OLD_FILES_LABEL, TEMPORARY_LABEL } from '../model/names.js';
import { removeFilesContainer } from '../observe/files/volume-access.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import type { DataToSetAside } from './placement.js';

/** The time after which the container exits by itself, in case zkd is killed. */
const CONTAINER_LIFETIME_SECONDS = 3600;

export async function copyData(
  engine: Engine,
  { id, mounts, to }: DataToSetAside,
  { name, record }: ObservedEnsemble,
): Promise<void> {
  await removeFilesContainer(engine, name);
  await engine.createVolume(to, { [OLD_FILES_LABEL]: name });
  const container = await engine.createContainer({
    name: filesContainerName(name),
    image: record?.image.id ?? '',
    command: ['sleep', String(CONTAINER_LIFETIME_SECONDS)],
    network: 'none',
    noNewPrivileges: true,
    labels: { [TEMPORARY_LABEL]: name },
    // The volumes are not mounted at their usual paths, where the image's entrypoint would write into them.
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
    const [reason] = stderr.toString().split('\n');
    throw new ZkdError('failure', `Cannot copy the files of member ${id}, so they were left in place: ${reason}`, {
      suggestions: [cmd`docker system df`],
      details: { cluster: name, member: id },
    });
  };
  await runThenCleanUp(copy, {
    description: `remove container ${filesContainerName(name)}`,
    run: () => engine.removeContainer(container, { force: true, anonymousVolumes: true }),
    suggestions: [cmd`docker rm --force --volumes ${filesContainerName(name)}`],
  });
}
