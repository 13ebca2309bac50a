/** Checks the files of `--volume` before a change, because a member that cannot read them would not start again. */
import type { Engine } from '../../engine/index.js';
import { hasReason, ZkdError } from '../../errors.js';
import { settleAll } from '../../runtime/async/settle-all.js';
import { ZOOKEEPER_UID } from '../member/files.js';
import { toReadOnlyMount, type HostFile } from '../model/host-files.js';
import type { EnsembleRecord } from '../model/record.js';
import { IDLE_COMMAND, withRandomSuffix, withTemporaryContainer } from '../observe/temporary-containers.js';

/** The target of the check. Unlike the real one, it is never inside a volume of the image. */
const CHECKED_PATH = '/zkd-host-file';
const IS_READABLE_SCRIPT = 'test -r "$1" && { test ! -d "$1" || test -x "$1"; }';

/** Rejects with `not-found` if a file is missing on the engine's host, and with `usage` if a server cannot read it. */
export async function checkHostFiles(engine: Engine, record: EnsembleRecord): Promise<void> {
  await settleAll(record.settings.volume.map((file) => checkHostFile(engine, record, file)));
}

async function checkHostFile(engine: Engine, record: EnsembleRecord, file: HostFile): Promise<void> {
  const { hostPath } = file;
  const subject = `${JSON.stringify(hostPath)} of --volume`;
  try {
    if (await isReadable(engine, record, hostPath)) return;
  } catch (error) {
    if (!hasReason(error, 'no-such-file')) throw error;
    throw new ZkdError('not-found', `The path ${subject} does not exist on the engine's host`, {
      cause: error,
      suggestions: ['Create it there, or run the same command with another --volume'],
      details: { path: hostPath },
    });
  }
  throw new ZkdError('usage', `The servers run as user ${ZOOKEEPER_UID}, who may not read ${subject}`, {
    suggestions: [`Make user ${ZOOKEEPER_UID} its owner, or make it readable for all users inside a private folder`],
    details: { path: hostPath },
  });
}

function isReadable(engine: Engine, { cluster, image }: EnsembleRecord, hostPath: string): Promise<boolean> {
  const spec = {
    cluster,
    name: withRandomSuffix(`zkd-${cluster}.volume-`),
    image: image.id,
    entrypoint: IDLE_COMMAND,
    user: `${ZOOKEEPER_UID}:${ZOOKEEPER_UID}`,
    dropAllCapabilities: true,
    noNewPrivileges: true,
    mounts: [toReadOnlyMount({ hostPath, target: CHECKED_PATH })],
  };
  return withTemporaryContainer(engine, spec, async (container) => {
    await engine.startContainer(container);
    const { exitCode } = await engine.exec(container, {
      command: ['sh', '-c', IS_READABLE_SCRIPT, 'sh', CHECKED_PATH],
    });
    return exitCode === 0;
  });
}
