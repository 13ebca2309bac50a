/** Runs a temporary container on this engine, through which zkd accesses the data of a stopped member. */
import type { Engine, VolumeMount } from '../../engine/index.js';
import { runThenCleanUp } from '../../runtime/rollback.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { ZOOKEEPER_UID } from '../member/files.js';
import { DATA_KINDS, filesContainerName, TEMPORARY_LABEL, volumeTarget } from '../model/names.js';
import type { EnsembleRecord } from '../model/record.js';
import { removeFilesContainer } from '../observe/files/volume-access.js';

/** The time after which the container exits by itself, in case zkd is killed. */
const LIFETIME_SECONDS = 3600;

export interface MemberMounts {
  readonly record: EnsembleRecord;
  readonly id: number;
  readonly mounts: readonly VolumeMount[];
}

/** Calls `work` with the id of a running container that mounts the member's /data and /datalog, and has no network. */
export async function withFilesContainer<T>(
  engine: Engine,
  { record, id, mounts }: MemberMounts,
  work: (containerId: string) => Promise<T>,
): Promise<T> {
  const name = filesContainerName(record.cluster);
  await removeFilesContainer(engine, record.cluster);
  const containerId = await engine.createContainer({
    name,
    image: record.image.id,
    command: ['sleep', String(LIFETIME_SECONDS)],
    user: `${ZOOKEEPER_UID}:${ZOOKEEPER_UID}`,
    // The image's entrypoint writes this id into /data if it is missing there.
    env: { ZOO_MY_ID: String(id) },
    network: 'none',
    dropAllCapabilities: true,
    noNewPrivileges: true,
    labels: { [TEMPORARY_LABEL]: record.cluster },
    mounts: mounts.filter(({ target }) => DATA_KINDS.map(volumeTarget).includes(target)),
  });
  const run = async (): Promise<T> => {
    await engine.startContainer(containerId);
    return work(containerId);
  };
  return runThenCleanUp(run, {
    description: `remove container ${name}`,
    run: () => engine.removeContainer(containerId, { force: true, anonymousVolumes: true }),
    suggestions: [cmd`docker rm --force --volumes ${name}`],
  });
}
