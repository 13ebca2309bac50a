/** Compares the settings of the servers with each other. Pure. */
import { compare } from '../../../runtime/compare.js';
import { readLoggedSettings, withSettings } from '../../../servers/server-log/index.js';
import { hasNewerConfig, reportsSettings, suggestRestarts } from '../changed-config.js';
import type { SavedLogs } from '../examine/examine-saved-logs.js';
import type { Facts } from '../facts.js';
import { combineFindings, NO_RESPONSE, pass, unknown, warn, type Check, type Finding } from '../finding.js';
import { readConfiguredMembers } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import { findDuplicateIds } from './duplicate-ids.js';
import { findAddressDifferences, findMissingRestarts } from './member-lists.js';
import type { Suggestion } from '../../../runtime/text/suggestion.js';

/** The values that are known of one server. */
interface ServerSettings {
  readonly name: string;
  readonly values: ReadonlyMap<string, string>;
}

const ALIGN_LIMITS = withSettings(
  'tickTime',
  'initLimit',
  'syncLimit',
)`Use the same tickTime, initLimit and syncLimit on all members, or they time out on each other`;
const ALIGN_CLIENT_LIMITS = 'Use the same limits on all members, because a client may connect to any of them';
/** The fix for each setting that is compared. */
const FIXES: Readonly<Record<string, Suggestion>> = {
  tickTime: ALIGN_LIMITS,
  initLimit: ALIGN_LIMITS,
  syncLimit: ALIGN_LIMITS,
  minSessionTimeout: ALIGN_CLIENT_LIMITS,
  maxSessionTimeout: ALIGN_CLIENT_LIMITS,
  maxClientCnxns: ALIGN_CLIENT_LIMITS,
  'jute.maxbuffer':
    'Start all members with the largest of these values for -Djute.maxbuffer, or a large write stops the others',
  version: 'Unless an upgrade is in progress, run the same version on all members',
};
const KEYS = Object.keys(FIXES);

export const checkSettings: Check = (facts) => {
  const { servers } = facts;
  if (!servers.some(({ status, settings }) => status !== undefined || settings.size > 0)) return NO_RESPONSE;
  if (servers.every(({ status }) => status?.mode === 'standalone') && servers.length === 1)
    return pass('there is only one server');
  if (servers.length === 1) return unknown('requires several members', 'Pass all members to --connect');
  const known = servers.map(readSettings);
  const differences = [
    ...findDifferences(known),
    ...findDuplicateIds(facts),
    ...findAddressDifferences(servers),
    ...findMissingRestarts(servers),
  ];
  if (differences.length > 0) return combineFindings(differences);
  const changed = servers
    .filter((server) => hasNewerConfig(server) && !reportsSettings(server))
    .map(({ name }) => name);
  if (changed.length > 0)
    return unknown(
      `zoo.cfg is newer than the process on ${changed.join(', ')}, so other settings may be in use`,
      `${suggestRestarts(changed)}, unless the content of the file is unchanged`,
    );
  const unread = KEYS.filter((key) => known.some(({ values }) => !values.has(key)));
  if (servers.some((server) => readConfiguredMembers(server).length === 0)) unread.push('the addresses of the members');
  if (unread.length === 0) return pass('all servers have the same addresses, ticks, limits and version');
  return unknown(`no difference was found, but zkd could not read from every server: ${unread.join(', ')}`);
};

/** Compares what the logs of different members show at their last startup. */
export function checkSavedSettings({ servers }: SavedLogs, facts: Facts | undefined): Finding | undefined {
  const oldestFirst = servers.toSorted((a, b) => a.analysis.nowMs - b.analysis.nowMs);
  const byMember = new Map<number | undefined, ServerSettings>();
  for (const { name, memberIds, analysis } of oldestFirst) {
    const values = readLoggedSettings(analysis.entries);
    if (memberIds.length === 1 && values.size > 0) byMember.set(memberIds[0], { name, values });
  }
  const known = [...byMember.values()].sort((a, b) => compare(a.name, b.name));
  const differences = findDifferences(known);
  if (differences.length > 0) return combineFindings(differences);
  const compared = KEYS.filter((key) => known.every(({ values }) => values.has(key)));
  // Running servers show more settings than their logs, so their result stays.
  if (facts || known.length < 2 || compared.length === 0) return undefined;
  return pass(`the logs of ${known.length} members show the same ${compared.join(', ')}`);
}

/** Returns the values of a server whose zoo.cfg and Java options do not set them. */
function listDefaults(tickTime: number): [string, string][] {
  const defaults = {
    maxClientCnxns: 60,
    'jute.maxbuffer': 1_048_575,
    minSessionTimeout: 2 * tickTime,
    maxSessionTimeout: 20 * tickTime,
  };
  return Object.entries(defaults).flatMap(([key, value]) => (Number.isNaN(value) ? [] : [[key, String(value)]]));
}

function readSettings({ name, settings, status, log, processFacts }: ServerFacts): ServerSettings {
  const defaults =
    processFacts?.process && processFacts.configFile ? listDefaults(Number(settings.get('tickTime'))) : [];
  const values = new Map([...defaults, ...settings]);
  // A log has the values in use, whereas zoo.cfg may have changed since the startup.
  for (const [key, value] of readLoggedSettings(log?.entries ?? [])) values.set(key, value);
  // In `conf`, this key is the version of the list of members.
  values.delete('version');
  if (status?.version) values.set('version', status.version);
  return { name, values };
}

function findDifferences(servers: readonly ServerSettings[]): Finding[] {
  return Object.entries(FIXES).flatMap(([key, fix]) => {
    const values = servers.flatMap(({ name, values: all }) => {
      const value = all.get(key);
      // Java also accepts hexadecimal numbers.
      return value === undefined ? [] : { name, value: value.startsWith('0x') ? String(Number(value)) : value };
    });
    return reportDifference(key, values, fix);
  });
}

function reportDifference(
  subject: string,
  values: readonly { readonly name: string; readonly value: string }[],
  fix: Suggestion,
): Finding[] {
  const distinct = [...new Set(values.map(({ value }) => value))];
  if (distinct.length < 2) return [];
  const groups = distinct.map((value) => {
    const names = values.filter((other) => other.value === value).map(({ name }) => name);
    return `${value} on ${names.join(', ')}`;
  });
  return [warn(`${subject} is ${groups.join(', but ')}`, fix)];
}
