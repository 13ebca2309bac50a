/**
 * Completes a suggested command, so that it works on the same ensemble and engine when it is pasted. Modules suggest
 * bare commands, and every suggestion passes through here. Pure.
 */
import { asShellWord } from '../runtime/text/encode-text.js';
import {
  ACCESS_FLAGS,
  ENGINE_FLAGS,
  ENSEMBLE_FLAGS,
  OTHER_SIDE_FLAGS,
  type CommandTarget,
  type TargetFlags,
} from './flags/target.js';

/** Its words end before `--`, a pipe, a redirection or a remark. */
const COMMAND =
  /(?<=^|: |\$\(|^\w+=\w+ )zkd (doctor|[a-z]+(?= [a-z]))(?: ([a-z]+))?((?: (?!-- )(?:'[^']*'|\\'|[^\s'"|<>),]|,(?! ))+)*)/;
const DOCKER = /(?<=^|^If [^:]+: )docker(?= (?!context))/;
/** They take addresses in place of a name, but do not read ZKD_CONNECT. */
const FOR_ANY_SERVERS = ['zkd cluster status', 'zkd cluster wait'];
const TLS_FLAGS = ACCESS_FLAGS.filter((name) => name.startsWith('tls'));
const READING = ['diff', 'env', 'get', 'inspect', 'logs', 'ls', 'ps', 'render', 'stat', 'status', 'trace'];
const WITHOUT_NAME = ['ls', 'restore', 'user'];
const WITHOUT_ROOT = ['config status', 'lb sync'];

/** Returns no text, or one for each side, if it is unknown which of two ensembles is meant. */
export function keepTarget(text: string, target: CommandTarget): string[] {
  const [whole, topic = '', verb = '', words = ''] = COMMAND.exec(text) ?? [];
  if (whole === undefined) return [text.replace(DOCKER, () => dockerOf(withImplied(target)))];
  if (topic === 'help' || words.endsWith(' --help') || whole.startsWith('zkd cluster backup inspect')) return [text];
  const isReading = READING.includes(verb) || topic === 'doctor';
  const isOfOthers = FOR_ANY_SERVERS.includes(whole) && withImplied(target)['cluster'] === undefined;
  // A variable may have been set for one command only. So a command that changes something spells it out.
  const flags = isReading
    ? { ...(isOfOthers && { connect: target.implied['connect'] }), ...target.typed }
    : withImplied(target);
  const sides = topic === 'znode' && ['cp', 'diff'].includes(verb) ? [flags] : sidesOf(flags);
  if (sides.length > 1 && !isReading && topic === 'znode') return [];
  const completed = sides.map((side) => text.replace(COMMAND, () => complete(topic, verb, words, side, target.topic)));
  return [...new Set(completed)];
}

/** A typed flag also overrides the variable of its alternative. */
function withImplied({ typed, implied }: CommandTarget): TargetFlags {
  const overridden = [ENGINE_FLAGS, ENSEMBLE_FLAGS].filter((pair) => pair.some((name) => name in typed)).flat();
  return { ...Object.fromEntries(Object.entries(implied).filter(([name]) => !overridden.includes(name))), ...typed };
}

function sidesOf(flags: TargetFlags): TargetFlags[] {
  const first = Object.fromEntries(Object.entries(flags).filter(([name]) => !OTHER_SIDE_FLAGS.includes(name)));
  if (!(flags['to-connect'] ?? flags['to-cluster'])) return [first];
  const sharesTls = flags['to-connect'] && !(flags['to-tls-ca'] ?? flags['to-plain']);
  const own = [...ENSEMBLE_FLAGS, ...(sharesTls ? ['auth-file'] : ACCESS_FLAGS)];
  return [first, { ...first, ...Object.fromEntries(own.map((name) => [name, flags[`to-${name}`]])) }];
}

function complete(topic: string, verb: string, words: string, flags: TargetFlags, from: string): string {
  const given = words.replace(/'[^']*'/g, '').split(' ');
  const firstOf = (names: readonly string[]): string => {
    const name = names.find((one) => flags[one] !== undefined);
    return name && !names.some((one) => given.includes(`--${one}`))
      ? ` --${name}${name === 'to-plain' ? '' : ` ${asShellWord(flags[name] ?? '')}`}`
      : '';
  };
  const command = `zkd ${topic} ${verb}`.trim();
  if (FOR_ANY_SERVERS.includes(command + words) && flags['connect'] && !flags['cluster'])
    return command + [['connect'], ...TLS_FLAGS.map((one) => [one]), ENGINE_FLAGS].map(firstOf).join('');
  const name = topic === 'cluster' ? nameFor(verb, words, flags) : '';
  return `${command}${name}${words}${flagsOf(topic, verb, from).map(firstOf).join('')}`;
}

/** Servers that were given by their addresses may belong to any ensemble, or to none of zkd's. */
function nameFor(verb: string, words: string, { cluster, connect }: TargetFlags): string {
  const isFlag = verb === 'backup' || verb === 'fault';
  const isNamed = isFlag ? words.includes(' --cluster ') : /^ [^-]/.test(words);
  const name = cluster ?? (connect && 'NAME');
  if (isNamed || words.includes(' --connect ') || WITHOUT_NAME.includes(verb) || !name) return '';
  return `${isFlag ? ' --cluster' : ''} ${asShellWord(name)}`;
}

/** The flags that the suggested command takes. Of each group it gets the first that has a value. */
function flagsOf(topic: string, verb: string, from: string): (readonly string[])[] {
  if (topic === 'cluster' || (topic === 'lb' && ['ls', 'rm'].includes(verb))) return [ENGINE_FLAGS];
  const isOfRegistry = (one: string): boolean => one === 'containers' || one === 'lb';
  const hasSameRoot = topic === 'config' ? from === topic : isOfRegistry(topic) && isOfRegistry(from);
  const root = hasSameRoot && !WITHOUT_ROOT.includes(`${topic} ${verb}`) ? ['root'] : [];
  // Only the name of an ensemble tells its network.
  const ensemble = isOfRegistry(topic) ? ENSEMBLE_FLAGS.toReversed() : ENSEMBLE_FLAGS;
  return [ensemble, ...[...root, ...ACCESS_FLAGS, ...OTHER_SIDE_FLAGS].map((name) => [name]), ENGINE_FLAGS];
}

function dockerOf({ 'docker-host': hosts, context }: TargetFlags): string {
  if (hosts) return `docker --host ${asShellWord(hosts.replace(/,.*/, ''))}`;
  return context ? `docker --context ${asShellWord(context)}` : 'docker';
}
