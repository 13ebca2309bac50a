/**
 * Replaces volumes that have no labels with labelled volumes of the same names. At any time, either the original
 * volumes or the adoption volume have all the files. The adoption volume exists from the first step until after the
 * last, and keeps all other commands from using the ensemble.
 */
import type { ActionContext } from '../../action-context.js';
import type { Engine, VolumeMount } from '../../engine/index.js';
import { hasReason, ZkdError } from '../../errors.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import { rollBack } from '../../runtime/rollback.js';
import { step } from '../../runtime/step-observer.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { ZOOKEEPER_UID } from '../member/files.js';
import { adoptionLabels, adoptionVolumeName, isUnlabelled } from '../model/adoption.js';
import { filesContainerName } from '../model/names.js';
import type { EnsembleRecord } from '../model/record.js';
import {
  mountAdoptionVolume,
  mountVolumes,
  type AdoptionVolumes,
  type CopiedFiles,
} from '../observe/files/copied-volumes.js';
import { removeVolumeAfterAccess } from '../observe/files/volume-access.js';
import { placementOf } from '../placement/placement-of.js';
import { adoptedLabels } from '../plan/plan-adoption.js';
import FILL_VOLUMES from './fill-volumes.sh';
import { concurrentChangeError } from './name-reservation.js';
import SAVE_VOLUMES from './save-volumes.sh';
import { IDLE_COMMAND, withTemporaryContainer } from '../observe/temporary-containers.js';

/** The exit code of the scripts if the adoption volume is not in the state that they expect. */
const UNEXPECTED_STATE = 3;

export interface Adoption extends Pick<CopiedFiles, 'volumes' | 'isSaved'>, Pick<AdoptionVolumes, 'settingsCopies'> {
  readonly record: EnsembleRecord;
}

/** Adopts the volumes. After a failure or a kill, a new adoption continues from the adoption volume. */
export async function adoptVolumes(adoption: Adoption, context: ActionContext): Promise<void> {
  const { record, volumes, isSaved, settingsCopies } = adoption;
  const { engine } = context;
  const copy = adoptionVolumeName(record.cluster);
  if (!isSaved) await step(context, `save the files of the volumes in ${copy}`, () => saveFiles(adoption, context));
  await step(context, 'recreate the volumes with labels', async () => {
    for (const volume of settingsCopies) await removeIfUnlabelled(engine, record.cluster, volume);
    for (const volume of volumes) {
      await removeIfUnlabelled(engine, record.cluster, volume);
      await engine.createVolume(volume, adoptedLabels(record, volume));
    }
    await fillVolumes(adoption, context);
    // The record of an earlier release may have had secrets, which the new labels only refer to.
    await placementOf(engine, record.settings).storePrivateValues(record);
    await removeVolumeAfterAccess(engine, record.cluster, copy);
  });
}

async function saveFiles({ record, volumes }: Adoption, context: ActionContext): Promise<void> {
  const { engine } = context;
  const copy = adoptionVolumeName(record.cluster);
  const hasAllOriginals = async (): Promise<boolean> => (await countUnlabelled(engine, volumes)) === volumes.length;
  const removeCopy = async (): Promise<void> => {
    if (await hasAllOriginals()) await engine.removeVolume(copy);
  };
  try {
    await engine.createVolume(copy, adoptionLabels(record.cluster));
    const mounts = mountVolumes(volumes, { readOnly: true });
    await runScript({ record, mounts, script: [SAVE_VOLUMES], isAsPlanned: hasAllOriginals }, context);
  } catch (error) {
    // If another zkd process is adopting the volumes too, it relies on the copy.
    if (hasReason(error, 'claimed')) throw error;
    throw await rollBack(error, [{ description: `remove volume ${copy}`, run: removeCopy }]);
  }
}

async function fillVolumes({ record, volumes }: Adoption, context: ActionContext): Promise<void> {
  const mounts = mountVolumes(volumes, { readOnly: false });
  const script = [FILL_VOLUMES, 'zkd', `${ZOOKEEPER_UID}:${ZOOKEEPER_UID}`];
  const areAllLabelled = async (): Promise<boolean> => (await countUnlabelled(context.engine, volumes)) === 0;
  await runScript({ record, mounts, script, isAsPlanned: areAllLabelled }, context);
}

const countUnlabelled = async (engine: Engine, names: readonly string[]): Promise<number> =>
  (await engine.listVolumes({ names })).filter(isUnlabelled).length;

async function removeIfUnlabelled(engine: Engine, cluster: string, volume: string): Promise<void> {
  if ((await countUnlabelled(engine, [volume])) > 0) await removeVolumeAfterAccess(engine, cluster, volume);
}

interface ScriptRun {
  readonly record: EnsembleRecord;
  /** The mounts in addition to the adoption volume. */
  readonly mounts: readonly VolumeMount[];
  /** The text of the script, and its arguments. */
  readonly script: readonly string[];
  /** Checks the volumes once they are mounted, so that no other zkd process can replace them after the check. */
  isAsPlanned(): Promise<boolean>;
}

/** Runs a script as root in a temporary container. An ensemble has one name for that container, so one script runs. */
async function runScript(run: ScriptRun, { engine, signal }: ActionContext): Promise<void> {
  const { cluster, image } = run.record;
  signal.throwIfAborted();
  const spec = {
    cluster,
    name: filesContainerName(cluster),
    image: image.id,
    command: IDLE_COMMAND,
    noNewPrivileges: true,
    mounts: [...run.mounts, mountAdoptionVolume(cluster)],
  };
  await withTemporaryContainer(engine, spec, async (container) => {
    if (!(await run.isAsPlanned())) throw concurrentChangeError(cluster);
    await engine.startContainer(container);
    const execution = engine.exec(container, { command: ['sh', '-c', ...run.script], user: '0' });
    const { exitCode, stderr } = await unlessAborted(execution, signal);
    if (exitCode === UNEXPECTED_STATE) throw concurrentChangeError(cluster);
    if (exitCode !== 0) throw copyFailedError(cluster, stderr.toString().split('\n')[0] || `exit code ${exitCode}`);
  });
}

function copyFailedError(cluster: string, reason: string): ZkdError {
  return new ZkdError('failure', `Cannot copy the files of ensemble "${cluster}": ${reason}`, {
    suggestions: [cmd`docker system df`, 'No file was lost. Remove the cause, and run the same command again'],
    details: { cluster },
  });
}
