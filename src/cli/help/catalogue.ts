/** Describes the commands in oclif's manifest, for the help and for the reference in the manual. Pure. */
import type { Command } from '@oclif/core/command';
import type { ExitCodeName } from '../../exit-codes.js';
import { compare } from '../../runtime/compare.js';
import { takesTemplate } from '../output/template/commands.js';
import { guideOf } from './guides.js';
import { withKubeExample, type Example } from './kube-example.js';

/** The values of `helpGroup` for flags that `zkd help connection` and the help of zkd itself explain. */
const SHARED_GROUPS = ['ZOOKEEPER', 'ENGINE', 'GLOBAL'];

export interface FlagHelp {
  readonly name: string;
  /** The flag as the user writes it, such as `-o, --output FORMAT`. */
  readonly label: string;
  /** The summary, with the default value. */
  readonly summary: string;
  readonly variable: string | undefined;
  readonly group: string | undefined;
}

export interface CommandHelp {
  /** The name on the command line, such as `cluster up`. */
  readonly name: string;
  readonly isHidden: boolean;
  readonly summary: string;
  readonly usage: string;
  readonly paragraphs: readonly string[];
  readonly args: readonly { readonly label: string; readonly summary: string }[];
  readonly examples: readonly Example[];
  readonly ownFlags: readonly FlagHelp[];
  readonly sharedFlags: readonly FlagHelp[];
  /** The exit codes besides those of all commands. */
  readonly exits: readonly ExitCodeName[];
  /** The page of the manual that explains the command. */
  readonly guide: string | undefined;
}

export interface TopicHelp {
  readonly name: string;
  readonly summary: string;
}

export interface Catalogue {
  /** All commands, sorted by name. */
  readonly commands: readonly CommandHelp[];
  readonly topics: readonly TopicHelp[];
  readonly sharedFlags: readonly FlagHelp[];
}

type ManifestCommand = Command.Cached & { readonly exits?: readonly ExitCodeName[] };

interface Manifest {
  readonly commands: readonly ManifestCommand[];
  readonly topics: readonly { readonly name: string; readonly description?: string }[];
}

const withSpaces = (id: string): string => id.replaceAll(':', ' ');
const expandTemplate = (text = ''): string => text.replaceAll('<%= config.bin %>', 'zkd');

function withDefault(summary: string, value: unknown): string {
  const hasDefault = typeof value === 'string' || typeof value === 'number';
  return hasDefault && !summary.includes('[default') ? `${summary} [default: ${value}]` : summary;
}

function labelOf(flag: Command.Flag.Cached): string {
  const shortName = flag.char === undefined ? '' : `-${flag.char}, `;
  if (flag.type === 'boolean') return `${shortName}--${flag.allowNo ? '[no-]' : ''}${flag.name}`;
  const longName = `--${flag.name}`;
  return `${shortName}${longName} ${String(flag.helpValue ?? flag.options?.join('|') ?? 'VALUE')}`;
}

function describeFlags({ flags }: ManifestCommand): FlagHelp[] {
  return Object.values(flags)
    .filter(({ hidden }) => !hidden)
    .map((flag) => ({
      name: flag.name,
      label: labelOf(flag),
      // oclif defines `--json` itself, and words it differently.
      summary: flag.name === 'json' ? 'Print the result as JSON.' : withDefault(flag.summary ?? '', flag.default),
      variable: flag.env,
      group: flag.helpGroup,
    }));
}

const isInSharedGroup = ({ group }: FlagHelp): boolean => group !== undefined && SHARED_GROUPS.includes(group);

/** Returns each shared flag once, with the summary and the variable that most commands have for it. */
function findSharedFlags(flags: readonly FlagHelp[]): FlagHelp[] {
  const uses = new Map<string, number>();
  const keyOf = ({ name, summary, variable }: FlagHelp): string => [name, summary, variable].join();
  const usesOf = (flag: FlagHelp): number => uses.get(keyOf(flag)) ?? 0;
  const mostUsed = new Map<string, FlagHelp>();
  for (const flag of flags.filter(isInSharedGroup)) {
    uses.set(keyOf(flag), usesOf(flag) + 1);
    if (usesOf(flag) >= usesOf(mostUsed.get(flag.name) ?? flag)) mostUsed.set(flag.name, flag);
  }
  return [...mostUsed.values()];
}

function describeArguments({ args }: ManifestCommand): CommandHelp['args'] {
  return Object.values(args).map((arg) => {
    const name = `${arg.name.toUpperCase()}${arg.multiple ? '...' : ''}`;
    return { label: arg.required ? name : `[${name}]`, summary: withDefault(arg.description ?? '', arg.default) };
  });
}

function describeExamples({ id, examples = [], flags }: ManifestCommand): readonly Example[] {
  const described = examples.filter((example) => typeof example !== 'string');
  const expanded = described.map((example) => ({ ...example, command: expandTemplate(example.command) }));
  return 'kube' in flags ? withKubeExample(withSpaces(id), expanded) : expanded;
}

/** Describes `--format`, which is not in the manifest, because only a line with a template has it. */
function describeTemplateFlag(name: string, { flags }: ManifestCommand): FlagHelp[] {
  if ('format' in flags || !takesTemplate({ name, flags: Object.keys(flags) })) return [];
  const summary = 'Print JSON fields: {{.FIELD}}.';
  return [{ name: 'format', label: '--format TEMPLATE', summary, variable: undefined, group: undefined }];
}

function describeCommand(command: ManifestCommand, shared: readonly FlagHelp[]): CommandHelp {
  const name = withSpaces(command.id);
  const args = describeArguments(command);
  const flags = describeFlags(command);
  // A command with another default for a shared flag has to describe that flag itself.
  const isShared = (flag: FlagHelp): boolean =>
    isInSharedGroup(flag) &&
    shared.some((other) => other.name === flag.name && (flag.name === 'cluster' || other.summary === flag.summary));
  return {
    name,
    isHidden: command.hidden,
    summary: expandTemplate(command.summary),
    usage: `zkd ${String(command.usage ?? [name, ...args.map(({ label }) => label)].join(' '))}`,
    paragraphs: expandTemplate(command.description).split('\n').filter(Boolean),
    args,
    examples: describeExamples(command),
    ownFlags: [...flags.filter((flag) => !isShared(flag)), ...describeTemplateFlag(name, command)],
    sharedFlags: flags.filter(isShared),
    exits: command.exits ?? [],
    guide: guideOf(name),
  };
}

export function createCatalogue({ commands, topics }: Manifest): Catalogue {
  const sharedFlags = findSharedFlags(commands.flatMap(describeFlags));
  const byName = (a: TopicHelp, b: TopicHelp): number => compare(a.name, b.name);
  const described = commands.map((command) => describeCommand(command, sharedFlags)).sort(byName);
  // oclif also lists every command as a topic.
  const isGroup = ({ name }: TopicHelp): boolean => !described.some((command) => command.name === name);
  const groups = topics.map(({ name, description = '' }) => ({ name: withSpaces(name), summary: description }));
  return { commands: described, topics: groups.filter(isGroup).sort(byName), sharedFlags };
}

/** Returns the visible commands whose names start with these words. */
export function commandsBelow({ commands }: Catalogue, parent: string): CommandHelp[] {
  return commands.filter(({ name, isHidden }) => !isHidden && name.startsWith(`${parent} `));
}
