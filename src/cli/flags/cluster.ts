/** Flags and arguments that select an ensemble. */
import { string as stringArg } from '@oclif/core/args';
import { string } from '@oclif/core/flags';

export const clusterFlag = {
  cluster: string({
    env: 'ZKD_CLUSTER',
    helpValue: 'NAME',
    summary: 'Name of the ensemble, instead of the NAME argument.',
    helpGroup: 'ZOOKEEPER',
  }),
};

export const clusterArgument = {
  // Without `ignoreStdin`, oclif would read the name from stdin.
  name: stringArg({ description: 'Name of the ensemble.', ignoreStdin: true }),
};
