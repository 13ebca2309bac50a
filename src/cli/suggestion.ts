/**
 * Renders suggestions, and adds the flags that make a suggested command work on the same ensemble and engine as the
 * current one. Other modules leave these flags out, because every suggestion passes through here. Pure.
 */
import type { CommandLine, Suggestion } from '../runtime/text/suggestion.js';
import {
  ACCESS_FLAGS,
  ENGINE_FLAGS,
  ENSEMBLE_FLAGS,
  OTHER_SIDE_FLAGS,
  type CommandTarget,
  type TargetFlags,
} from './flags/target.js';

/** The `cluster` commands that take addresses in place of a name, but do not read ZKD_CONNECT. */
const VERBS_FOR_ANY_SERVERS = ['status', 'wait'];
/** The `cluster` commands that select their target with the same flags as the commands of other topics. */
const VERBS_WITH_SESSION_FLAGS = ['query', 'top'];
/** The flags of those commands, besides the addresses. */
const SERVER_FLAGS = ACCESS_FLAGS.filter((name) => name !== 'auth-file');
const READ_ONLY_VERBS = [
  'diff',
  'env',
  'get',
  'inspect',
  'logs',
  'ls',
  'ps',
  'render',
  'stat',
  'status',
  'top',
  'trace',
];
const VERBS_WITHOUT_NAME = ['ls', 'restore', 'user', ...VERBS_WITH_SESSION_FLAGS];
const COMMANDS_WITHOUT_ROOT = ['config status', 'lb sync'];
const VERBS_WITHOUT_SUPER_USER = ['history', 'restore'];
const FLAGS_WITHOUT_VALUE = ['to-plain', 'super-user'];
const TOPICS = ['cluster', 'config', 'containers', 'lb', 'leader', 'lock', 'session', 'znode'];

/** The parts of a suggested zkd command. */
interface ZkdCommandLine {
  readonly topic: string;
  /** The word after the topic. `doctor` has none. */
  readonly verb: string | undefined;
  readonly args: readonly string[];
  /** `--` and what follows it. */
  readonly child: readonly string[];
}

/**
 * Returns the text of a suggestion. If the current command uses two ensembles, zkd cannot tell which of them the
 * suggestion refers to. In that case a read-only command is returned once for each ensemble, and a command that would
 * change znodes is left out.
 */
export function renderSuggestion(suggestion: Suggestion, target: CommandTarget): string[] {
  if (typeof suggestion === 'string') return [suggestion];
  const hasTwoSides = sidesOf(withImplied(target)).length > 1;
  if (hasTwoSides && suggestion.commands.some(changesOneSide)) return [];
  const texts = [0, 1].map((side) => suggestion.mapCommands((command) => addTarget(command, target, side)).toString());
  return [...new Set(texts)];
}

/** Splits a zkd command into its parts. Returns undefined for commands without a target, and for other programs. */
function splitCommand([program, topic = '', ...words]: CommandLine): ZkdCommandLine | undefined {
  if (program !== 'zkd') return undefined;
  const childStart = words.includes('--') ? words.indexOf('--') : words.length;
  const ownWords = words.slice(0, childStart);
  const child = words.slice(childStart);
  if (ownWords.includes('--help')) return undefined;
  if (topic === 'doctor') return { topic, verb: undefined, args: ownWords, child };
  const [verb, ...args] = ownWords;
  if (!TOPICS.includes(topic) || verb === undefined) return undefined;
  if (verb === 'backup' && args[0] === 'inspect') return undefined;
  return { topic, verb, args, child };
}

const isReadOnly = ({ verb }: ZkdCommandLine): boolean => verb === undefined || READ_ONLY_VERBS.includes(verb);
const takesTwoSides = ({ topic, verb }: ZkdCommandLine): boolean =>
  topic === 'znode' && (verb === 'cp' || verb === 'diff');
const takesAnyServers = ({ topic, verb = '', args }: ZkdCommandLine): boolean =>
  topic === 'cluster' && VERBS_FOR_ANY_SERVERS.includes(verb) && args.length === 0;

