/** Describes the risks of a plan, for the terminal and the web UI. */
import { describeRemoval, describeSetback } from '../../../applications/index.js';
import { advice, joinSuggestions, type Suggestion } from '../../../runtime/text/suggestion.js';
import { reservedAclCommands, type CheckedPlan, type ExposureCause, type Risk } from '../../../znodes/index.js';
import type { AclEntry } from '../../../zookeeper/index.js';
import { formatNodeCount } from '../../terminal/node-progress.js';
import { formatMaskedAcl } from './acl.js';
import { listPaths } from './znode.js';

const EXPOSURE_CAUSES: Readonly<Record<ExposureCause, string>> = {
  'leaves-parent':
    'its own ACL is already open, and zkd would stop hiding it, because the target has no restricted parent',
  'earlier-acl': 'the earlier ACL is open',
  'was-closed': 'the znode or a parent was closed at that time, and it is open now',
  'may-have-been-closed': 'zkd cannot know whether the znode was closed at that time, and it is open now',
  'closed-in-source':
    'its own ACL is already open, and zkd would stop hiding it, because its parent is open in the target',
  'open-in-source': 'it would get the open ACL that it has in the source',
  'opened-since-preview': 'the ACL of the znode or a parent has been opened since the preview',
};

function describeLockOut(admins: readonly AclEntry[]): string {
  if (admins.length === 0)
    return 'The new ACL gives nobody the admin permission: only the super user can change it again';
  return `Only the super user and those who match ${formatMaskedAcl(admins)} can change the new ACL again`;
}

function describeSkippedReserved(acl: readonly AclEntry[], flags: readonly string[]): Suggestion {
  const commands = joinSuggestions(reservedAclCommands(acl, flags), '\n  ');
  return advice`"/zookeeper" is skipped, so it and the quotas below it keep their ACLs. To give them the same ACL:\n  ${commands}`;
}

/** `flags` are added to the commands that the text suggests. `use` is the phrase before a suggested flag. */
export function describeRisk(risk: Risk, flags: readonly string[] = [], use = 'use'): Suggestion {
  switch (risk.kind) {
    case 'ephemerals':
      return 'Ephemeral znodes belong to running clients, which may lose a lock. They cannot be restored';
    case 'application-removal':
      return describeRemoval(risk.danger);
    case 'application-setback':
      return describeSetback(risk.danger);
    case 'application-loss':
      return risk.text;
    case 'exposure':
      return `The secret data of "${risk.path}" would be readable by everyone: ${EXPOSURE_CAUSES[risk.cause]}`;
    case 'opens-secrets':
      return 'Data that is secret now will be readable by everyone';
    case 'ignored-acl':
      return `With --ignore-acl, everyone can read "${risk.path}", although its data is hidden in the source`;
    case 'opened-meanwhile':
      return `"${risk.path}" no longer has the ACL that has protected its data, so your text may become readable by everyone`;
    case 'lock-out':
      return describeLockOut(risk.admins);
    case 'no-admin':
      return `Changing the ACL of "${risk.path}" requires the admin permission`;
    case 'unlisted-children':
      return `Children that may not be listed keep their ACLs: those of ${listPaths(risk.paths)}`;
    case 'skips-reserved':
      return describeSkippedReserved(risk.acl, flags);
    case 'target-exists':
      return `Znode "${risk.path}" already exists, so a copy only adds the znodes that are missing there`;
    case 'ephemeral-source':
      return `Znode "${risk.path}" is ephemeral, so it is not copied`;
    case 'reset-counters':
      return `These sequence counters will be lower after the move: ${listPaths(risk.paths)}. To keep them, ${use} --keep-counters and a sufficient --counter-limit`;
    case 'unreadable-quotas':
      return 'zkd may not read the quotas. If the tree has one, it stays at the old path';
    case 'reset-versions':
      return (
        `The restore resets the version of ${formatNodeCount(risk.count)}. "${risk.path}" had version ${risk.version}. ` +
        'Check applications that use versions as counters'
      );
    case 'incomplete':
      return `The restore will be incomplete: ${risk.message}`;
  }
}

/** Returns a warning for each risk of a plan that has no grounds for a rejection. */
export async function listWarnings(plan: CheckedPlan, flags: readonly string[] = []): Promise<Suggestion[]> {
  const risks = await plan.findRisks();
  return risks.map((risk) => describeRisk(risk, flags));
}
