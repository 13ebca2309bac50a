/** Defines flags that take a duration, such as `30s`. Their value is in milliseconds. */
import { custom } from '@oclif/core/flags';
import type { OptionFlag } from '@oclif/core/interfaces';
import { parseDurationMs } from '../../../runtime/text/quantities.js';

interface DurationOptions {
  readonly summary: string;
  /** The name of the value in error messages, such as "Session timeout". */
  readonly label?: string;
  /** A custom parser, for a flag that has its own rules about valid durations. */
  readonly parse?: (input: string) => number;
  readonly env?: string;
  readonly helpGroup?: string;
  readonly dependsOn?: string[];
  readonly exclusive?: string[];
}

/** Defines a duration flag. `default` is written as on the command line, and is appended to the summary. */
export function durationFlag(options: DurationOptions & { readonly default: string }): OptionFlag<number>;
export function durationFlag(options: DurationOptions): OptionFlag<number | undefined>;
export function durationFlag({
  label,
  parse = (input) => parseDurationMs(input, label),
  default: defaultValue,
  ...definition
}: DurationOptions & { readonly default?: string }): OptionFlag<number> | OptionFlag<number | undefined> {
  const flag = custom<number>({ helpValue: 'DURATION', parse: async (input) => parse(input) });
  if (defaultValue === undefined) return flag(definition);
  return flag({
    ...definition,
    summary: `${definition.summary} [default: ${defaultValue}]`,
    default: async () => parseDurationMs(defaultValue),
    defaultHelp: async () => undefined,
  });
}
