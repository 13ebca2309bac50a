/** Recognizes applications by the paths of their znodes. Pure. */
import type { Application, VitalZnode } from './application.js';
import { CLICKHOUSE } from './clickhouse.js';
import { KAFKA } from './kafka.js';
import { SOLR } from './solr.js';

/** To add an application, describe it in a file of its own, and list it here. */
export const APPLICATIONS = [KAFKA, SOLR, CLICKHOUSE] as const;

/** One Kafka cluster, one SolrCloud or one ClickHouse table. `root` is empty at the top of the tree. */
export interface Installation {
  readonly application: Application;
  readonly root: string;
}

/** A running process of an installation. `path` is that of its ephemeral znode. */
export interface LiveProcess extends Installation {
  readonly path: string;
  /** Whether `path` is instead the list of all processes, which may not be read. */
  readonly isUnverified?: boolean;
}

export interface VitalZnodeMatch extends Installation, Omit<VitalZnode, 'subject'> {
  readonly subject: string;
}

export const anyOf = (patterns: readonly RegExp[]): RegExp =>
  new RegExp(patterns.map(({ source }) => source).join('|'));

const SIGNS = APPLICATIONS.map((application) => {
  const anchors = application.anchors.map((anchor) => new RegExp(`${RegExp.escape(anchor)}$`));
  return { application, pattern: anyOf([...anchors, application.liveProcess]) };
});

const VITAL_ZNODES = APPLICATIONS.flatMap((application) =>
  application.vitalZnodes.map((znode) => ({ application, znode })),
);

// Almost no path matches, and a walk has millions of them, so one expression rejects them first.
const ANY_SIGN = anyOf(SIGNS.map(({ pattern }) => pattern));
const ANY_VITAL_ZNODE = anyOf(VITAL_ZNODES.map(({ znode }) => znode.path));

/** Returns the installation whose existence a znode shows. All paths in this file include any chroot. */
export function recognize(path: string): Installation | undefined {
  if (!ANY_SIGN.test(path)) return undefined;
  for (const { application, pattern } of SIGNS) {
    const match = pattern.exec(path);
    if (match) return { application, root: path.slice(0, match.index) };
  }
  return undefined;
}

/** Returns the processes that are registered with these ephemeral znodes. */
export const findLiveProcesses = (ephemeralPaths: readonly string[]): LiveProcess[] =>
  ephemeralPaths.flatMap((path) => {
    const installation = recognize(path);
    return installation?.application.liveProcess.test(path) ? [{ ...installation, path }] : [];
  });

/** Returns what would depend on a znode. Other programs use such names too, so the installation may not exist. */
export function matchVitalZnode(path: string): VitalZnodeMatch | undefined {
  if (!ANY_VITAL_ZNODE.test(path)) return undefined;
  for (const { application, znode } of VITAL_ZNODES) {
    const match = znode.path.exec(path);
    if (!match) continue;
    const root = path.slice(0, match.index);
    return { ...znode, application, root, subject: znode.subject(match[1] ?? '', root) };
  }
  return undefined;
}

export const isDeleteRequest = (path: string): boolean => matchVitalZnode(path)?.isDeleteRequest === true;

/** Returns the applications with these names, each of them once. */
export function applicationsNamed(names: Iterable<string>): Application[] {
  const distinct = new Set(names);
  return APPLICATIONS.filter(({ name }) => distinct.has(name));
}

export const keyOf = ({ application, root }: Installation): string => `${application.name} ${root}`;
