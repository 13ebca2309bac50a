/**
 * Renders suggestions, and adds the flags that make a suggested command work on the same ensemble and engine as the
 * current one. Other modules leave these flags out, because every suggestion passes through here. Pure.
 */
import { KUBE_SETTINGS, type Remote } from '../../servers/remotes/index.js';
import type { Advice, CommandLine, Suggestion } from '../../runtime/text/suggestion.js';
import { findCommandFacts, makesChanges, type CommandFacts } from '../command-table/find.js';
import { ACCESS_FLAGS, OTHER_SIDE_FLAGS, withEngine, type CommandTarget, type TargetFlags } from './target-flags.js';
import {
  DISCOVERY_FLAGS,
  ENGINE_FLAGS,
  findDiscoveryFlag,
  selectsServers,
  SERVER_FLAGS,
  TARGET_FLAGS,
  usesDiscovery,
} from '../flags/target/names.js';

/** A suggested zkd command. */
interface ZkdCommandLine extends CommandFacts {
  /** The first word of the command's name. */
  readonly topic: string;
  /** The arguments and flags after the command's name. */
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
  const usable = needsAccessFlags(target) ? suggestion.mapCommands((words) => words.fallback ?? words) : suggestion;
  const kept = keepDryRun(usable, target);
  const sides = [0, 1].map((side) => kept.mapCommands((command) => addTarget(command, target, side)));
  return [...new Set(sides.flatMap(startWithDryRun).map(String))];
}

/** Whether the name of an ensemble is not enough to reach the target. */
function needsAccessFlags(target: CommandTarget): boolean {
  const flags = withImplied(target);
  return remoteOf(flags, target) !== undefined || ACCESS_FLAGS.some((name) => flags[name] !== undefined);
}

/** A suggestion that repeats a failed dry run must change nothing when it is pasted, also in its other commands. */
function keepDryRun(suggestion: Advice, { dryRunOf }: CommandTarget): Advice {
  const isRepeated = (words: CommandLine): boolean => splitCommand(words)?.nameWords.join(' ') === dryRunOf;
  if (dryRunOf === undefined || !suggestion.commands.some(isRepeated)) return suggestion;
  return suggestion.mapCommands((words) => {
    const command = splitCommand(words);
    const needsFlag = command && isChanging(command) && !isRepeated(words) && !command.args.includes('--dry-run');
    return needsFlag ? ['zkd', ...command.nameWords, ...command.args, '--dry-run', ...command.child] : words;
  });
}

/** A command that accepts a loss of data does not prompt. A sentence has only its dry run, and a list has both. */
function startWithDryRun(suggestion: Advice): Advice[] {
  const dryRun = suggestion.mapCommands((words) => (needsDryRun(words) ? [...words, '--dry-run'] : words));
  return suggestion.parts.length === 1 ? [dryRun, suggestion] : [dryRun];
}

function needsDryRun(words: CommandLine): boolean {
  const { args = [], nameWords = [] } = splitCommand(words) ?? {};
  // A restore into a new ensemble has nothing to lose.
  const createsEnsemble = nameWords.join(' ') === 'cluster restore' && !args.includes('--replace');
  return args.includes('--accept-data-loss') && !args.includes('--dry-run') && !createsEnsemble;
}

/** Splits a zkd command into its parts. Returns undefined for a request for help, and for other programs. */
function splitCommand([program, ...words]: CommandLine): ZkdCommandLine | undefined {
  if (program !== 'zkd') return undefined;
  const childStart = words.includes('--') ? words.indexOf('--') : words.length;
  const ownWords = words.slice(0, childStart);
  if (ownWords.includes('--help')) return undefined;
  const facts = findCommandFacts(ownWords);
  if (!facts) return undefined;
  const [topic = ''] = facts.nameWords;
  return { ...facts, topic, args: ownWords.slice(facts.nameWords.length), child: words.slice(childStart) };
}

const isChanging = (command: ZkdCommandLine): boolean => makesChanges(command, command.args);

const takesTwoSides = ({ flags }: ZkdCommandLine): boolean => flags.includes('to-connect');

/** Whether the command works on any ZooKeeper in the same way. The others prefer the ensembles that zkd manages. */
const opensSession = ({ flags }: ZkdCommandLine): boolean => flags.includes('cluster') && flags.includes('auth-file');

/** Whether the command, such as `cluster status`, names no ensemble yet and could take addresses in place of one. */
const takesAddressesForName = (command: ZkdCommandLine): boolean =>
  command.flags.includes('connect') && !opensSession(command) && !namesEnsemble(command);

/** Whether the command has the name of an ensemble, as its NAME argument or in `--cluster`. */
function namesEnsemble({ args, namePosition }: ZkdCommandLine): boolean {
  if (args.includes('--cluster')) return true;
  if (namePosition === undefined || args.length <= namePosition) return false;
  return args.slice(0, namePosition + 1).every((arg) => !arg.startsWith('-'));
}

function changesOneSide(words: CommandLine): boolean {
  const command = splitCommand(words);
  return command?.topic === 'znode' && isChanging(command) && !takesTwoSides(command);
}

