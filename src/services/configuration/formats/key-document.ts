/** Arranges keys as the nested objects and lists of a JSON or YAML file. Pure. */
import { compare } from '../../../runtime/compare.js';
import { partsOf } from '../store/keys.js';
import type { Collections, CollectionType } from '../store/types.js';

export type DocumentNode<Value> =
  | { readonly kind: 'value'; readonly value: Value }
  | { readonly kind: 'list'; readonly elements: readonly DocumentNode<Value>[] }
  | { readonly kind: 'object'; readonly fields: readonly Field<Value>[] };

export interface Field<Value> {
  readonly name: string;
  readonly node: DocumentNode<Value>;
  /** The position of the field's first key among all keys. */
  readonly position: number;
}

interface Branch<Value> {
  readonly position: number;
  value?: Value;
  collection?: CollectionType;
  children?: Map<string, Branch<Value>>;
}

export interface DocumentOptions {
  /** Whether a list with a gap keeps its brackets. Otherwise, the elements after the gap move up. */
  readonly keepsIndexes?: boolean;
}

/** Builds the document of sorted keys. Keys such as `hosts[0]` become a list only if `collections` has that list. */
export function buildDocument<Value extends object>(
  values: ReadonlyMap<string, Value>,
  collections: Collections,
  options: DocumentOptions = {},
): DocumentNode<Value> {
  const root: Branch<Value> = { position: 0 };
  const names = [...values.keys(), ...collections.keys()];
  if (collections.size > 0) names.sort(compare);
  for (const [position, name] of names.entries()) {
    let branch = root;
    for (const part of partsOf(name)) {
      branch.children ??= new Map();
      branch = branch.children.getOrInsertComputed(part, () => ({ position }));
    }
    branch.value = values.get(name);
    branch.collection = collections.get(name);
  }
  return { kind: 'object', fields: fieldsOf(root, options) };
}

/** A key cannot be both a value and an object, so its children are then written next to it: `db` and `db.url`. */
function fieldsOf<Value>(
  { children = new Map() }: Branch<Value>,
  options: DocumentOptions,
  prefix = '',
): Field<Value>[] {
  const lists = new Lists<Value>(children, options);
  const fieldsOfChild = (name: string, branch: Branch<Value>): Field<Value>[] => {
    if (lists.isElement(name)) return [];
    const { value, position } = branch;
    const fullName = `${prefix}${name}`;
    if (value !== undefined) {
      const field: Field<Value> = { name: fullName, node: { kind: 'value', value }, position };
      return branch.children ? [field, ...fieldsOf(branch, options, `${fullName}.`)] : [field];
    }
    const isBrokenList = branch.collection === 'list' && !branch.children && !lists.isList(name);
    return isBrokenList ? [] : [{ name: fullName, node: lists.nodeOf(name, branch), position }];
  };
  return Array.from(children).flatMap(([name, branch]) => fieldsOfChild(name, branch));
}

const ELEMENT_INDEX = /\[(0|[1-9]\d{0,8})\]$/;

/** The lists among the children of one branch, where an element is a sibling of its list. */
class Lists<Value> {
  readonly #siblings: ReadonlyMap<string, Branch<Value>>;
  readonly #options: DocumentOptions;
  readonly #elements = new Map<string, { readonly name: string; readonly index: number }[]>();
  readonly #listsByElement = new Map<string, string>();
  readonly #isList = new Map<string, boolean>();

  constructor(siblings: ReadonlyMap<string, Branch<Value>>, options: DocumentOptions) {
    this.#siblings = siblings;
    this.#options = options;
    for (const name of siblings.keys()) {
      const match = ELEMENT_INDEX.exec(name);
      const list = name.slice(0, match?.index);
      if (!match || siblings.get(list)?.collection !== 'list') continue;
      this.#elements.getOrInsert(list, []).push({ name, index: Number(match[1]) });
      this.#listsByElement.set(name, list);
    }
  }

  /** Whether a name is written as a list. Its keys keep their brackets if other keys leave no place for one of them. */
  isList(name: string): boolean {
    return this.#isList.getOrInsertComputed(name, () => {
      const branch = this.#siblings.get(name);
      if (branch?.collection !== 'list' || branch.value !== undefined || branch.children) return false;
      const elements = this.#elements.get(name) ?? [];
      const hasGap = elements.some(({ index }) => index >= elements.length);
      if (hasGap && this.#options.keepsIndexes) return false;
      return elements.every((element) => this.#isSingleNode(element.name));
    });
  }

  isElement(name: string): boolean {
    const list = this.#listsByElement.get(name);
    return list !== undefined && this.isList(list);
  }

  /** Returns the node of a sibling. */
  nodeOf(name: string, branch: Branch<Value>): DocumentNode<Value> {
    if (branch.value !== undefined) return { kind: 'value', value: branch.value };
    if (branch.collection !== 'list' || !this.isList(name))
      return { kind: 'object', fields: fieldsOf(branch, this.#options) };
    const ordered = this.#elements.get(name)?.toSorted((a, b) => a.index - b.index) ?? [];
    const elements = ordered.map((element) => this.nodeOf(element.name, this.#siblings.get(element.name) ?? branch));
    return { kind: 'list', elements };
  }

  #isSingleNode(name: string): boolean {
    if (this.#elements.has(name)) return this.isList(name);
    const branch = this.#siblings.get(name);
    return branch?.value === undefined || branch.children === undefined;
  }
}
