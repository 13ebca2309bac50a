/** Flags for the location of ZooKeeper's data files. */
import { string } from '@oclif/core/flags';
import type { DataOrigin, NamedLocation } from '../../../backup/index.js';
import { ZkdError } from '../../../errors.js';
import { mayBeOnEngine, type Target } from '../../target/target.js';
import { advanced } from '../common/help-group.js';
import { repeatedValues } from '../common/repeated.js';

const REPEATABLE = { multiple: true, multipleNonGreedy: true } as const;

/**
 * Returns the `--from-*` flags. `variables` names the flags' environment variables. Only commands that already had
 * these variables in a released version pass it.
 */
export const locationFlags = (variables: { readonly dir?: string; readonly volume?: string } = {}) => ({
  'from-dir': string({
    ...REPEATABLE,
    ...(variables.dir && { env: variables.dir }),
    helpValue: 'DIR',
    summary: "Read a server's files from this folder. If its logs are elsewhere, pass a second --from-* flag.",
  }),
  'from-volume': string({
    ...REPEATABLE,
    ...(variables.volume && { env: variables.volume }),
    helpValue: 'VOLUME[:PATH]',
    summary: "Read a server's files from this volume.",
  }),
  'from-container': string({
    ...REPEATABLE,
    helpValue: 'NAME[:PATH]',
    summary: "Read a server's files from this container. Of several servers, zkd uses the best.",
  }),
});

export const LOCATION_FLAGS = Object.keys(locationFlags());

/** The flags of commands that read their ensemble's files by default, but can read other files instead. */
export const filesFlags = {
  backup: string({
    helpValue: 'FILE',
    summary: "Read a backup instead of the ensemble's files.",
    exclusive: LOCATION_FLAGS,
  }),
  ...advanced(locationFlags()),
};

type LocationFlagValues = {
  readonly [Kind in NamedLocation['kind'] as `from-${Kind}`]?: readonly string[];
};

export function dataOriginOf(flags: LocationFlagValues & { readonly backup?: string }): DataOrigin | undefined {
  if (flags.backup !== undefined) return { file: flags.backup };
  const locations = (['dir', 'volume', 'container'] as const).flatMap((kind) =>
    repeatedValues(flags[`from-${kind}`]).map((name) => ({ kind, name })),
  );
  return locations.length > 0 ? { places: locations } : undefined;
}

const OTHER_FILES = ['--backup FILE', '--from-dir DIR', '--from-container NAME'];

/** Returns the origin for the files of `cluster`, the target's ensemble. Throws `usage` if none was found. */
export function ensembleOrigin(target: Target, cluster: string | undefined): DataOrigin {
  if (cluster !== undefined) return { cluster };
  const requirement = "This command requires a server's data files";
  if (!mayBeOnEngine(target)) {
    const message = `${requirement}, which zkd cannot read through a remote or a tunnel`;
    throw new ZkdError('usage', message, { suggestions: OTHER_FILES });
  }
  const causes = 'it is not managed by zkd, or is stopped, or the container engine is unavailable';
  throw new ZkdError(
    'usage',
    `${requirement}, but zkd cannot find the ensemble in --connect or ZKD_CONNECT: ${causes}`,
    {
      suggestions: ['--cluster NAME', ...OTHER_FILES],
    },
  );
}
