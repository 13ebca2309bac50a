/**
 * Describes the command-line interface (commands, arguments, flags, variables and exit codes), both from the current
 * sources and from the frozen record of a release. Only `capture-surface.js` writes that record, once.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The properties of a flag or an argument that must stay compatible. An absent property means false or none. */
export interface Parameter {
  /** The name of an argument. Only its position matters to scripts. */
  readonly name?: string;
  /** Whether a flag takes a value. */
  readonly takesValue?: true;
  readonly short?: string;
  readonly variable?: string;
  readonly values?: readonly string[];
  /** The parsed default value. Durations are in milliseconds. */
  readonly default?: string | number | boolean;
  readonly repeated?: true;
  readonly required?: true;
  /** Whether the flag has a `--no-...` form. */
  readonly canBeNo?: true;
  readonly aliases?: readonly string[];
  /** The flags that cannot be used with this one. `needs` lists those that it requires. */
  readonly excludes?: readonly string[];
  readonly needs?: readonly string[];
}

export interface CommandSurface {
  readonly arguments: readonly Parameter[];
  readonly flags: Readonly<Record<string, Parameter>>;
  /** The names of the command's exit codes, apart from those that all commands have. */
  readonly exits: readonly string[];
  /** Whether it runs the command after `--`. */
  readonly runsCommand: boolean;
  readonly aliases: readonly string[];
}

export interface Surface {
  readonly commands: Readonly<Record<string, CommandSurface>>;
  readonly exitCodes: Readonly<Record<string, number>>;
  /** The variables that do not belong to a flag. */
  readonly variables: readonly string[];
}

/** The part of an oclif flag or argument definition that affects scripts. */
interface Definition {
  readonly type?: string;
  readonly char?: string;
  readonly charAliases?: readonly string[];
  readonly env?: string;
  readonly options?: readonly string[];
  readonly default?: unknown;
  readonly summary?: string;
  readonly multiple?: boolean;
  readonly required?: boolean;
  readonly allowNo?: boolean;
  readonly aliases?: readonly string[];
  readonly exclusive?: readonly unknown[];
  readonly dependsOn?: readonly string[];
  readonly parse?: (input: string, context: object, options: object) => Promise<unknown>;
}

interface CommandDefinition {
  readonly args: object;
  readonly flags: object;
  readonly baseFlags: object;
  readonly enableJsonFlag: boolean;
  readonly exits?: readonly string[];
  readonly takesChild?: boolean;
  readonly aliases?: readonly string[];
}

const isScalar = (value: unknown): value is string | number | boolean =>
  ['string', 'number', 'boolean'].includes(typeof value);
const nonEmpty = (list: readonly unknown[] = []): readonly string[] | undefined =>
  list.length > 0 ? list.map(String) : undefined;

/** Returns the default value. Some defaults are applied where the flag is used, and appear only in its summary. */
async function defaultOf(definition: Definition): Promise<Parameter['default']> {
  const { default: declared, summary = '', parse } = definition;
  const value: unknown =
    typeof declared === 'function'
      ? await (declared as (context: object) => unknown)({ options: definition, flags: {} })
      : declared;
  if (isScalar(value)) return value === false ? undefined : value;
  const documented = /\[default: (\S+)\]/.exec(summary)?.[1];
  if (documented === undefined || !parse) return undefined;
  const parsed = await parse(documented, {}, definition).catch(() => undefined);
  return isScalar(parsed) ? parsed : undefined;
}

/** Describes a flag or an argument. `takesValue` is omitted for arguments, which always have a value. */
async function wordOf(definition: Definition, isFlag: boolean): Promise<Parameter> {
  const {
    type,
    char,
    env,
    options,
    multiple,
    required,
    allowNo,
    aliases,
    charAliases = [],
    exclusive,
    dependsOn,
  } = definition;
  const word = {
    takesValue: (isFlag && type === 'option') || undefined,
    short: char,
    variable: env,
    values: nonEmpty(options),
    default: await defaultOf(definition),
    repeated: multiple || undefined,
    required: required || undefined,
    canBeNo: allowNo || undefined,
    aliases: nonEmpty([...(aliases ?? []), ...charAliases]),
    excludes: nonEmpty(exclusive),
    needs: nonEmpty(dependsOn),
  };
  return Object.fromEntries(Object.entries(word).filter(([, value]) => value !== undefined));
}

