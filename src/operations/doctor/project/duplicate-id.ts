/** Suggests how to separate two Kafka brokers that have the same id, without deleting the messages of either. Pure. */
import { manualPage } from '../../../runtime/manual.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import type { FailingClient } from './lasting-failures.js';
import { suggestUp } from './wrong-address.js';

const MANUAL_SECTION = `"Two brokers with one id" in ${manualPage('kafka.md')}`;
const KEEP_BOTH = 'Both brokers may have acknowledged messages, so keep the folders of both';

/** The step for an owner that may be either another broker or the broker's own previous process. */
export const IF_OWNER_LIVES: string = [
  'If the znode is still there after the session timeout, another live broker has this id',
  KEEP_BOTH,
  'The original keeps the id',
  'The copy gets a new id, and its old folders are set aside',
  `Follow ${MANUAL_SECTION}`,
].join('. ');

/** The precaution for a start, at which a broker can truncate its folders to match the other replicas. */
export const IF_ID_WAS_SHARED: string = `If another broker has run with this id, keep the folders of both, and follow ${MANUAL_SECTION}`;

/** Returns the steps for a broker whose id another live broker holds. Either of them can be the original. */
export function suggestSeparatingBrokers({ compose, runtime, condition }: FailingClient): Suggestion[] {
  const roles = `${KEEP_BOTH}. The original, which had this id first, keeps it, and the other broker is the copy`;
  // A broker that keeps restarting would register as soon as the other one stops, before its folders are saved.
  const stopRestarts = advice`${roles}. First stop the restarts: ${cmd`docker stop ${runtime.name}`}`;
  return [
    condition === 'has exited' ? roles : stopRestarts,
    'Stop the copy. Save the folders in log.dirs of each stopped broker with "docker cp", because the next step can delete messages from them. If the copy runs with --rm, save its folders before the stop',
    advice`Recreate the copy with a new id and a new, empty volume for log.dirs. Then start the original if it is stopped. Whichever of the two ${compose.service} is, this recreates or starts it: ${suggestUp(compose)}`,
    `If the copy was ever registered, some messages may now be only in the saved folders. To read them, see ${MANUAL_SECTION}`,
  ];
}
