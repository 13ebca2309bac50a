/** Says what the live tree has in place of the znode on which a service has failed. Pure. */
import { posix } from 'node:path';
import { manualPage } from '../../../runtime/manual.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';
import { composeCommand } from '../../../servers/access/index.js';
import { reportsLostData } from '../../../servers/client-log/index.js';
import { isWithin } from '../../../znodes/index.js';
import type { Explanation } from '../checks/log.js';
import type { ClaimedZnode, Facts } from '../facts.js';
import { IF_ID_WAS_SHARED, IF_OWNER_LIVES, suggestSeparatingBrokers } from './duplicate-id.js';
import type { FailingClient } from './lasting-failures.js';

const RESTORE_KAFKA = `"Restore ZooKeeper" in ${manualPage('kafka.md')}`;

export function explainClaim(claim: ClaimedZnode, client: FailingClient, facts: Facts): Explanation {
  const { path, state } = claim;
  const { compose, condition, problems } = client;
  if (state === 'restored') {
    const fix = `Do not restore the znodes again. Follow the remaining steps of ${RESTORE_KAFKA}`;
    return { cause: `${path} had another id, but has the right one now`, fixes: [fix] };
  }
  if (state !== 'no-parent' && !problems.some(reportsLostData)) return explainTakenZnode(claim, client, facts);
  const parent = `${posix.dirname(path)} ${state === 'no-parent' ? 'does not exist' : 'did not exist at the time'}`;
  const stop = advice`Stop it before any restore, and keep its files: ${composeCommand(compose, 'stop', compose.service)}`;
  const restore = `Check its connection string. If ZooKeeper has lost its data, follow ${RESTORE_KAFKA}`;
  return {
    cause: `it cannot create ${path}, because ${parent}`,
    fixes: condition === 'has exited' ? [restore] : [stop, restore],
  };
}

function explainTakenZnode(
  { path, state, owner = '' }: ClaimedZnode,
  client: FailingClient,
  { chroot = '/' }: Facts,
): Explanation {
  const { compose, runtime, condition } = client;
  const start = composeCommand(compose, 'restart', compose.service);
  const subject = `its ephemeral znode ${path}`;
  if (state === 'absent' || owner === runtime.name) {
    const fix =
      condition === 'has exited'
        ? advice`${IF_ID_WAS_SHARED}. Otherwise, start it again: ${start}`
        : 'Run the doctor again in a minute';
    return { cause: `another session had ${subject}, but no longer has it`, fixes: [fix] };
  }
  if (state === 'connected')
    return { cause: `${subject} belongs to ${owner}, which is connected`, fixes: suggestSeparatingBrokers(client) };
  // The command gets the chroot of zkd's own connection. A session can last longer than the default timeout.
  const waitUntilGone = cmd`zkd znode wait /${posix.relative(chroot, path)} --gone --timeout 10m`;
  const wait = isWithin(chroot, path) ? advice`${waitUntilGone} && ` : '';
  const startLater = advice`start it once that znode is gone: ${wait}${start}`;
  if (state === 'disconnected') {
    const fix = advice`${IF_ID_WAS_SHARED}. Otherwise, ${startLater}`;
    return { cause: `${subject} belongs to a session that is about to expire`, fixes: [fix] };
  }
  return {
    cause: `${subject} belongs to another session. Its owner is unknown, because the connections cannot be listed`,
    fixes: [advice`Unless another broker has run with this id, ${startLater}`, IF_OWNER_LIVES],
  };
}
