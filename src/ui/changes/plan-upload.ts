/** Plans to replace the data of a znode with the bytes of a file, which are neither compressed nor decompressed. */
import { hasReason, ZkdError } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { formatCount } from '../../runtime/text/plural.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { ApplicationCheck, findChange, isSecret, previewWrite, writeNode, type Risk } from '../../znodes/index.js';
import type { Stat, ZooKeeperSession } from '../../zookeeper/index.js';
import { checkFileSize, type ChosenFile } from './chosen-file.js';
import type { Plan, PlanContext } from './plan.js';

/** Rejects if the znode has other data or another ACL than at the preview, or is another znode. */
async function checkUnchanged(session: ZooKeeperSession, path: string, previewed: Stat): Promise<void> {
  const current = await session.exists(path);
  if (current && findChange(previewed, current) === undefined) return;
  const verb = current ? 'changed' : 'deleted';
  throw new ZkdError('conflict', `Nothing was written, because another client has ${verb} "${path}" since the preview`);
}

/** Like `znode set`, an upload writes what the user has chosen, even under a running application. */
const asWarning = (risk: Risk): Risk =>
  'danger' in risk ? { ...risk, danger: { ...risk.danger, liveProcess: undefined } } : risk;

export async function planUpload(path: string, file: ChosenFile, { session }: PlanContext): Promise<Plan> {
  checkFileSize(file);
  const request = { path, data: file.content, version: undefined, create: false };
  const { stat } = await previewWrite(session, request);
  const wasSecret = await isSecret(session, path);
  const isDenied = (error: unknown): boolean => hasReason(error, 'no-auth');
  const current = await session.get(path).catch(ignoreError('A write needs no read permission', { only: isDenied }));
  const applications = new ApplicationCheck(session);
  applications.write(path, current?.data ?? null, file.content);
  const newSize = formatCount(file.size, 'byte');
  return {
    summary: `Replace the znode's ${formatCount(stat.dataLength, 'byte')} with the file's ${newSize}`,
    count: 1,
    lineCount: 0,
    notes: ['The bytes are stored as they are, even if the current data is compressed.'],
    command: cmd`zkd znode set ${path} --file ${file.name} --version ${stat.version}`,
    isCommandUnchecked: true,
    async findRisks() {
      const isOpened = wasSecret && !(await isSecret(session, path));
      const exposures: Risk[] = isOpened ? [{ kind: 'exposure', path, cause: 'opened-since-preview' }] : [];
      return [...(await applications.findRisks('application-setback')).map(asWarning), ...exposures];
    },
    async apply() {
      await checkUnchanged(session, path, stat);
      await writeNode(session, { ...request, version: stat.version });
      return `Uploaded ${newSize}`;
    },
  };
}
