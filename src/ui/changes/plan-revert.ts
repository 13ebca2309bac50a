/** Plans to give one znode the data or the ACL that it had before a change. Nothing else about it is reverted. */
import { checkRestorable, VersionReader, type PastChange, type PastValue } from '../../operations/history/index.js';
import { ZkdError } from '../../errors.js';
import { MIB } from '../../runtime/bytes.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { ApplicationCheck, ApplicationUndo, checkSameNode, isClosed, isSecret, type Risk } from '../../znodes/index.js';
import type { AclEntry } from '../../zookeeper/index.js';
import { withDataFiles } from '../data-files.js';
import { idOfChange, rateSecrecy, showData, showValue, type ShownValue } from '../past-changes.js';
import { isHidden } from '../secret-filter.js';
import { planSingleAcl } from './plan-acl.js';
import type { Plan, PlanContext } from './plan.js';
import { warnOfFollowUps } from './write-plan.js';

const MAX_SHOWN_BYTES = 2 * MIB;
/** Matches data that can be an argument of a command as it is. */
const SHORT_TEXT = /^(?!-)[^\p{Cc}]{1,200}$/u;
const FILE_NOTE = 'For the command, save the value from "zkd znode history --data" as FILE.';

async function findChange(path: string, id: string, { ui, session, signal, warn }: PlanContext): Promise<PastChange> {
  const { changes } = await withDataFiles(ui, { signal, warn }, (source) =>
    new VersionReader(path, session.chroot ?? undefined).read(source, ({ message }) => warn(message)),
  );
  const change = changes.find((candidate) => candidate.path === path && idOfChange(candidate) === id);
  if (change) return change;
  throw new ZkdError('not-found', `This change is no longer among the latest changes of "${path}" in the logs`);
}

/**
 * Returns a risk if a value that was secret, or may have been, would be written to a znode that everyone can read. The
 * history has no snapshot, so unlike `znode restore`, it may not know the ACLs of that time.
 */
async function findValueRisks(path: string, value: PastValue, context: PlanContext): Promise<Risk[]> {
  if (await isClosed(context.session, path)) return [];
  // A closed parent suffices only for a value that was merely hidden, because ZooKeeper does not inherit ACLs.
  const isHiddenByParent = await isSecret(context.session, path);
  const secrecy = rateSecrecy({ acls: isHiddenByParent ? value.ownAcls : value.acls });
  // With --show-secrets, the user sees the value in the preview, and can decide what zkd cannot.
  const isHarmless = secrecy === 'public' || (secrecy === 'unverified' && context.ui.showsSecrets);
  if (isHarmless) return [];
  return [{ kind: 'exposure', path, cause: secrecy === 'secret' ? 'was-closed' : 'may-have-been-closed' }];
}

async function planData(path: string, value: PastValue, data: Buffer, context: PlanContext): Promise<Plan> {
  const { session, ui } = context;
  const { data: current, stat } = await session.get(path);
  const isHiddenNow = await isHidden(session, path, ui);
  const before: ShownValue = isHiddenNow ? { state: 'secret' } : showData(path, current, MAX_SHOWN_BYTES);
  const after = showValue(path, value, { showsSecrets: ui.showsSecrets, isHiddenNow }, MAX_SHOWN_BYTES);
  const isPublic = rateSecrecy(value) === 'public' && !(await isSecret(session, path));
  const text = after.state === 'text' && data.equals(Buffer.from(after.text)) ? after.text : '';
  const isInline = isPublic && SHORT_TEXT.test(text);
  const command = cmd`zkd znode set ${path} ${isInline ? [text] : ['--file', 'FILE']} --version ${stat.version}`;
  const count = data.equals(current) ? 0 : 1;
  const applications = new ApplicationCheck(session);
  applications.write(path, current, data);
  const undo = new ApplicationUndo(session);
  if (count > 0) undo.add({ path, kinds: ['data'], current, next: data });
  return {
    summary: count > 0 ? 'Restore the data of this znode' : 'The znode already has this data',
    count,
    lineCount: 0,
    diff: count > 0 ? { before, after } : undefined,
    notes: ['Its ACL and its children stay as they are.'],
    command,
    isCommandUnchecked: true,
    commandNotes: isInline ? [] : [FILE_NOTE],
    async findRisks() {
      return [
        ...(await undo.findLosses()),
        ...(await applications.findRisks('application-setback')),
        ...(await findValueRisks(path, value, context)),
      ];
    },
    async apply() {
      await checkSameNode(session, path, stat.czxid);
      await session.set(path, data, { version: stat.version });
      const setbacks = await applications.findRisks('application-setback');
      warnOfFollowUps(await undo.listFollowUps(setbacks), context);
      return 'Restored the data';
    },
  };
}

async function planPastAcl(path: string, acl: readonly AclEntry[], context: PlanContext): Promise<Plan> {
  const plan = await planSingleAcl(path, acl, context);
  // The user has not typed this ACL, and may not have noticed that it is open.
  const asRestored = (risk: Risk): Risk =>
    risk.kind === 'opens-secrets' ? { kind: 'exposure', path, cause: 'earlier-acl' } : risk;
  return { ...plan, isCommandUnchecked: true, findRisks: async () => (await plan.findRisks()).map(asRestored) };
}

export async function planRevertedChange(path: string, id: string, context: PlanContext): Promise<Plan> {
  checkRestorable(path, context.session.chroot);
  const { data, acl, createsEphemeral } = await findChange(path, id, context);
  if (createsEphemeral)
    throw new ZkdError(
      'refused',
      'This change cannot be undone alone: its transaction also created an ephemeral znode',
    );
  if (data?.before?.content) return planData(path, data.before, data.before.content, context);
  if (acl?.before?.content) return planPastAcl(path, acl.before.content, context);
  throw new ZkdError('not-found', `The files do not have the state of "${path}" before this change`);
}
