/** Reads the configuration consistently: a change by zkd is visible completely or not at all. */
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { findDeniedTypes, type DeniedTypes } from './denied-types.js';
import { appOf, foldersOf, isBelow, isRelevantToPrefix, listPrefixes, type Prefixes } from './keys.js';
import { isWritten, readStaged, type StagedChange, type StagedRecord } from './staged.js';
import { keysChangedBetween, readState, type VersionedState } from './state.js';
import { StoredTypes } from './stored-types.js';
import { readTree, withFolders, type KeyTree } from './tree.js';
import { readTypeRecords } from './type-records.js';
import type { Collections, CollectionType, ValueType } from './types.js';
import { compare } from '../../../runtime/compare.js';

export interface ConfigurationKey {
  readonly key: string;
  /** Path of the node that contains the value. */
  readonly path: string;
  readonly value: Buffer;
  readonly version: number;
  /** The time of the last modification (ISO 8601, UTC). */
  readonly mtime: string;
  /** Identifies the key's nodes, see {@link KeyTree.identify}. It is absent while the value is only staged. */
  readonly identity?: string;
  /** Whether the key is an ephemeral znode, such as that of a lock holder. */
  readonly isEphemeral?: boolean;
  /** The type that a file has stated, or a string if the value no longer fits it. It is absent if none is stored. */
  readonly type?: ValueType;
}

export interface Configuration {
  readonly root: string;
  /** A number that increases with each change by zkd. Changes by other clients do not count. */
  readonly revision: number;
  /** The keys by name, sorted by character code. */
  readonly keys: ReadonlyMap<string, ConfigurationKey>;
  /** The lists and empty objects that files have stated. */
  readonly collections: Collections;
  /** Whether the only prefix is itself a collection, which `collections` leaves out. */
  readonly isCollection?: boolean;
  /** The nodes that the session has no permission to read. The nodes below them are not read either. */
  readonly denied: readonly string[];
  /** The records that the session has no permission to read, although it can read their keys. */
  readonly deniedTypes?: readonly DeniedTypes[];
}

export interface KeyRange {
  readonly root: string;
  /** Limits the range to this key and those below it; by default all keys are read. */
  readonly prefix?: Prefixes;
}

/**
 * Reads all keys below a root or a prefix; returns none if the root does not exist. A change by zkd is always visible
 * as a whole, even while it is being written. Keys written by other clients are consistent only individually. The
 * result includes every change that was completed before the call. Finishes even if changes never stop.
 */
export async function readConfiguration(
  session: ZooKeeperSession,
  { signal, ...range }: KeyRange & { readonly signal?: AbortSignal },
): Promise<Configuration> {
  return await new ConfigurationReader(range, signal).read(session);
}

interface Snapshot {
  readonly state: VersionedState;
  readonly tree: KeyTree;
  readonly staged: readonly StagedChange[];
  readonly types: StoredTypes;
}

/** Reads the same range of keys repeatedly. After the first read, it reads only the nodes that have changed. */
export class ConfigurationReader {
  readonly #range: KeyRange;
  readonly #signal: AbortSignal | undefined;
  #snapshot: Snapshot | undefined;

  constructor(range: KeyRange, signal: AbortSignal | undefined) {
    this.#range = range;
    this.#signal = signal;
  }

  /**
   * Reads like {@link readConfiguration}. `touched` has the names of all nodes that clients other than zkd have written
   * since the last call.
   */
  async read(session: ZooKeeperSession, touched: Iterable<string> = []): Promise<Configuration> {
    // No watch reports that a denied node has become readable or was deleted, so everything is read again.
    const hasDenied = this.#snapshot !== undefined && hasDeniedNodes(this.#snapshot);
    let snapshot = hasDenied ? undefined : this.#snapshot;
    let staleNames = [...touched];
    // If this read fails, the next one starts from the beginning.
    this.#snapshot = undefined;
    for (;;) {
      this.#signal?.throwIfAborted();
      const state = await readState(session, this.#range.root);
      if (snapshot?.state.zxid === state.zxid && staleNames.length === 0) {
        this.#snapshot = snapshot;
        return configurationOf(snapshot, this.#range.prefix);
      }
      const changed = snapshot && keysChangedBetween(snapshot.state, state);
      snapshot =
        snapshot && changed
          ? await this.#readChanged(session, snapshot, state, [...staleNames, ...changed])
          : await this.#readAll(session, state);
      staleNames = [];
    }
  }

  async #readAll(session: ZooKeeperSession, state: VersionedState): Promise<Snapshot> {
    const { root, prefix } = this.#range;
    // Staged values must be read first, because they are removed after they have been written to the tree.
    const staged = state.pending === null ? undefined : await readStaged(session, state.pending);
    const types = await this.#readTypes(session, state, staged?.records);
    const tree = await readTree(session, {
      root,
      shouldRead: (name) => isRelevantToPrefix(name, prefix),
      signal: this.#signal,
    });
    return { state, staged: staged?.changes ?? [], tree, types };
  }

  async #readTypes(
    session: ZooKeeperSession,
    state: VersionedState,
    staged?: readonly StagedRecord[],
  ): Promise<StoredTypes> {
    const { root, prefix } = this.#range;
    const apps = prefix === undefined ? undefined : new Set(listPrefixes(prefix).map(appOf));
    return new StoredTypes(await readTypeRecords(session, { root, state, apps, staged }));
  }

