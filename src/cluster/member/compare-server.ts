/** Finds the settings of an external server that an ensemble does not have. Pure. */
import { minMemoryFor } from '../model/check-settings.js';
import { isSwitchedOn, valueOfSetting } from '../model/file-settings.js';
import { findSettingWarning, isJavaProperty } from '../model/server-settings.js';
import { formatSetting, SETTINGS, type ExplicitSettings, type Settings } from '../model/settings.js';
import { isValidInput } from '../model/valid-input.js';
import {
  hasJaasFile,
  listServerRequirements,
  type AccessRequirement,
  type ServerProperties,
} from './access-requirements.js';
import { DEFAULT_KEPT_SNAPSHOTS, staticSettings } from './zoo-cfg.js';

export interface ExternalServerSettings {
  readonly zooCfg: ReadonlyMap<string, string>;
  readonly javaOptions: readonly string[];
  readonly heapBytes: number | undefined;
  readonly memoryBytes: number | undefined;
  readonly cpus: number | undefined;
}

export interface SettingDifference {
  /** The name of the setting, and its values unless they may be secret. */
  readonly text: string;
  /** The flags of `cluster up` that apply it. There are none if that takes files, secrets or a decision. */
  readonly flags: readonly string[];
}

/** What a server offers to its clients, whether or not it requires that. */
export type Protection = 'sasl' | 'tls';

export interface ServerComparison {
  readonly requirements: readonly AccessRequirement[];
  readonly lostProtections: readonly Protection[];
  readonly differences: readonly SettingDifference[];
}

const DEFAULT_TICK_TIME_MS = 3000;
/** The defaults of ZooKeeper that zkd replaces. */
const REPLACED_DEFAULTS = { maxClientCnxns: '60', 'autopurge.purgeInterval': '0' };
/** The defaults of ZooKeeper that Bitnami's image writes into zoo.cfg. */
const WRITTEN_DEFAULTS: Readonly<Record<string, string>> = {
  preAllocSize: '65536',
  snapCount: '100000',
  maxCnxns: '0',
};
const WHITELIST_KEY = '4lw.commands.whitelist';
/** Matches the keys that depend on where the server runs. */
const PLACEMENT_KEY = /^(admin\.|election|quorumListenOnAllIPs$|db\.autocreate$)/;
/** Matches the keys that `--set` rejects, although clients may depend on them. */
const ACL_KEY = /^(skipACL|DigestAuthenticationProvider\.superDigest)$/;
/** Matches the keys that may be secret, or that work only together with files, classes or ports. */
const MANUAL_KEY =
  /^(ssl|secure|javax?\.|jdk\.|(com\.)?sun\.|metricsProvider\.)|auth|sasl|kerberos|superUser|skipACL|portUnification|Port$/i;
const PLAIN_VALUE = /^(-?[\d.]+|[\w*, ]+)$/;
const PROPERTY_OPTION = /^-D(?:zookeeper\.)?([\w.-]+)=/;
const OPTION_NAME = /^-(XX:)?[\w.+-]+/;

/** Compares a server with the ensemble. A setting in `explicit` is the user's choice, and therefore no difference. */
export function compareServer(
  server: ExternalServerSettings,
  target: Settings,
  explicit: ExplicitSettings,
): ServerComparison {
  // ZooKeeper ignores Java properties in zoo.cfg.
  const entries = [...server.zooCfg].filter(([key]) => !isJavaProperty(key));
  const set = { ...REPLACED_DEFAULTS, ...Object.fromEntries(entries) };
  const source: ServerProperties = { set, javaOptions: server.javaOptions.join(' ') };
  const keys = new Set([...Object.keys(set), ...server.javaOptions.map(keyOfOption)].filter(isServerKey).sort());
  const comparedKeys = [...keys].filter(
    (key) => !PLACEMENT_KEY.test(key) && valueOfSetting(explicit, key) === undefined,
  );
  return {
    requirements: listServerRequirements(source),
    lostProtections: findLostProtections(source, target),
    differences: [
      ...compareLimits(server, target, explicit),
      ...comparedKeys.flatMap((key) => compareKey(key, source, target) ?? []),
      ...compareOtherOptions(server.javaOptions, target),
    ],
  };
}

