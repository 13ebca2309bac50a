/**
 * Merges the documents of a file as Spring does. Later documents win, and the keys of a profile's document belong to
 * `APP,PROFILE`. Pure.
 */
import { messageOf } from '../../../errors.js';
import { invalidFileError } from '../../../runtime/text/yaml-problems.js';
import { parseKey } from '../store/keys.js';
import { appOf, type FileEntry, type FileKeys } from './configuration-file.js';
import { KeyCollector } from './key-collector.js';

export interface FileDocument extends Pick<FileKeys, 'lists'> {
  readonly entries: readonly FileEntry[];
  /** The line on which the document starts. */
  readonly line: number;
}

const PROFILE_KEY = /^[^/]+\/spring\.(profiles|config\.activate\.on[-_]?profile)(\[\d+\])?$/i;
const CONDITION = /^[^/]+\/spring\.config\.activate\./;
const SLASH_IN_MAP_KEY = /\[[^\]]*\/[^\]]*\]/;

/** Returns why a name cannot be stored with the meaning that it has in Spring, or undefined if it can. */
export function problemOfName(name: string): string | undefined {
  if (SLASH_IN_MAP_KEY.test(name)) return 'a slash in a map key cannot be stored: Spring Cloud would read a dot';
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
  for (const document of documents) {
    const documentApps = appsOf(document, app, source);
    // A document overrides the keys and whole lists of earlier documents. It does so in its own profiles, or in all
    // profiles if it has none.
    const documentKeys = [...document.entries.map(({ key }) => key), ...document.lists.keys()];
    const replacedNames = new Set(documentKeys.map((key) => withoutIndex(withoutApp(key))));
    const appliesTo = (key: string): boolean => documentApps.includes(app) || documentApps.includes(appOf(key));
    for (const earlier of [collector.values, lists]) {
      for (const key of earlier.keys()) {
        if (replacedNames.has(withoutIndex(withoutApp(key))) && appliesTo(key)) earlier.delete(key);
      }
    }
    for (const documentApp of documentApps) {
      apps.add(documentApp);
      for (const entry of document.entries) {
        if (PROFILE_KEY.test(entry.key)) continue;
        collector.add({
          ...entry,
          key: documentApp + withoutApp(entry.key),
          name: documentApp + withoutApp(entry.name),
        });
      }
      for (const [key, length] of document.lists)
        if (!PROFILE_KEY.test(key)) lists.set(documentApp + withoutApp(key), length);
    }
  }
  return { ...collector.finish(), apps, lists };
}

const withoutIndex = (key: string): string => key.replace(/\[\d+\].*/, '');
const withoutApp = (key: string): string => key.slice(key.indexOf('/'));

function appsOf({ entries, line }: FileDocument, app: string, source: string): string[] {
  const values = new Map(entries.map(({ key, value }) => [key, value]));
  const invalidDocument = (problem: string) =>
    invalidFileError(source, [`line ${line}: the document that starts here ${problem}`]);
  if ([...values.keys()].some((key) => CONDITION.test(key) && !PROFILE_KEY.test(key)))
    throw invalidDocument('has a condition other than a profile');
  const texts = [...values].flatMap(([key, value]) => (PROFILE_KEY.test(key) ? String(value).split(/[,|]/) : []));
  const profiles = texts.map((text) => text.trim()).filter(Boolean);
  if (profiles.length === 0) return [app];
  if (!profiles.every((profile) => /^[\p{L}\p{N}_+-]+$/u.test(profile)))
    throw invalidDocument('must use plain profile names, without "!", "&" or dots');
  const [, selectedProfile] = app.split(',');
  if (selectedProfile === undefined) return profiles.map((profile) => `${app},${profile}`);
  if (profiles.includes(selectedProfile)) return [app];
  throw invalidDocument('is for a different profile than the one in --app');
}
