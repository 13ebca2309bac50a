/**
 * Merges the documents of a file as Spring does. Later documents win, and the keys of a profile's document belong to
 * `APP,PROFILE`. Pure.
 */
import { messageOf, type ZkdError } from '../../../errors.js';
import { findEncodingProblem } from '../../../runtime/text/encoding-problems.js';
import { invalidFileError } from '../../../runtime/text/yaml-problems.js';
import { parseKey } from '../store/keys.js';
import type { CollectionType } from '../store/types.js';
import { MAX_KEYS, type FileEntry, type FileKeys } from './configuration-file.js';
import { KeyCollector } from './key-collector.js';
import { OverrideIndex, withoutApp } from './override-index.js';
import { MAX_NAMES_LENGTH, tooLargeError } from './size-limits.js';

export interface FileDocument extends Pick<FileKeys, 'lists' | 'collections'> {
  readonly entries: readonly FileEntry[];
  /** The line on which the document starts. */
  readonly line: number;
  /** The problems with the encoding, by line. They matter only if the document is not skipped. */
  readonly encodingProblems?: readonly string[];
}

const PROFILE_KEY = /^[^/]+\/spring\.(profiles|config\.activate\.on[-_]?profile)(\[\d+\])?$/i;
const CONDITION = /^[^/]+\/spring\.config\.activate\./;
const PLAIN_PROFILE = /^[\p{L}\p{N}_+-]+$/u;
const SKIP_CONDITIONAL =
  "To use the other documents, pass --skip-conditional, and keep this one in the application's own file";
const TOO_MANY_COPIES = 'it has too many keys after they are copied to each of their profiles';
const SLASH_IN_MAP_KEY = /(?:^|\])[^[\]]*\[[^\]/]*\/[^\]]*\]/;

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

interface JoinOptions {
  readonly app: string;
  /** Whether to skip the documents whose condition cannot be stored, instead of rejecting the file. */
  readonly skipsConditional?: boolean;
}

export function joinDocuments(documents: readonly FileDocument[], source: string, options: JoinOptions): FileKeys {
  const { app, skipsConditional = false } = options;
  const skipped: string[] = [];
  const apps = new Set<string>();
  const lists = new Map<string, number>();
  const collections = new Map<string, CollectionType>();
  const collector = new KeyCollector();
  const index = new OverrideIndex();
  const copies = { count: 0, nameLength: 0 };
  for (const document of documents) {
    const problem = problemOfCondition(document);
    const { encodingProblems = [] } = document;
    // A profile decides whether its document is skipped, so it is always used.
    const isUsed = problem === undefined || profilesOf(document).some(findEncodingProblem);
    if (isUsed && encodingProblems.length > 0) throw invalidFileError(source, encodingProblems);
    if (problem !== undefined) {
      if (!skipsConditional) throw invalidDocument(document, source, problem).with({ suggestions: [SKIP_CONDITIONAL] });
      skipped.push(`line ${document.line}: the document that starts here is skipped, because it ${problem}`);
      continue;
    }
    const documentApps = appsOf(document, app, source);
    // A document overrides the keys and whole lists of earlier documents. It does so in its own profiles, or in all
    // profiles if it has none.
    const documentKeys = [...document.entries.map(({ key }) => key), ...document.lists.keys()];
    const overriddenApps = documentApps.includes(app) ? undefined : documentApps;
    for (const key of index.take(documentKeys, overriddenApps)) {
      collector.values.delete(key);
      lists.delete(key);
      collections.delete(key);
    }
    const objects = [...document.collections.keys()].filter((key) => !document.lists.has(key));
    const storedKeys = [...documentKeys, ...objects].filter((key) => !PROFILE_KEY.test(key));
    copies.count += storedKeys.length * (documentApps.length - 1);
    copies.nameLength += lengthOf(storedKeys) * (documentApps.length - 1) + lengthOf(documentApps) * storedKeys.length;
    if (copies.count > MAX_KEYS || copies.nameLength > MAX_NAMES_LENGTH) throw tooLargeError(source, TOO_MANY_COPIES);
    const entries = document.entries.filter(({ key }) => !PROFILE_KEY.test(key));
    const documentLists = [...document.lists].filter(([key]) => !PROFILE_KEY.test(key));
    const documentCollections = [...document.collections].filter(([key]) => !PROFILE_KEY.test(key));
    for (const documentApp of documentApps) {
      apps.add(documentApp);
      for (const entry of entries) {
        const key = documentApp + withoutApp(entry.key);
        collector.add({ ...entry, key, name: documentApp + withoutApp(entry.name) });
        index.add(key);
      }
      for (const [list, length] of documentLists) {
        const key = documentApp + withoutApp(list);
        lists.set(key, length);
        index.add(key);
      }
      for (const [name, type] of documentCollections) {
        const key = documentApp + withoutApp(name);
        collections.set(key, type);
        if (type === 'object') index.add(key);
      }
    }
  }
  const keys = collector.finish();
  return { ...keys, warnings: [...skipped, ...keys.warnings], apps, lists, collections };
}

const lengthOf = (texts: readonly string[]): number => texts.reduce((sum, { length }) => sum + length, 0);

const invalidDocument = ({ line }: FileDocument, source: string, problem: string): ZkdError =>
  invalidFileError(source, [`line ${line}: the document that starts here ${problem}`]);

function profilesOf({ entries }: FileDocument): string[] {
  const values = new Map(entries.map(({ key, value }) => [key, value]));
  const texts = [...values].flatMap(([key, value]) => (PROFILE_KEY.test(key) ? String(value).split(/[,|]/) : []));
  return texts.map((text) => text.trim()).filter(Boolean);
}

/** Returns why no `APP,PROFILE` stands for the condition of a document, or undefined if one does. */
function problemOfCondition(document: FileDocument): string | undefined {
  if (document.entries.some(({ key }) => CONDITION.test(key) && !PROFILE_KEY.test(key)))
    return 'has a condition other than a profile';
  if (profilesOf(document).every((profile) => PLAIN_PROFILE.test(profile))) return undefined;
  return 'has "!", "&" or a dot in its profile, and only plain profile names can be stored';
}

function appsOf(document: FileDocument, app: string, source: string): string[] {
  const profiles = profilesOf(document);
  if (profiles.length === 0) return [app];
  const [, selectedProfile] = app.split(',');
  if (selectedProfile === undefined) return profiles.map((profile) => `${app},${profile}`);
  if (profiles.includes(selectedProfile)) return [app];
  throw invalidDocument(document, source, 'is for a different profile than the one in --app');
}
