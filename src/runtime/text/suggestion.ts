/**
 * Represents suggestions as data. A suggested command keeps its arguments as a list, so that flags can be added to it
 * safely. It is quoted for a shell only when it is rendered. Pure.
 *
 * Several commands can reach the same module. To suggest another flag there, write "Run the same command with --flag".
 */
import { asShellWord } from './encode-text.js';

/** A program and its arguments, or only arguments, unquoted. */
export type CommandLine = readonly string[] & {
  /** The command to show instead if the target needs a remote or flags for a login, which this one does not accept. */
  readonly fallback?: readonly string[];
};

/** What a suggestion is about. Code uses this to find it, because its wording may change. */
export type AdviceKind = 'credentials' | 'applications' | 'introduction' | 'data-replacement';

/** What following a suggestion does besides the fix. It applies only if the servers run in containers. */
export type AdviceEffect = 'replaces-container' | 'replaces-all-containers';

/** Text that contains commands, or that has a kind or an effect. */
export class Advice {
  constructor(
    readonly parts: readonly (string | CommandLine)[],
    readonly kind?: AdviceKind,
    readonly effect?: AdviceEffect,
  ) {}

  get commands(): CommandLine[] {
    return this.parts.filter((part) => typeof part !== 'string');
  }

  /** Returns the same text with each command replaced. */
  mapCommands(replace: (command: CommandLine) => CommandLine): Advice {
    const parts = this.parts.map((part) => (typeof part === 'string' ? part : replace(part)));
    return new Advice(parts, this.kind, this.effect);
  }

  toString(): string {
    return this.parts.map((part) => (typeof part === 'string' ? part : part.map(asShellWord).join(' '))).join('');
  }

  toJSON(): string {
    return this.toString();
  }
}

/**
 * A hint on what the user can do next. A plain string is a sentence or a flag. Text with a command, or with a flag
 * whose value is not constant, must be built with {@link cmd}. The style check enforces that.
 */
export type Suggestion = string | Advice;

type Argument = string | number;

/**
 * Builds a command or a part of one: cmd`zkd znode rm ${path}`, or cmd`--network ${name}`. Only the spaces of the
 * template separate arguments, so a value is never split. A list adds one argument for each of its items.
 */
export function cmd(template: TemplateStringsArray, ...values: readonly (Argument | readonly Argument[])[]): Advice {
  const words: string[] = [];
  let isWordOpen = false;
  const append = (text: string): void => {
    const start = isWordOpen ? (words.pop() ?? '') : '';
    words.push(start + text);
    isWordOpen = true;
  };
  for (const [index, literal] of template.entries()) {
    for (const piece of literal.match(/\s+|\S+/g) ?? []) {
      if (piece.trim() === '') isWordOpen = false;
      else append(piece);
    }
    const value = values[index];
    if (typeof value === 'object') {
      words.push(...value.map(String));
      isWordOpen = false;
    } else if (value !== undefined) {
      append(String(value));
    }
  }
  return new Advice([words]);
}

/** Returns the first command, with the second as its {@link CommandLine.fallback}. */
export const withFallback = (command: Advice, { commands: [fallback] }: Advice): Advice =>
  command.mapCommands((words) => Object.assign([...words], { fallback }));

/** Builds text around commands: advice`To keep the data: ${cmd`zkd cluster stop ${name}`}`. */
export function advice(template: TemplateStringsArray, ...values: readonly (Suggestion | number)[]): Advice {
  const parts = template.flatMap((literal, index) => {
    const value = values[index] ?? '';
    return value instanceof Advice ? [literal, ...value.parts] : [literal, String(value)];
  });
  const effect = values.map(effectOf).find(Boolean);
  return new Advice(
    parts.filter((part) => part !== ''),
    undefined,
    effect,
  );
}

export const effectOf = (suggestion: Suggestion | number): AdviceEffect | undefined =>
  suggestion instanceof Advice ? suggestion.effect : undefined;

const partsOf = (text: Suggestion): Advice['parts'] => (typeof text === 'string' ? [text] : text.parts);

/** Completes "Run the same command with ...". */
export const ACCEPT_DATA_LOSS = '--accept-data-loss --dry-run, and then without --dry-run';

/** Marks a change of variables or options, which a container gets only at its creation. */
export const inNewContainer = (text: Suggestion): Advice => new Advice(partsOf(text), undefined, 'replaces-container');

/** Like {@link inNewContainer}, for a change that all servers need. */
export const inNewContainers = (text: Suggestion): Advice =>
  new Advice(partsOf(text), undefined, 'replaces-all-containers');

/** Marks a sentence about ZKD_AUTH or `--auth-file`, which do not apply to a remote or to the super user. */
export const aboutCredentials = (text: string): Advice => new Advice([text], 'credentials');

export const isAboutCredentials = (suggestion: Suggestion): boolean =>
  suggestion instanceof Advice && suggestion.kind === 'credentials';

/** Marks a text about the danger that an application deletes its own data. `--quiet` does not hide such a warning. */
export const aboutApplications = (text: string): Advice => new Advice([text], 'applications');

export const isAboutApplications = (suggestion: Suggestion): boolean =>
  suggestion instanceof Advice && suggestion.kind === 'applications';

/** Marks a text that ends with a colon, and belongs to the suggestion after it. */
export const introduction = (text: string): Advice => new Advice([text], 'introduction');

export const isIntroduction = (suggestion: Suggestion | undefined): boolean =>
  suggestion instanceof Advice && suggestion.kind === 'introduction';

/** Marks a fix that replaces the files of a server, but has no command that shows this. */
export const replacingData = (text: string): Advice => new Advice([text], 'data-replacement');

export const replacesData = (suggestion: Suggestion): boolean =>
  suggestion instanceof Advice && suggestion.kind === 'data-replacement';

/** Joins suggestions into one, like `Array.join`. */
export function joinSuggestions(suggestions: readonly Suggestion[], separator: string): Advice {
  const joined = suggestions.map((suggestion, index) => advice`${index === 0 ? '' : separator}${suggestion}`);
  return new Advice(
    joined.flatMap(({ parts }) => parts),
    undefined,
    joined.map(effectOf).find(Boolean),
  );
}

/** Removes duplicates, and keeps the order. */
export function uniqueSuggestions(suggestions: readonly Suggestion[]): Suggestion[] {
  return [...new Map(suggestions.map((suggestion) => [String(suggestion), suggestion])).values()];
}

/** Whether one of the suggestion's commands contains all of these arguments. */
export function suggestsCommand(suggestion: Suggestion, ...words: readonly string[]): boolean {
  if (typeof suggestion === 'string') return false;
  return suggestion.commands.some((command) => words.every((word) => command.includes(word)));
}
