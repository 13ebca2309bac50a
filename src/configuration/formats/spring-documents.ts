/** Joins the documents of a file as Spring does: later ones win, and a profile's belongs to `APP,PROFILE`. Pure. */
import { messageOf } from '../../errors.js';
import { invalidFileError } from '../../runtime/text/yaml-problems.js';
import { parseKey } from '../store/keys.js';
import { appOf, type FileEntry, type FileKeys } from './configuration-file.js';
import { KeyCollector } from './key-collector.js';

export interface FileDocument extends Pick<FileKeys, 'lists'> {
  readonly entries: readonly FileEntry[];
  /** Where it begins. */
  readonly line: number;
}

const PROFILE_KEY = /^[^/]+\/spring\.(profiles|config\.activate\.on[-_]?profile)(\[\d+\])?$/i;
const CONDITION = /^[^/]+\/spring\.config\.activate\./;

/** Whether the key tells Spring when its document applies. Such keys are not stored. */
export const isActivationKey = (key: string): boolean => PROFILE_KEY.test(key) || CONDITION.test(key);

export const hasSlashInMapKey = (name: string): boolean => /\[[^\]]*\/[^\]]*\]/.test(name);

/** Why this name cannot be stored as Spring means it, if that is so. */
export function problemOfName(name: string): string | undefined {
  if (hasSlashInMapKey(name)) return 'a slash in a map key cannot be stored: Spring Cloud would read a dot';
  try {
    parseKey(name);
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}

export function joinDocuments(documents: readonly FileDocument[], app: string, source: string): FileKeys {
  const apps = new Set<string>();
  const lists = new Map<string, number>();
  const collector = new KeyCollector();
  const below = (key: string): string => key.slice(key.indexOf('/'));
  for (const document of documents) {
    const own = appsOf(document, app, source);
    // A list is replaced as a whole.
    const replaced = new Set(
      [...document.entries.map(({ key }) => key), ...document.lists.keys()].map((key) => withoutIndex(below(key))),
    );
    for (const earlier of [collector.values, lists])
      for (const key of earlier.keys())
        if (replaced.has(withoutIndex(below(key))) && (own.includes(app) || own.includes(appOf(key))))
          earlier.delete(key);
    for (const one of own) {
      apps.add(one);
      for (const entry of document.entries) {
        if (PROFILE_KEY.test(entry.key)) continue;
        collector.add({ ...entry, key: one + below(entry.key), name: one + below(entry.name) });
      }
      for (const [key, length] of document.lists) if (!PROFILE_KEY.test(key)) lists.set(one + below(key), length);
    }
  }
  return { ...collector.finish(), apps, lists };
}

const withoutIndex = (key: string): string => key.replace(/\[\d+\].*/, '');

function appsOf({ entries, line }: FileDocument, app: string, source: string): string[] {
  const values = new Map(entries.map(({ key, value }) => [key, value]));
  const refuse = (why: string) => invalidFileError(source, [`line ${line}: the document that begins here ${why}`]);
  if ([...values.keys()].some((key) => CONDITION.test(key) && !PROFILE_KEY.test(key)))
    throw refuse('has a condition other than a profile');
  const texts = [...values].flatMap(([key, value]) => (PROFILE_KEY.test(key) ? String(value).split(/[,|]/) : []));
  const profiles = texts.map((text) => text.trim()).filter(Boolean);
  if (profiles.length === 0) return [app];
  if (!profiles.every((profile) => /^[\p{L}\p{N}_+-]+$/u.test(profile)))
    throw refuse('needs plain names of profiles, without "!", "&" or dots');
  const [, given] = app.split(',');
  if (given === undefined) return profiles.map((profile) => `${app},${profile}`);
  if (profiles.includes(given)) return [app];
  throw refuse('is for another profile than --app');
}
