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

/** Returns the NAME argument. `note` tells the reader of the help what applies if the argument is omitted. */
export const clusterArgumentWith = (note: string) => ({
  // Without `ignoreStdin`, oclif would read the name from stdin.
  name: stringArg({ description: `Name of the ensemble. ${note}`, ignoreStdin: true }),
});

export const clusterArgument = clusterArgumentWith('[default: ZKD_CLUSTER, or the only ensemble]');

/** For commands that also take `--connect`. */
export const clusterOrServersArgument = clusterArgumentWith(
  '[default: ZKD_CONNECT, ZKD_CLUSTER, or the only ensemble]',
);

/** For commands that stop or remove members, and therefore do not guess their target in a script. */
export const explicitClusterArgument = clusterArgumentWith(
  '[default: ZKD_CLUSTER, or the only ensemble; without a terminal, zk]',
);

export const explicitClusterOrServersArgument = clusterArgumentWith(
  '[default: ZKD_CONNECT, ZKD_CLUSTER, or the only ensemble; without a terminal, zk]',
);

/** For commands that never guess their target. */
export const requiredClusterArgument = clusterArgumentWith('Required unless ZKD_CLUSTER is set.');
