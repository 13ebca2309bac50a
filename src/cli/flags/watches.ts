/** The flag that makes session commands also list watches. */
import { boolean } from '@oclif/core/flags';

export const watchesFlag = {
  watches: boolean({
    env: 'ZKD_WATCHES',
    summary: 'Also ask for watches (four-letter word wchc). This is slow on servers with many watches.',
  }),
};
