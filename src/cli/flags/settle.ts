/** The flag of commands that react to changes: changes in quick succession are handled together. */
import { durationFlag } from './duration.js';

export const settleFlag = {
  settle: durationFlag({
    env: 'ZKD_SETTLE',
    label: 'Time to settle',
    summary: 'Act on changes only after nothing has changed for this long, or after 10s at the latest.',
    default: '100ms',
  }),
};