const sorted = <T>(record: Readonly<Record<string, T>>): [string, T][] =>
  Object.entries(record).sort(([a], [b]) => (a < b ? -1 : 1));

async function wordsOf(command: CommandDefinition): Promise<CommandSurface> {
  const { args, flags, baseFlags, enableJsonFlag, exits = [], takesChild = false, aliases = [] } = command;
  const all = { ...baseFlags, ...flags, ...(enableJsonFlag && { json: { type: 'boolean' } }) } as Record<
    string,
    Definition
  >;
  return {
    arguments: await Promise.all(
      Object.entries(args as Record<string, Definition>).map(async ([name, one]) => ({
        name,
        ...(await wordOf(one, false)),
      })),
    ),
    flags: Object.fromEntries(
      await Promise.all(sorted(all).map(async ([name, one]) => [name, await wordOf(one, true)] as const)),
    ),
    exits,
    runsCommand: takesChild,
    aliases,
  };
}

/** Describes commands, by their ids. */
export async function describeSurface(
  commands: ReadonlyMap<string, CommandDefinition>,
  exitCodes: Readonly<Record<string, { readonly number: number }>>,
  variables: readonly string[],
): Promise<Surface> {
  const described = await Promise.all(
    Array.from(commands, async ([id, one]) => [id.replaceAll(':', ' '), await wordsOf(one)] as const),
  );
  return {
    commands: Object.fromEntries(described),
    exitCodes: Object.fromEntries(Object.entries(exitCodes).map(([name, { number }]) => [name, number])),
    variables,
  };
}

/**
 * Returns the names of the variables in a folder of sources, except those that only belong to a flag. `read` has those
 * that are read from the environment, and `used` those that occur in any way.
 */
export function variablesIn(sources: string): {
  readonly read: ReadonlySet<string>;
  readonly used: ReadonlySet<string>;
} {
  const files = readdirSync(sources, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.ts'));
  const code = files.map((file) => readFileSync(join(sources, file), 'utf8').replace(/\benv: '\w+'/g, '')).join('\n');
  const names = (pattern: RegExp): ReadonlySet<string> =>
    new Set(Array.from(code.matchAll(pattern), ([, quoted, key]) => quoted ?? key ?? ''));
  return { read: names(/\benv\['([A-Z_]+)'\]/g), used: names(/'([A-Z_]+)'|\b([A-Z_]+): /g) };
}

/** The stored form of a surface. Shared flags are listed once; a different flag of the same name becomes `name#2`. */
interface StoredSurface extends Omit<Surface, 'commands'> {
  readonly flags: Readonly<Record<string, Parameter>>;
  /** The commands. Their `flags` are lines of flag names, separated by spaces. */
  readonly commands: Readonly<
    Record<string, Partial<Omit<CommandSurface, 'flags'>> & { readonly flags: readonly string[] }>
  >;
}

/** Reads the frozen copy of a release. */
export function readReleasedSurface(release: string): Surface {
  const file = new URL(`${release}/surface.json`, import.meta.url);
  const { flags, commands, ...rest } = JSON.parse(readFileSync(file, 'utf8')) as StoredSurface;
  const flagOf = (reference: string): readonly [string, Parameter] => [
    reference.replace(/#.*/, ''),
    flags[reference] ?? {},
  ];
  const expanded = Object.entries(commands).map(([words, command]) => {
    const own = Object.fromEntries(command.flags.flatMap((line) => line.split(' ').map(flagOf)));
    return [words, { arguments: [], exits: [], runsCommand: false, aliases: [], ...command, flags: own }] as const;
  });
  return { ...rest, commands: Object.fromEntries(expanded) };
}
