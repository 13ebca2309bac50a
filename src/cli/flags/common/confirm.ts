/** The flags that confirm or preview a change. */
import { boolean } from '@oclif/core/flags';
import { advanced } from './help-group.js';

/** The `--yes` flag. It has no environment variable, because a confirmation is valid for one call only. */
export const yesFlag = { yes: boolean({ char: 'y', summary: 'Skip the confirmation prompt.' }) };

/**
 * A `--yes` flag that has no effect. Commands that remove or replace something without a prompt accept it, because
 * people pass it by habit.
 */
export const ignoredYesFlag = {
  yes: boolean({ char: 'y', summary: 'Has no effect, because this command never prompts.' }),
};

/** The `--yes` flag of commands that ask only before they change a protected remote. */
export const protectionYesFlag = { yes: boolean({ char: 'y', summary: 'Confirm a change on a protected remote.' }) };

/** Every command that removes or overwrites something has this flag. */
export const dryRunFlag = {
  'dry-run': boolean({ env: 'ZKD_DRY_RUN', default: false, summary: 'Show what would change, without changing it.' }),
};

/** The override for a change that Kafka, Solr or ClickHouse would answer by deleting their own data. */
export const runningApplicationFlag = advanced({
  force: boolean({ summary: 'Remove or set back the metadata of a running Kafka, Solr or ClickHouse.' }),
});