function changesOneSide(words: CommandLine): boolean {
  const command = splitCommand(words);
  return command?.topic === 'znode' && !isReadOnly(command) && !takesTwoSides(command);
}

function addTarget(words: CommandLine, target: CommandTarget, side: number): CommandLine {
  if (words[0] === 'docker') return addEngine(words, withImplied(target));
  const command = splitCommand(words);
  if (!command) return words;
  const targetFlags = flagsFor(command, target);
  const sides = takesTwoSides(command) ? [targetFlags] : sidesOf(targetFlags);
  const flags = adaptToRemote(command, sides[side] ?? sides[0] ?? targetFlags, target);
  const { topic, verb, args, child } = command;
  const start = verb === undefined ? ['zkd', topic] : ['zkd', topic, verb];
  const formatFlags = (groups: readonly (readonly string[])[]): string[] =>
    groups.flatMap((names) => formatFirstFlag(names, flags, args));
  if (takesAnyServers(command) && flags['connect'] && !flags['cluster'])
    return [...start, ...formatFlags([['connect'], ...SERVER_FLAGS.map((name) => [name]), ENGINE_FLAGS])];
  // A suggestion to repeat a dry run must not make the real change when it is pasted.
  const dryRun =
    repeatsDryRun([...start.slice(1), ...args], target) && !args.includes('--dry-run') ? ['--dry-run'] : [];
  return [
    ...start,
    ...nameFor(command, flags),
    ...args,
    ...formatFlags(flagGroupsOf(command, target.topic)),
    ...dryRun,
    ...child,
  ];
}

/** Adapts the flags of a remote for a command that has addresses of its own, or that accepts no remote. */
function adaptToRemote(command: ZkdCommandLine, flags: TargetFlags, target: CommandTarget): TargetFlags {
  const name = flags['cluster'] ?? target.implied['cluster'];
  const remote = target.remotes?.find((candidate) => candidate.name === name);
  if (!remote) return flags;
  const { topic, verb = '', args } = command;
  if (args.includes('--connect')) return { ...remote.access, ...flags };
  const acceptsRemote = topic !== 'cluster' || [...VERBS_FOR_ANY_SERVERS, ...VERBS_WITH_SESSION_FLAGS].includes(verb);
  return acceptsRemote ? flags : { ...flags, cluster: undefined, connect: remote.connect };
}

/** Whether the words after `zkd` name the command whose dry run has failed. */
function repeatsDryRun(words: readonly string[], { dryRunOf }: CommandTarget): boolean {
  return dryRunOf !== undefined && `${words.join(' ')} `.startsWith(`${dryRunOf} `);
}

/**
 * Returns the flags to add to a suggested command. If that command makes changes, values from environment variables are
 * added as flags, too, because a variable may have been set for the current call only.
 */
function flagsFor(command: ZkdCommandLine, target: CommandTarget): TargetFlags {
  const targetFlags = withImplied(target);
  if (!isReadOnly(command)) return targetFlags;
  const needsAddresses = takesAnyServers(command) && targetFlags['cluster'] === undefined;
  return { ...(needsAddresses && { connect: target.implied['connect'] }), ...target.explicit };
}

/**
 * Merges the flags from the command line with the implied values. A flag also overrides the implied value of its
 * alternative: for example, `--cluster` overrides ZKD_CONNECT.
 */
export function withImplied({ explicit, implied }: CommandTarget): TargetFlags {
  const overridden = [ENGINE_FLAGS, ENSEMBLE_FLAGS].filter((pair) => pair.some((name) => name in explicit)).flat();
  const remaining = Object.entries(implied).filter(([name]) => !overridden.includes(name));
  return { ...Object.fromEntries(remaining), ...explicit };
}

/**
 * Returns one set of flags for each ensemble that the command uses. The second ensemble's flags lose their `to-`
 * prefix.
 */