/** Whether the command traces a folder of saved logs. It then rejects an ensemble's name and other targets. */
const tracesFolder = ({ nameWords, args }: ZkdCommandLine): boolean =>
  nameWords.join(' ') === 'cluster trace' && args.includes('--from-dir');

function addTarget(words: CommandLine, target: CommandTarget, side: number): CommandLine {
  if (words[0] === 'docker') return addEngine(words, engineOfSide(target, side));
  const suggested = splitCommand(words);
  if (!suggested || tracesFolder(suggested)) return words;
  const targetFlags = flagsFor(suggested, target);
  const sides = takesTwoSides(suggested) ? [targetFlags] : sidesOf(targetFlags);
  const ofRemote = adaptToRemote(suggested, sides[side] ?? sides[0] ?? targetFlags, target);
  const { command, flags } = adaptToDiscovery(suggested, ofRemote);
  const { nameWords, args, child } = command;
  const isByName = selectsByName(command, flags);
  const name = isByName ? nameFor(command, flags) : [];
  const groups = isByName ? [ENGINE_FLAGS] : flagGroupsOf(command);
  const values = { ...flags, ...selectRoots(flags, command.topic, target.topic) };
  const addedFlags = groups.flatMap((names) => formatFirstFlag(command, names, values));
  // A suggestion to repeat a dry run must not make the real change when it is pasted.
  const dryRun = repeatsDryRun(command, target) && !args.includes('--dry-run') ? ['--dry-run'] : [];
  return ['zkd', ...nameWords, ...name, ...args, ...addedFlags, ...dryRun, ...child];
}

/** Whether the command gets no more than an engine and the name of an ensemble on it. */
function selectsByName(command: ZkdCommandLine, flags: TargetFlags): boolean {
  const { cluster, connect } = flags;
  const discoveryFlag = findDiscoveryFlag(flags);
  if (discoveryFlag && command.flags.includes(discoveryFlag) && !namesEnsemble(command)) return false;
  if (opensSession(command) || SERVER_FLAGS.some((name) => command.args.includes(`--${name}`))) return false;
  const getsAddresses = takesAddressesForName(command) && connect !== undefined && cluster === undefined;
  return !getsAddresses;
}

const remoteOf = ({ cluster }: TargetFlags, { remotes }: CommandTarget): Remote | undefined =>
  remotes?.find(({ name }) => name === cluster);

function engineOfSide(target: CommandTarget, side: number): TargetFlags {
  const all = withImplied(target);
  const flags = sidesOf(all)[side] ?? all;
  return remoteOf(flags, target)?.docker?.engine ?? flags;
}

/** Adapts the flags of a remote for a command that has addresses of its own, or that accepts no remote. */
function adaptToRemote(command: ZkdCommandLine, flags: TargetFlags, target: CommandTarget): TargetFlags {
  const remote = remoteOf(flags, target);
  if (!remote) return flags;
  const { name, connect, docker, access } = remote;
  const onEngine = docker ? withEngine(flags, docker.engine) : flags;
  if (command.args.includes('--connect')) return { ...access, docker: docker?.name, ...onEngine };
  const acceptsRemote = command.flags.includes(docker ? 'docker' : 'connect');
  if (!acceptsRemote) return { ...onEngine, cluster: undefined, connect, docker: docker?.name, kube: access.kube };
  // With two sides, the engine's flags are for the other one.
  if (!docker || sidesOf(flags).length > 1) return flags;
  return selectsRemote(command, name) ? withEngine(flags, {}) : onEngine;
}

/** Whether the command has the remote's name, or will get it. */
function selectsRemote(command: ZkdCommandLine, name: string): boolean {
  const { args, namePosition = 0 } = command;
  if (namesEnsemble(command)) return args.includes(name);
  return namePosition === 0 && !SERVER_FLAGS.some((flag) => args.includes(`--${flag}`));
}

/**
 * Only the tunnel can resolve the addresses of pods and containers, so `--kube` or `--docker` replaces a suggested
 * connection string. Their companions must not be added to a command that has another target.
 */
function adaptToDiscovery(
  command: ZkdCommandLine,
  flags: TargetFlags,
): { readonly command: ZkdCommandLine; readonly flags: TargetFlags } {
  if (!usesDiscovery(flags)) return { command, flags };
  const index = command.args.indexOf('--connect');
  if (index === -1) {
    const others = Object.entries(flags).filter(([name]) => ![...DISCOVERY_FLAGS, ...KUBE_SETTINGS].includes(name));
    return { command, flags: namesEnsemble(command) ? Object.fromEntries(others) : flags };
  }
  const chroot = /\/.*/.exec(command.args[index + 1] ?? '')?.[0];
  const args = command.args.toSpliced(index, 2);
  return { command: { ...command, args }, flags: { ...flags, cluster: undefined, chroot } };
}

/** Whether this is the command whose dry run has failed. */
const repeatsDryRun = ({ nameWords }: ZkdCommandLine, { dryRunOf }: CommandTarget): boolean =>
  nameWords.join(' ') === dryRunOf;

