/** The flag that makes session commands also list watches. */
import { boolean } from '@oclif/core/flags';

export const watchesFlag = {
  watches: boolean({
    env: 'ZKD_WATCHES',
    summary:
      'Also report watches. This sends the four-letter word wchc, which blocks writes while a server lists them.',
  }),
};
