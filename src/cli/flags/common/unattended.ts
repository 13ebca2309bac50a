/** The flags of commands that keep running without a user. */
import { boolean } from '@oclif/core/flags';
import { durationFlag } from './duration.js';

interface FlagRelations {
  readonly dependsOn?: string[];
  readonly exclusive?: string[];
}

export const retryStartFlag = (relations: FlagRelations = {}) => ({
  'retry-start': boolean({
    summary: 'Wait instead of exiting if ZooKeeper or anything else that is needed is not there yet, as at boot.',
    ...relations,
  }),
});

/** Defines `--hook-timeout`. `hooks` names the flags whose commands it limits. */
export const hookTimeoutFlag = (hooks: string) => ({
  'hook-timeout': durationFlag({
    label: 'Hook timeout',
    summary: `Kill the command of ${hooks} after this time. [default: no limit]`,
  }),
});