function sidesOf(flags: TargetFlags): TargetFlags[] {
  const first = Object.fromEntries(Object.entries(flags).filter(([name]) => !OTHER_SIDE_FLAGS.includes(name)));
  if (!(flags['to-connect'] ?? flags['to-cluster'])) return [first];
  const sharesTls = flags['to-connect'] && !(flags['to-tls-ca'] ?? flags['to-plain']);
  const accessFlags = sharesTls ? ACCESS_FLAGS.filter((name) => !name.startsWith('tls')) : ACCESS_FLAGS;
  const separateFlags = [...ENSEMBLE_FLAGS, 'super-user', ...accessFlags];
  const overrides = Object.fromEntries(separateFlags.map((name) => [name, flags[`to-${name}`]]));
  return [first, { ...first, ...overrides }];
}

/**
 * Formats the first flag in `names` that has a value. Returns nothing if `args` already contains one of these flags.
 */
function formatFirstFlag(names: readonly string[], flags: TargetFlags, args: readonly string[]): string[] {
  if (names.some((name) => args.includes(`--${name}`))) return [];
  const name = names.find((candidate) => flags[candidate] !== undefined);
  if (name === undefined) return [];
  return FLAGS_WITHOUT_VALUE.includes(name) ? [`--${name}`] : [`--${name}`, flags[name] ?? ''];
}

/** Returns the arguments that name the ensemble of a `cluster` command. */
function nameFor({ topic, verb = '', args }: ZkdCommandLine, { cluster, connect }: TargetFlags): string[] {
  if (topic !== 'cluster' || VERBS_WITHOUT_NAME.includes(verb) || args.includes('--connect')) return [];
  // Servers that were selected by address may belong to any ensemble, or to none that zkd manages.
  const name = cluster ?? (connect && 'NAME');
  if (!name || args.includes('--cluster')) return [];
  if (verb === 'backup' || verb === 'fault') return ['--cluster', name];
  const isNamed = args[0] !== undefined && !args[0].startsWith('-');
  return isNamed ? [] : [name];
}

/** Returns the names of the target flags that the command accepts. Flags in the same group are alternatives. */
function flagGroupsOf({ topic, verb = '', args }: ZkdCommandLine, currentTopic: string): (readonly string[])[] {
  if (topic === 'cluster' && VERBS_FOR_ANY_SERVERS.includes(verb) && args.includes('--connect'))
    return [...SERVER_FLAGS.map((name) => [name]), ENGINE_FLAGS];
  if (topic === 'cluster' && !VERBS_WITH_SESSION_FLAGS.includes(verb)) return [ENGINE_FLAGS];
  if (topic === 'lb' && ['ls', 'rm'].includes(verb)) return [ENGINE_FLAGS];
  const usesRegistry = (candidate: string): boolean => candidate === 'containers' || candidate === 'lb';
  const hasSameRoot = topic === 'config' ? currentTopic === topic : usesRegistry(topic) && usesRegistry(currentTopic);
  const root = hasSameRoot && !COMMANDS_WITHOUT_ROOT.includes(`${topic} ${verb}`) ? ['root'] : [];
  // These commands need the ensemble's network, which only its name identifies, so `--cluster` is preferred.
  const ensemble = usesRegistry(topic) ? ENSEMBLE_FLAGS.toReversed() : ENSEMBLE_FLAGS;
  const superUser = topic === 'znode' && !VERBS_WITHOUT_SUPER_USER.includes(verb) ? ['super-user'] : [];
  return [
    ensemble,
    ...[...root, ...superUser, ...ACCESS_FLAGS, ...OTHER_SIDE_FLAGS].map((name) => [name]),
    ENGINE_FLAGS,
  ];
}

function addEngine(words: CommandLine, { 'docker-host': hosts, context }: TargetFlags): CommandLine {
  const [, ...args] = words;
  if (args[0] === 'context') return words;
  if (hosts) return ['docker', '--host', hosts.replace(/,.*/, ''), ...args];
  return context ? ['docker', '--context', context, ...args] : words;
}
