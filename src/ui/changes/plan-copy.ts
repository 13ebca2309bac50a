/** Plans the copy of a tree to a new path. The plan holds the data, so that exactly what was shown is written. */
import { formatNodeCount } from '../../cli/terminal/node-progress.js';
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { absolutePath, isReserved, isWithin, planRevert, readStat, readTree, Scratch } from '../../znodes/index.js';
import type { AclEntry } from '../../zookeeper/index.js';
import { checkTransfer } from './exposure.js';
import { linesOfWrite } from './lines.js';
import type { Plan, PlanContext } from './plan.js';
import { writePlan } from './write-plan.js';

async function checkCopy(from: string, to: string, { session }: PlanContext): Promise<void> {
  if (isWithin(from, to)) throw new ZkdError('refused', `Znode "${from}" cannot be copied into itself`);
  if (isReserved(from, session.chroot) || isReserved(to, session.chroot))
    throw new ZkdError('refused', `Cannot copy "${from}" to "${to}": ZooKeeper keeps its own data there`);
  if ((await readStat(session, to)) === null) return;
  throw new ZkdError('conflict', `Znode "${to}" already exists`, {
    suggestions: ['Choose a new path, or add the missing znodes with the command:', cmd`zkd znode cp ${from} ${to}`],
  });
}

function unreadableError(path: string, part: string): ZkdError {
  return new ZkdError('denied', `Nothing can be copied: access control denies reading ${part} of znode "${path}"`, {
    suggestions: ['Start "zkd ui" with credentials that have the read and admin permissions'],
  });
}

export async function planCopy(from: string, to: string, context: PlanContext): Promise<Plan> {
  const { session, signal, defer } = context;
  const command = cmd`zkd znode cp ${from} ${to}`;
  await checkCopy(from, to, context);
  const scratch = new Scratch();
  defer(() => scratch.close());
  let acl: readonly AclEntry[] = [];
  async function* readRecords() {
    for await (const record of readTree(session, from, { signal })) {
      if (!record.data || !record.acl)
        throw unreadableError(absolutePath(from, record.path), record.data ? 'all of the ACL' : 'the data');
      if (record.path === '/') acl = record.acl;
      yield record;
    }
  }
  const plan = await planRevert(session, to, { readRecords, parents: new Map() }, { prune: false, scratch, signal });
  if (plan.changeCount === 0) throw new ZkdError('refused', `Znode "${from}" is ephemeral, and cannot be copied`);
  await checkTransfer(session, { from, to, acl }, command);
  const count = plan.changeCount + plan.parents.length;
  return {
    summary: `Create ${formatNodeCount(count)}`,
    count,
    lines: linesOfWrite(plan),
    notes: ['The copy gets the data and the ACLs as they were at this preview. Ephemeral znodes are left out.'],
    command,
    async apply() {
      await checkTransfer(session, { from, to, acl }, command);
      return `Copied to ${to}: ${formatNodeCount(await writePlan(plan, 'none', context))}`;
    },
  };
}
