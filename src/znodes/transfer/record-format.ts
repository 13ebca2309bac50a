/** The format of `znode export`, as described in `docs/reference/export-format.md`. Pure. */
import { isUtf8 } from 'node:buffer';
import { ZkdError } from '../../errors.js';
import { formatJson } from '../../runtime/text/encode-text.js';
import { isObject, newerFormatError } from '../../runtime/stored-format.js';
import { checkPath, NULL_DATA, OPEN_ACL, type AclEntry, type NodeKind, type Stat } from '../../zookeeper/index.js';

/** One node of a tree, from a session or an export. */
export interface TreeRecord {
  /** The path relative to the root of the tree, which is `/`. */
  readonly path: string;
  /** The data, or null if it could not be read. */
  readonly data: Buffer | null;
  /** The ACL, or null if it could not be read completely. */
  readonly acl: readonly AclEntry[] | null;
  /** The kind of node. It is null, like `stat`, if no part of the node could be read. */
  readonly kind: NodeKind | null;
  readonly ttlMs: number | null;
  readonly stat: RecordStat | null;
  /** The number of the next sequential child. Absent if it is 0 or unknown. */
  readonly nextSequence?: number;
}

export type RecordStat = Pick<Stat, 'czxid' | 'mzxid' | 'version' | 'aversion' | 'mtime' | 'ephemeralOwner'>;

/** An ancestor of a tree's root. Its ACL is null if it could not be read, and may have masked ids. */
export interface SourceParent {
  readonly path: string;
  readonly acl: readonly AclEntry[] | null;
  readonly nextSequence: number;
}

export interface TreeHeader {
  readonly root: string;
  /** The ancestors from the top down. The list is empty for an export of version 1. */
  readonly parents: readonly SourceParent[];
  readonly exportedAt: string;
  /** The ensemble's latest zxid before the export; null if unknown. */
  readonly firstZxid: string | null;
  /** Whether the file contains ephemeral nodes. */
  readonly ephemerals: boolean;
}

export interface TreeEnd {
  readonly nodes: number;
  /** Number of nodes that could not be read completely. */
  readonly denied: number;
  /** The zxid of the newest change among the nodes; null if there are none. */
  readonly newestZxid: string | null;
  /** The ensemble's latest zxid after the export; null if unknown. */
  readonly lastZxid: string | null;
}

export type TreeLine =
  | ({ readonly type: 'header' } & TreeHeader)
  | { readonly type: 'node'; readonly record: TreeRecord }
  | ({ readonly type: 'end' } & TreeEnd);

/** A sentinel for empty data in an export that does not state whether the data was null. Compare it with `===`. */
export const EMPTY_OR_NULL: Buffer = Buffer.alloc(0);

export const FORMAT = 'zkd-znodes';
/** Version 2 has added `parents`. */
const VERSION = 2;

export function formatHeader({ root, exportedAt, firstZxid, ephemerals, parents }: TreeHeader): string {
  return formatJson({ format: FORMAT, version: VERSION, root, exportedAt, firstZxid, ephemerals, parents });
}

const OPEN_ACL_JSON = formatJson(OPEN_ACL);

/** Formats a record field by field, which takes half as long as formatting an object. */
export function formatRecord({ path, data, acl, kind, ttlMs, stat, nextSequence }: TreeRecord): string {
  const aclJson = acl === OPEN_ACL ? OPEN_ACL_JSON : formatJson(acl);
  const counter = nextSequence === undefined ? '' : `,"nextSequence":${nextSequence}`;
  const metadata = `"acl":${aclJson},"kind":${quoteWord(kind)},"ttlMs":${ttlMs}${counter}`;
  return `{"path":${formatJson(path)},${formatData(data)},${metadata},"stat":${stat && formatStat(stat)}}`;
}

function formatData(data: Buffer | null): string {
  if (data === null) return '"data":null';
  if (data.length === 0) return `"data":"","isNull":${data === NULL_DATA}`;
  return isUtf8(data) ? `"data":${formatJson(data.toString())}` : `"base64":"${data.toString('base64')}"`;
}