  async #readChanged(
    session: ZooKeeperSession,
    { tree, ...earlier }: Snapshot,
    state: VersionedState,
    keys: readonly string[],
  ): Promise<Snapshot> {
    const names = withFolders(keys.filter((key) => isRelevantToPrefix(key, this.#range.prefix)));
    const newer = await readTree(session, {
      root: this.#range.root,
      shouldRead: (name) => names.has(name),
      signal: this.#signal,
    });
    const hasSameTypes = state.typesRevision === earlier.state.typesRevision;
    const types = hasSameTypes ? earlier.types : await this.#readTypes(session, state);
    return { state, staged: [], types, tree: tree.withReplacedNodes(names, newer) };
  }
}

const hasDeniedNodes = ({ tree, types }: Snapshot): boolean => tree.denied.length + types.records.denied.length > 0;

/** Combines the tree with the values of a change that is committed but not yet written to its znodes. Pure. */
function configurationOf({ state, tree, staged, types }: Snapshot, prefixes: Prefixes | undefined): Configuration {
  const keys = new Map<string, ConfigurationKey>();
  for (const [key, node] of tree.keys()) {
    const { path, data, stat } = node;
    const type = types.typeOf(key, node, data);
    keys.set(key, {
      key,
      path,
      value: data,
      version: stat.version,
      mtime: stat.mtime,
      identity: tree.identify(key),
      isEphemeral: tree.isEphemeral(key),
      type,
    });
  }
  for (const change of staged) {
    const { key, value } = change;
    if (isWritten(tree, change, state)) continue;
    if (value === null) {
      keys.delete(key);
      continue;
    }
    // An empty node above the key is a folder and not a key.
    for (const folder of foldersOf(key)) if (keys.get(folder)?.value.length === 0) keys.delete(folder);
    const node = tree.find(key) ?? tree.nodesNamed(key)[0];
    const path = node?.path ?? tree.locate(key).path;
    const version = node ? node.stat.version + 1 : 0;
    const type = types.typeOf(key, node, value);
    keys.set(key, { key, path, value: Buffer.from(value), version, mtime: state.at ?? '', type });
  }
  const selected = [...keys].filter(
    ([key]) => prefixes === undefined || listPrefixes(prefixes).some((prefix) => isBelow(prefix, key)),
  );
  return {
    root: tree.root,
    revision: state.revision,
    keys: new Map(selected.sort(([a], [b]) => compare(a, b))),
    collections: selectCollections(types, tree, prefixes),
    isCollection: typeof prefixes === 'string' && types.collectionTypeOf(prefixes, tree) !== undefined,
    denied: tree.denied,
    deniedTypes: findDeniedTypes(
      types.records,
      tree,
      selected.map(([, entry]) => entry),
    ),
  };
}

/** Leaves out a list that is itself a prefix, because the names of its elements are not below it. */
function selectCollections(types: StoredTypes, tree: KeyTree, prefixes: Prefixes | undefined): Collections {
  const isSelected = (name: string): boolean =>
    prefixes === undefined || listPrefixes(prefixes).some((prefix) => name !== prefix && isBelow(prefix, name));
  const collections = new Map<string, CollectionType>();
  for (const name of [...types.collections.keys()].filter(isSelected).sort(compare)) {
    const type = types.collectionTypeOf(name, tree);
    if (type) collections.set(name, type);
  }
  return collections;
}
