/** The flags that confirm or preview a change. */
import { boolean } from '@oclif/core/flags';

/** This flag has no variable, because a confirmation is valid for one call only. */
export const yesFlag = { yes: boolean({ char: 'y', summary: 'Confirm in advance, without being asked.' }) };

/**
 * A `--yes` without effect, for commands that remove or replace something without a prompt. People pass it by habit.
 */
export const ignoredYesFlag = { yes: boolean({ char: 'y', summary: 'Has no effect: this command does not ask.' }) };

/** Every command that removes or overwrites something has this flag. */
export const dryRunFlag = {
  'dry-run': boolean({ env: 'ZKD_DRY_RUN', default: false, summary: 'Only show what would be done.' }),
};
