/** What a check says, and the parts that checks share. Pure. */
import type { Facts } from './facts.js';
import { MONITORING_WORDS, type ServerFacts } from './server-facts.js';
import { adviseWhitelist, extendWhitelist, WHITELIST_KEY } from '../zookeeper/index.js';
import { cmd, uniqueSuggestions, type Suggestion } from '../runtime/text/suggestion.js';

/** The worst first. What is unknown never counts as passed. */
export const STATUSES = ['fail', 'warn', 'unknown', 'pass'] as const;

export interface Finding<Text = Suggestion> {
  readonly status: (typeof STATUSES)[number];
  /** With the evidence. */
  readonly message: string;
  /** For `unknown`: what would allow the check. */
  readonly cures: readonly Text[];
}

export type Check = (facts: Facts) => Finding;
/** Returns undefined if it does not apply to these servers. */
export type OptionalCheck = (facts: Facts) => Finding | undefined;

const finding =
  (status: Finding['status']) =>
  (message: string, ...cures: readonly Suggestion[]): Finding => ({ status, message, cures });
export const fail = finding('fail');
export const warn = finding('warn');
export const unknown = finding('unknown');
export const pass = finding('pass');

/** All failures and warnings, or else all that is unknown, or else all that has passed. */
export function together(findings: readonly Finding[]): Finding {
  const status = STATUSES.find((one) => findings.some((other) => other.status === one)) ?? 'unknown';
  const shown = findings.filter((one) => one.status === status || one.status === 'warn');
  return {
    status,
    message: [...new Set(shown.map(({ message }) => message))].join('; '),
    cures: uniqueSuggestions(shown.flatMap(({ cures }) => cures)),
  };
}

/** Starts each message with the names of the servers that have it, unless all do. */
export function nameFindings(found: readonly (Finding & { readonly name: string })[]): Finding[] {
  return found.map((one) => {
    const names = found.filter(({ message }) => message === one.message).map(({ name }) => name);
    return names.length === found.length ? one : { ...one, message: `${names.join(', ')}: ${one.message}` };
  });
}

export const eachServer =
  (check: (server: ServerFacts, facts: Facts) => Finding): Check =>
  (facts) =>
    together(nameFindings(facts.servers.map((server) => ({ ...check(server, facts), name: server.name }))));

const numberOf = (text: string | undefined): number | undefined =>
  text && Number.isFinite(Number(text)) ? Number(text) : undefined;
export const figure = ({ metrics }: ServerFacts, key: string): number | undefined => metrics?.value(key);
export const setting = ({ settings }: ServerFacts, key: string): number | undefined => numberOf(settings.get(key));
export const leads = ({ status }: ServerFacts): boolean => status?.mode === 'leader' || status?.mode === 'standalone';

/** So many ticks of a server, in milliseconds. */
export function ticks(server: ServerFacts, limit: 'initLimit' | 'syncLimit'): number | undefined {
  const count = setting(server, limit);
  const tickMs = setting(server, 'tickTime');
  return count && tickMs ? count * tickMs : undefined;
}

/** Variables of the official image that hold several settings. */
const LIST_VARIABLES = ['ZOO_CFG_EXTRA', 'JVMFLAGS'];

/** Whether the official image would apply the variables in this text. It ignores `ZOO_*` if zoo.cfg is provided. */
export function takesVariables({ container, settings }: ServerFacts, text: string): boolean {
  if (!container?.env['ZOO_CONF_DIR']) return false;
  return !settings.has('provided config') || !text.includes('ZOO_');
}

/** A cure in the user's terms: flags of `cluster up`, a variable of the official image, or else `other`. */
export function cure(
  server: ServerFacts,
  ways: { readonly flags: readonly string[]; readonly variable?: string; readonly other: string },
): Suggestion {
  const { container } = server;
  const cluster = container?.labels['zkd.cluster'];
  if (cluster !== undefined) return cmd`zkd cluster up ${cluster} ${ways.flags}`;
  if (ways.variable === undefined || !container || !takesVariables(server, ways.variable)) return ways.other;
  const [, name = '', value = ''] = /^(\w+)=(.*)$/.exec(ways.variable) ?? [];
  // The present value is not repeated, because it may contain a password.
  if (LIST_VARIABLES.includes(name) && container.env[name])
    return `Add ${value} to the container's ${name}, and create the container again`;
  return `Create the container with ${ways.variable}`;
}

/** The same for a line of zoo.cfg. */
export const setTo = (
  server: ServerFacts,
  key: string,
  value: string | number,
  variable = `ZOO_CFG_EXTRA=${key}`,
): Suggestion =>
  cure(server, {
    flags: ['--set', `${key}=${value}`],
    variable: `${variable}=${value}`,
    other: `In zoo.cfg: ${key}=${value}`,
  });

/** The doctor's own, and `ruok` for health checks and Solr. */
const NEEDED_WORDS = ['mntr', 'conf', 'cons', 'dump', 'ruok'];

/** Suggests a whitelist that keeps the words that are allowed now. */
export function allowWords(server: ServerFacts): Suggestion {
  const { settings, isKeeper } = server;
  // Only a look into the container shows the setting, and with it the data folders.
  if (!server.disks) return adviseWhitelist(NEEDED_WORDS, { isKeeper });
  const present = settings.get(WHITELIST_KEY) ?? 'srvr';
  return setTo(server, WHITELIST_KEY, extendWhitelist(present, NEEDED_WORDS), 'ZOO_4LW_COMMANDS_WHITELIST');
}

export const NO_ANSWER = unknown('no answer');

/** Whether the server is known to allow the word. */
function isAllowed({ settings, rejectedWords }: ServerFacts, word: string): boolean {
  if (MONITORING_WORDS.includes(word)) return !rejectedWords.includes(word);
  const allowed = (settings.get(WHITELIST_KEY) ?? '').split(',').map((entry) => entry.trim());
  return allowed.includes('*') || allowed.includes(word);
}

export function needsWord(server: ServerFacts, word: string): Finding {
  if (!server.status) return NO_ANSWER;
  const isAnswered = word === 'mntr' ? server.metrics !== undefined : word === 'conf' && server.isKeeper;
  if (isAnswered) return unknown(`this server's "${word}" does not report it`);
  if (isAllowed(server, word)) return unknown(`no answer to "${word}"`);
  const alternatives = server.isKeeper ? [] : ['Or pass --admin-url'];
  return unknown(`needs the answer to "${word}"`, allowWords(server), ...alternatives);
}

export const needsContainer = ({ container }: ServerFacts): Finding =>
  container && container.state !== 'running'
    ? unknown(`its container is ${container.state}`)
    : unknown(
        "needs a look into the server's container",
        'If it has one, with bash in it, give its engine with --docker-host',
      );

export function needsTree({ tree, servers }: Facts, known: string): Finding {
  if (tree) return unknown(`${known}; ACLs hide a part of the tree`, 'Give credentials with --auth-file');
  if (!servers.some(({ hasCommitted }) => hasCommitted)) return NO_ANSWER;
  return unknown(`${known}; the rest needs the whole tree`, cmd`zkd doctor --deep`);
}
