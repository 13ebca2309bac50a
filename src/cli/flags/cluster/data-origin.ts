/** Flags for the location of ZooKeeper's data files. */
import { string } from '@oclif/core/flags';
import type { DataOrigin, NamedLocation } from '../../../operations/data/index.js';
import { advanced } from '../common/help-group.js';
import { repeatedValues } from '../common/repeated.js';

const REPEATABLE = { multiple: true, multipleNonGreedy: true } as const;
const PIPE_PATH = /^\/(dev\/stdin$|dev\/fd\/|proc\/self\/fd\/)/;

export const locationFlags = {
  'from-dir': string({
    ...REPEATABLE,
    helpValue: 'DIR',
    summary: "Read a server's files from this folder. If its logs are elsewhere, pass a second --from-* flag.",
  }),
  'from-volume': string({
    ...REPEATABLE,
    helpValue: 'VOLUME[:PATH]',
    summary: "Read a server's files from this volume.",
  }),
  'from-container': string({
    ...REPEATABLE,
    helpValue: 'NAME[:PATH]',
    summary: "Read a server's files from this container. Of several servers, zkd uses the best.",
  }),
};

export const LOCATION_FLAGS = Object.keys(locationFlags);

/** The flags of commands that read their ensemble's files by default, but can read other files instead. */
export const filesFlags = {
  backup: string({
    helpValue: 'FILE',
    summary: "Read a backup instead of the ensemble's files.",
    exclusive: LOCATION_FLAGS,
  }),
  ...advanced(locationFlags),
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

/** Returns the flags that select the same files in a suggested command. A pipe is replaced by `FILE`. */
export function formatOriginFlags(origin: DataOrigin): string[] {
  if ('file' in origin) return ['--backup', PIPE_PATH.test(origin.file) ? 'FILE' : origin.file];
  return 'places' in origin ? origin.places.flatMap(({ kind, name }) => [`--from-${kind}`, name]) : [];
}
