/** The flag of commands that react to changes: changes in quick succession are handled together. */
import { durationFlag } from './duration.js';

export const settleFlag = {
  settle: durationFlag({
    env: 'ZKD_SETTLE',
    label: 'Time to settle',
    summary: 'Wait until nothing has changed for this long before acting, but at most 10s.',
    default: '100ms',
  }),
};
