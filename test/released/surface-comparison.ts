/** Finds the changes of the command-line interface that break scripts. Pure. */
import type { CommandSurface, Surface, Parameter } from './surface.js';

const findByName = <T extends { readonly aliases?: readonly string[] }>(
  all: Readonly<Record<string, T>>,
  name: string,
): T | undefined => all[name] ?? Object.values(all).find(({ aliases = [] }) => aliases.includes(name));

const quoted = (names: readonly string[]): string => names.map((name) => `"${name}"`).join(', ');
const missing = (released: readonly string[] = [], current: readonly string[] = []): readonly string[] =>
  released.filter((name) => !current.includes(name));

/** Returns the breaking changes of the properties that flags and arguments have in common. */
function wordBreaks(released: Parameter, current: Parameter): readonly string[] {
  const values = current.values || !released.values ? missing(released.values, current.values) : [];
  return [
    ...(released.values && !current.values ? ['says no more which values it takes'] : []),
    ...(values.length > 0 ? [`does not take ${quoted(values)} any more`] : []),
    ...(released.default !== undefined && released.default !== current.default
      ? [`was ${String(released.default)} by default, and is ${String(current.default ?? 'nothing')} now`]
      : []),
    ...(released.repeated && !current.repeated ? ['cannot be given several times any more'] : []),
    ...(current.required && !released.required ? ['has to be given now'] : []),
  ];
}

type Flags = CommandSurface['flags'];

function flagBreaks(name: string, released: Flags, flags: Flags): readonly string[] {
  const current = findByName(flags, name);
  if (!current) return ['is gone'];
  const before = released[name] ?? {};
  const { short, variable, aliases = [] } = before;
  const isCalled = (word: string): boolean => findByName(flags, word) === current || current.short === word;
  const lost = [...(short === undefined ? [] : [short]), ...aliases].filter((word) => !isCalled(word));
  // Either of the two flags may declare that they exclude each other.
  const excluded = missing(current.excludes, before.excludes).filter(
    (other) => released[other] && !released[other].excludes?.includes(name),
  );
  const needed = missing(current.needs, before.needs);
  return [
    ...(before.takesValue === current.takesValue
      ? []
      : [current.takesValue ? 'wants a value now' : 'takes no value any more']),
    ...lost.map((word) => `is not -${word} any more, too`),
    ...(variable === undefined || variable === current.variable ? [] : [`does not come from ${variable} any more`]),
    ...(before.canBeNo && !current.canBeNo ? [`has no --no-${name} any more`] : []),
    ...(excluded.length > 0 ? [`cannot be given together with ${quoted(excluded)} any more`] : []),
    ...(needed.length > 0 ? [`wants ${quoted(needed)} beside it now`] : []),
    ...wordBreaks(before, current),
  ];
}

function commandBreaks(released: CommandSurface, current: CommandSurface): readonly string[] {
  const known = Object.keys(released.flags);
  const places = released.arguments.flatMap((word, index) => {
    const now = current.arguments[index];
    return (now ? wordBreaks(word, now) : ['is gone']).map(
      (change) => `argument ${(word.name ?? '').toUpperCase()} ${change}`,
    );
  });
  const newlyRequired = [
    ...current.arguments
      .slice(released.arguments.length)
      .flatMap(({ name, required }) => (required && name ? [name.toUpperCase()] : [])),
    ...Object.entries(current.flags).flatMap(([name, word]) =>
      word.required && !known.some((one) => findByName({ [name]: word }, one)) ? [`--${name}`] : [],
    ),
  ];
  const exits = missing(released.exits, current.exits);
  return [
    ...places,
    ...known.flatMap((name) => flagBreaks(name, released.flags, current.flags).map((change) => `--${name} ${change}`)),
    ...newlyRequired.map((name) => `${name} is new and has to be given`),
    ...(exits.length > 0 ? [`does not say any more that it can end with ${quoted(exits)}`] : []),
    ...(released.runsCommand && !current.runsCommand ? ['runs no command after "--" any more'] : []),
  ];
}

/** Returns the changes that can break a script written for the released interface. Additions are allowed. */
export function findSurfaceBreaks(released: Surface, current: Surface): readonly string[] {
  const commands = Object.entries(released.commands).flatMap(([words, command]) => {
    const now =
      current.commands[words] ??
      Object.values(current.commands).find(({ aliases }) => aliases.includes(words.replaceAll(' ', ':')));
    return (now ? commandBreaks(command, now) : ['is gone']).map((change) => `zkd ${words}: ${change}`);
  });
  const exitCodes = Object.entries(released.exitCodes).flatMap(([name, number]) => {
    const now = current.exitCodes[name];
    return now === number ? [] : [`exit code "${name}" was ${number} and is ${now ?? 'gone'} now`];
  });
  return [
    ...commands,
    ...exitCodes,
    ...missing(released.variables, current.variables).map((name) => `variable ${name} is gone`),
  ];
}