function formatStat({ czxid, mzxid, version, aversion, mtime, ephemeralOwner }: RecordStat): string {
  const zxids = `"czxid":"${czxid}","mzxid":"${mzxid}"`;
  const versions = `"version":${version},"aversion":${aversion}`;
  return `{${zxids},${versions},"mtime":"${mtime}","ephemeralOwner":${quoteWord(ephemeralOwner)}}`;
}

/** Formats a value that zkd has produced itself, and that needs no escapes. */
const quoteWord = (word: string | null): string => (word === null ? 'null' : `"${word}"`);

export function formatEnd({ nodes, denied, newestZxid, lastZxid }: TreeEnd): string {
  return formatJson({ end: true, nodes, denied, newestZxid, lastZxid });
}

const LIST_PROBLEM = 'starts a list: use one document per line, as "jq -c .[]" prints them';

/** Parses a line. Throws `usage` with the number of the line and what is wrong with it. */
export function parseLine(text: string, lineNumber: number): TreeLine {
  const fail = (problem: string): never => {
    throw invalidExportError(`Line ${lineNumber} of the export ${problem}`, lineNumber);
  };
  let line: unknown;
  try {
    line = JSON.parse(text);
  } catch {
    if (/^\s*\[/.test(text)) return fail(LIST_PROBLEM);
    if (/^\s*{\s*$/.test(text)) return fail('starts a record that spans several lines: use "jq -c ."');
    return fail('is not JSON');
  }
  if (!isObject(line)) return fail(Array.isArray(line) ? LIST_PROBLEM : 'is not a JSON object');
  if (lineNumber === 1) return parseHeader(line, fail);
  if (line['end'] === true) return parseEnd(line, fail);
  return { type: 'node', record: parseRecord(line, fail) };
}

export function invalidExportError(message: string, line: number): ZkdError {
  return new ZkdError('usage', message, { details: { reason: 'invalid-export', line } });
}

type Fail = (problem: string) => never;
type Fields = Readonly<Record<string, unknown>>;

const KINDS: readonly unknown[] = ['persistent', 'ephemeral', 'container', 'ttl'] satisfies NodeKind[];
const PERMISSIONS: readonly unknown[] = ['read', 'write', 'create', 'delete', 'admin'];
const HEX_PATTERN = /^0x[0-9a-f]+$/;

const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;
const isCounter = (value: unknown): value is number => isCount(value) && value < 2 ** 31;
const isZxid = (value: unknown): value is string => typeof value === 'string' && HEX_PATTERN.test(value);
const isZxidOrNull = (value: unknown): value is string | null => value === null || isZxid(value);

function parseHeader(line: Fields, fail: Fail): TreeLine {
  const { format, version, root, exportedAt, firstZxid, ephemerals, parents = [] } = line;
  if (format !== FORMAT) return fail(`is not the header of a zkd export ("format":"${FORMAT}")`);
  if (!isCount(version) || version < 1 || version > VERSION) {
    const newer = newerFormatError('it', { version, known: VERSION });
    const hint = newer ? `: ${newer.message}` : '';
    return fail(`has format version ${JSON.stringify(version)}; this zkd reads 1 to ${VERSION}${hint}`);
  }
  if (
    typeof root !== 'string' ||
    typeof exportedAt !== 'string' ||
    !isZxidOrNull(firstZxid) ||
    typeof ephemerals !== 'boolean'
  )
    return fail('is an incomplete header');
  const header = { root: parsePath(root, fail), exportedAt, firstZxid, ephemerals };
  return { type: 'header', ...header, parents: parseParents(parents, fail) };
}

function parseParents(parents: unknown, fail: Fail): SourceParent[] {
  if (!Array.isArray(parents)) return fail('has invalid "parents"');
  return parents.map((parent: unknown) => {
    if (!isObject(parent) || typeof parent['path'] !== 'string') return fail('has invalid "parents"');
    const { path, acl, nextSequence } = parent;
    if (!isCounter(nextSequence)) return fail('has an invalid "nextSequence"');
    return { path: parsePath(path, fail), acl: acl === null ? null : parseAcl(acl, fail), nextSequence };
  });
}

function parseEnd({ nodes, denied, newestZxid, lastZxid }: Fields, fail: Fail): TreeLine {
  if (!isCount(nodes) || !isCount(denied) || !isZxidOrNull(newestZxid) || !isZxidOrNull(lastZxid))
    return fail('is an incomplete last line');
  return { type: 'end', nodes, denied, newestZxid, lastZxid };
}

function parseRecord(line: Fields, fail: Fail): TreeRecord {
  const { path, data, acl, kind, ttlMs, stat, nextSequence = 0 } = line;
  if (typeof path !== 'string') return fail('has no path');
  const isUnreadable = data === null && kind === null && stat === null;
  if (!isUnreadable && !KINDS.includes(kind)) return fail(`has an invalid "kind": ${JSON.stringify(kind)}`);
  const hasValidTtl = typeof ttlMs === 'number' ? kind === 'ttl' && isTtl(ttlMs) : kind !== 'ttl';
  if (!hasValidTtl) return fail('has no valid "ttlMs"');
  if (!isCounter(nextSequence)) return fail('has an invalid "nextSequence"');
  return {
    path: parsePath(path, fail),
    data: parseData(line, fail),
    acl: acl === null ? null : parseAcl(acl, fail),
    kind: kind as NodeKind | null,
    ttlMs: typeof ttlMs === 'number' ? ttlMs : null,
    stat: isUnreadable ? null : parseStat(stat, fail),
    ...(nextSequence > 0 && { nextSequence }),
  };
}

const isTtl = (value: number): boolean => Number.isInteger(value) && value >= 1 && value < 2 ** 31;

function parsePath(path: string, fail: Fail): string {
  try {
    return checkPath(path);
  } catch {
    return fail(`has an invalid "path": ${JSON.stringify(path)}`);
  }
}

function parseData({ data, base64, isNull }: Fields, fail: Fail): Buffer | null {
  if (isNull !== undefined && typeof isNull !== 'boolean') return fail('has an invalid "isNull"');
  if (data === '' && base64 === undefined && isNull !== false) return isNull ? NULL_DATA : EMPTY_OR_NULL;
  if (data === null && base64 === undefined) return null;
  if (typeof data === 'string' && base64 === undefined) return Buffer.from(data);
  if (typeof base64 !== 'string' || data !== undefined) return fail('must have either "data" or "base64"');
  const bytes = Buffer.from(base64, 'base64');
  return bytes.toString('base64') === base64 ? bytes : fail('has an invalid "base64"');
}

function parseAcl(acl: unknown, fail: Fail): readonly AclEntry[] {
  if (!Array.isArray(acl)) return fail('has no "acl"');
  // Earlier releases exported the open znodes of ClickHouse Keeper like this.
  if (acl.length === 0) return OPEN_ACL;
  return acl.map((entry: unknown) => {
    if (!isObject(entry)) return fail('has an invalid "acl"');
    const { scheme, id, permissions } = entry;
    const isComplete = typeof scheme === 'string' && typeof id === 'string' && Array.isArray(permissions);
    if (!isComplete || !permissions.every((permission) => PERMISSIONS.includes(permission)))
      return fail('has an invalid "acl"');
    return { scheme, id, permissions: permissions as AclEntry['permissions'] };
  });
}

function parseStat(stat: unknown, fail: Fail): RecordStat {
  if (!isObject(stat)) return fail('has no "stat"');
  const { czxid, mzxid, version, aversion, mtime, ephemeralOwner } = stat;
  const isComplete =
    isZxid(czxid) &&
    isZxid(mzxid) &&
    Number.isInteger(version) &&
    Number.isInteger(aversion) &&
    typeof mtime === 'string';
  if (!isComplete || !isZxidOrNull(ephemeralOwner)) return fail('has an incomplete "stat"');
  return { czxid, mzxid, version: version as number, aversion: aversion as number, mtime, ephemeralOwner };
}