const keyOfOption = (option: string): string => PROPERTY_OPTION.exec(option)?.[1] ?? '';
const isServerKey = (key: string): boolean => ACL_KEY.test(key) || findSettingWarning(key, null) === undefined;

const offersTls = (settings: ServerProperties): boolean =>
  ['client.portUnification', 'sslQuorum'].some((key) => isSwitchedOn(settings, key));

function findLostProtections(source: ServerProperties, target: Settings): Protection[] {
  // ZooKeeper does not read this key, but Bitnami's image writes it when it creates a JAAS file.
  const hasSasl = hasJaasFile(source) || 'requireClientAuthScheme' in source.set;
  const lost: Protection[] = [];
  if (hasSasl && !hasJaasFile(target)) lost.push('sasl');
  if (offersTls(source) && !offersTls(target) && !target.secure) lost.push('tls');
  return lost;
}

function compareLimits(
  server: ExternalServerSettings,
  target: Settings,
  explicit: ExplicitSettings,
): SettingDifference[] {
  const limits = { ...server, tickTimeMs: Number(server.zooCfg.get('tickTime') ?? DEFAULT_TICK_TIME_MS) };
  const heapBytes = explicit.heapBytes ?? server.heapBytes ?? target.heapBytes;
  const hasRoom = (memoryBytes: number | null): boolean =>
    memoryBytes === null || memoryBytes >= minMemoryFor(heapBytes);
  const fitsMemory = hasRoom(explicit.memoryBytes ?? server.memoryBytes ?? target.memoryBytes);
  const fits = {
    tickTimeMs: true,
    heapBytes: fitsMemory || hasRoom(target.memoryBytes),
    memoryBytes: fitsMemory,
    cpus: true,
  };
  return (['tickTimeMs', 'heapBytes', 'memoryBytes', 'cpus'] as const).flatMap((key) => {
    const value = limits[key];
    if (!value || value === target[key] || explicit[key] !== undefined) return [];
    const { flag } = SETTINGS[key];
    const input = formatSetting(key, value);
    const flags = fits[key] && isValidInput(key, input) ? [`--${flag}`, input] : [];
    return [{ text: `${flag} ${input} (now ${formatSetting(key, target[key])})`, flags }];
  });
}

function compareKey(key: string, source: ServerProperties, target: Settings): SettingDifference | undefined {
  const value = valueOfSetting(source, key);
  const zooCfg = staticSettings({ ...target, internalPort: 0 }, '');
  const current = zooCfg.get(key) ?? valueOfSetting(target, key) ?? WRITTEN_DEFAULTS[key];
  if (!value || value === current || (key === WHITELIST_KEY && allowsWords(current ?? '', value))) return undefined;
  // The images write this default of ZooKeeper, and nobody depends on a shorter history.
  if (key === 'autopurge.snapRetainCount' && value === '3' && current === DEFAULT_KEPT_SNAPSHOTS) return undefined;
  const entry = `${key}=${value}`;
  if (MANUAL_KEY.test(key) || !PLAIN_VALUE.test(value) || !isValidInput('set', entry)) return { text: key, flags: [] };
  const isCurrentShown = current !== undefined && key !== WHITELIST_KEY;
  return { text: isCurrentShown ? `${entry} (now ${current})` : entry, flags: ['--set', entry] };
}

function allowsWords(whitelist: string, words: string): boolean {
  return whitelist === '*' || words.split(',').every((word) => whitelist.split(',').includes(word.trim()));
}

/** Only names the options, because they may have secrets, and another release of Java may not start with them. */
function compareOtherOptions(options: readonly string[], target: Settings): SettingDifference[] {
  const current = target.javaOptions?.split(/\s+/) ?? [];
  return options
    .filter((option) => !/^-Xm[sx]/.test(option) && !isServerKey(keyOfOption(option)) && !current.includes(option))
    .flatMap((option) => OPTION_NAME.exec(option)?.[0] ?? [])
    .map((text) => ({ text, flags: [] }));
}
