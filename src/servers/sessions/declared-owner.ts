/**
 * Writes and reads the description of the zkd process that zkd stores in its own znodes. The description identifies the
 * owner regardless of where the connection comes from. It is JSON with the single field `zkd`. Other implementations of
 * the recipes treat it as plain data.
 */
import { hostname } from 'node:os';
import type { ZkdError } from '../../errors.js';
import { findOwnContainerId } from '../../runtime/process/own-container.js';
import { newerFormatError } from '../../runtime/stored-format.js';
import type { DeclaredOwner } from './owner.js';

/** The variables in which CI systems provide the URL of the running job. */
const JOB_VARIABLES = ['CI_JOB_URL', 'BUILDKITE_BUILD_URL', 'CIRCLE_BUILD_URL', 'BUILD_URL'] as const;

/** Version 2 has added `outerSession` and `jobContainer`. A description without them is still written as version 1. */
const FORMAT_VERSION = 2;

type Environment = Readonly<Record<string, string | undefined>>;

/** What the znodes of a lock say besides the description of the process. */
interface LockFields extends Pick<DeclaredOwner, 'outerSession' | 'jobContainer'> {
  /** The number of permits, if the node belongs to a semaphore. */
  readonly permits?: number;
  /** The minimum time for which the lock is held. */
  readonly atLeastMs?: number;
}

/**
 * Returns node data that describes this process. The command that zkd runs is omitted, because its arguments may be
 * secret.
 */
export function declareSelf(env: Environment, fields: LockFields = {}): Buffer {
  const declaration: DeclaredOwner = {
    host: hostname(),
    pid: process.pid,
    container: findOwnContainerId() ?? null,
    job: findJobUrl(env),
  };
  const version = (fields.outerSession ?? fields.jobContainer) === undefined ? 1 : FORMAT_VERSION;
  return Buffer.from(JSON.stringify({ zkd: { ...declaration, ...fields, version } }));
}

/** Parses what {@link declareSelf} wrote. Returns null for anything else, and for the format of a newer zkd. Pure. */
export function readDeclaration(data: Uint8Array): DeclaredOwner | null {
  const declaration = readSupportedFields(data);
  if (!declaration) return null;
  const { host, pid, container, job } = declaration;
  const outerSession = textOrNull(declaration['outerSession']);
  const jobContainer = textOrNull(declaration['jobContainer']);
  return {
    host: textOrNull(host),
    pid: numberOrNull(pid),
    container: textOrNull(container),
    job: textOrNull(job),
    ...(outerSession !== null && { outerSession }),
    ...(jobContainer !== null && { jobContainer }),
  };
}

/**
 * Returns the number of permits that the holder of a lease assumes its semaphore to have, or null if the data does not
 * contain that number. Pure.
 */
export const readPermits = (data: Uint8Array): number | null => numberOrNull(readSupportedFields(data)?.['permits']);

/** Returns the minimum time for which a lock is held, or null if the data does not contain it. Pure. */
export const readMinimumHoldMs = (data: Uint8Array): number | null =>
  numberOrNull(readSupportedFields(data)?.['atLeastMs']);

/** Returns an error if a newer zkd wrote the owner information in "`node`"; undefined otherwise. Pure. */
export const newerDeclarationError = (node: string, data: Uint8Array): ZkdError | undefined =>
  newerFormatError(
    `The owner information in "${node}"`,
    { version: parseFields(data)?.['version'], known: FORMAT_VERSION },
    { node },
  );

const readSupportedFields = (data: Uint8Array): Record<string, unknown> | null =>
  newerDeclarationError('', data) ? null : parseFields(data);

function parseFields(data: Uint8Array): Record<string, unknown> | null {
  const text = Buffer.from(data).toString();
  if (!text.startsWith('{"zkd":')) return null;
  try {
    const { zkd } = JSON.parse(text) as { readonly zkd?: unknown };
    return typeof zkd === 'object' && zkd !== null ? (zkd as Record<string, unknown>) : null;
  } catch {
    return null;
  }
}

const numberOrNull = (value: unknown): number | null => (Number.isInteger(value) ? Number(value) : null);
const textOrNull = (value: unknown): string | null => (typeof value === 'string' && value !== '' ? value : null);

function findJobUrl(env: Environment): string | null {
  const { GITHUB_SERVER_URL, GITHUB_REPOSITORY, GITHUB_RUN_ID } = env;
  if (GITHUB_SERVER_URL && GITHUB_REPOSITORY && GITHUB_RUN_ID)
    return `${GITHUB_SERVER_URL}/${GITHUB_REPOSITORY}/actions/runs/${GITHUB_RUN_ID}`;
  const url = JOB_VARIABLES.map((name) => env[name]).find((value) => value !== undefined && value !== '');
  return url === undefined ? null : withoutCredentials(url);
}

/** Removes the user information and the query from a URL, because some CI systems put a token there. */
const withoutCredentials = (url: string): string => url.replace(/^(\w+:\/\/)[^/@]*@/, '$1').replace(/\?.*$/s, '');