/**
 * Returns the flags to add to a suggested command. Variables become flags, because they may have been set for the
 * current call only. A command that makes changes also gets the defaults, which may be different by the time it runs.
 */
function flagsFor(command: ZkdCommandLine, target: CommandTarget): TargetFlags {
  const flags = withImplied(isChanging(command) ? target : { ...target, defaults: {} });
  if (command.topic !== 'compose' || !target.isInComposeFile) return flags;
  return Object.fromEntries(Object.entries(flags).filter(([name]) => !TARGET_FLAGS.includes(name)));
}

/**
 * Merges the flags from the command line with the implied values. A flag also overrides the implied value of its
 * alternative: for example, `--cluster` overrides ZKD_CONNECT.
 */
export function withImplied({ explicit, implied, defaults }: CommandTarget): TargetFlags {
  const overridden = [ENGINE_FLAGS, TARGET_FLAGS].filter((pair) => pair.some((name) => name in explicit)).flat();
  const remaining = Object.entries({ ...defaults, ...implied }).filter(
    ([name, value]) => value !== undefined && !overridden.includes(name),
  );
  return { ...Object.fromEntries(remaining), ...explicit };
}

/**
 * Returns one set of flags for each ensemble that the command uses. The second ensemble's flags lose their `to-`
 * prefix.
 */
function sidesOf(flags: TargetFlags): TargetFlags[] {
  const first = Object.fromEntries(Object.entries(flags).filter(([name]) => !OTHER_SIDE_FLAGS.includes(name)));
  if (!TARGET_FLAGS.some((name) => flags[`to-${name}`])) return [first];
  const hasOwnTls = flags['to-tls-ca'] ?? flags['to-client-config'] ?? flags['to-plain'];
  const sharesTls = SERVER_FLAGS.some((name) => flags[`to-${name}`]) && !hasOwnTls;
  const isTlsFlag = (name: string): boolean => name.startsWith('tls') || name === 'client-config';
  const accessFlags = sharesTls ? ACCESS_FLAGS.filter((name) => !isTlsFlag(name)) : ACCESS_FLAGS;
  const separateFlags = [...TARGET_FLAGS, 'super-user', ...accessFlags];
  const overrides = Object.fromEntries(separateFlags.map((name) => [name, flags[`to-${name}`]]));
  return [first, { ...first, ...overrides }];
}

/**
 * Formats the first flag in `names` that the command accepts and that has a value. Returns nothing if the command
 * already has one of these flags.
 */
function formatFirstFlag(command: ZkdCommandLine, names: readonly string[], flags: TargetFlags): string[] {
  if (names.some((name) => command.args.includes(`--${name}`))) return [];
  const name = names.find((candidate) => command.flags.includes(candidate) && flags[candidate] !== undefined);
  if (name === undefined) return [];
  return command.switches.includes(name) ? [`--${name}`] : [`--${name}`, flags[name] ?? ''];
}

/** Returns the arguments that name the ensemble of a `cluster` command. */
function nameFor({ topic, flags, args, namePosition }: ZkdCommandLine, target: TargetFlags): string[] {
  if (!flags.includes('cluster') || args.includes('--cluster')) return [];
  // A suggested `lb rm` has the name of a container, which only the name of an ensemble can give another meaning.
  if (topic === 'lb') return target['cluster'] ? ['--cluster', target['cluster']] : [];
  // Servers that were selected by address may belong to any ensemble, or to none that zkd manages.
  const name = target['cluster'] ?? (selectsServers(target) ? 'NAME' : undefined);
  if (!name) return [];
  if (namePosition === undefined) return ['--cluster', name];
  // A name after another argument, as in `cluster restore FILE NAME`, is left to the suggestion.
  if (namePosition > 0) return [];
  const isNamed = args[0] !== undefined && !args[0].startsWith('-');
  return isNamed ? [] : [name];
}

/** Returns the target flags in the order in which they are added. Flags in the same group are alternatives. */
function flagGroupsOf(command: ZkdCommandLine): (readonly string[])[] {
  const ensemble = namesEnsemble(command) ? [] : TARGET_FLAGS;
  const singleFlags = ['root', 'registry', 'super-user', ...ACCESS_FLAGS, ...OTHER_SIDE_FLAGS];
  return [ensemble, ...singleFlags.map((name) => [name]), ENGINE_FLAGS];
}

/** `--root` is the registry's root in some topics. In others, it has another meaning, and `--registry` replaces it. */
function selectRoots(flags: TargetFlags, topic: string, currentTopic: string): TargetFlags {
  const registry = usesRegistry(currentTopic) ? flags['root'] : flags['registry'];
  if (usesRegistry(topic)) return { root: registry };
  return { root: topic === currentTopic ? flags['root'] : undefined, registry };
}

export const usesRegistry = (topic: string): boolean => ['compose', 'containers', 'lb'].includes(topic);

function addEngine(words: CommandLine, { 'docker-host': hosts, context }: TargetFlags): CommandLine {
  const [, ...args] = words;
  if (args[0] === 'context') return words;
  if (hosts) return ['docker', '--host', hosts.replace(/,.*/, ''), ...args];
  return context ? ['docker', '--context', context, ...args] : words;
}
