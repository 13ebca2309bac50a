/**
 * Types of the native addon of the npm package `zookeeper`, as far as zkd uses it. The package's own types are too
 * imprecise.
 */
import type { RawStat } from '../stat.js';

type NativeCallback<Response extends unknown[]> = (code: number, text: string, ...response: Response) => void;
/** `type` is -1 for a session event, which says nothing about the node. */
type WatchCallback = (type: number, state: number, path: string) => void;

/**
 * The library's requests. Each returns 0 if it was accepted; otherwise its callback is never called. All arguments are
 * required: the library converts undefined to a string, and aborts the process if a callback is not a function.
 * `a_get_acl` is left out on purpose: if it fails, it frees a list that does not exist, and the process ends with a
 * segmentation fault (`acl_completion` of 7.3.0).
 */
export interface NativeRequests {
  /** The session id, in hexadecimal without a prefix. Anybody who has it and the password can take over the session. */
  readonly client_id: string;
  readonly client_password: string;
  readonly timeout: number;
  /** The connection state: 0 if no session handle is open, and 3 while connected. */
  readonly state: number;
  a_get(path: string, watch: false, done: NativeCallback<[stat: RawStat | null, data: Buffer | null]>): number;
  aw_get(
    path: string,
    onEvent: WatchCallback,
    done: NativeCallback<[stat: RawStat | null, data: Buffer | null]>,
  ): number;
  a_exists(path: string, watch: false, done: NativeCallback<[stat: RawStat | null]>): number;
  aw_exists(path: string, onEvent: WatchCallback, done: NativeCallback<[stat: RawStat | null]>): number;
  a_get_children2(
    path: string,
    watch: false,
    done: NativeCallback<[names: string[] | null, stat: RawStat | null]>,
  ): number;
  aw_get_children2(
    path: string,
    onEvent: WatchCallback,
    done: NativeCallback<[names: string[] | null, stat: RawStat | null]>,
  ): number;
  a_create(path: string, data: Buffer, flags: number, done: NativeCallback<[path: string]>): number;
  a_create_ttl(path: string, data: Buffer, flags: number, ttlMs: number, done: NativeCallback<[path: string]>): number;
  a_set(path: string, data: Buffer, version: number, done: NativeCallback<[stat: RawStat | null]>): number;
  a_delete_(path: string, version: number, done: NativeCallback<[]>): number;
  a_sync(path: string, done: NativeCallback<[]>): number;
  add_auth(scheme: string, credential: string, done: NativeCallback<[]>): number;
}

/** The handle of one session. A second `init` aborts the process. */
export interface NativeClient {
  readonly native: NativeRequests;
  init(options: object): unknown;
  /** Closes the handle. Blocks for up to 1.5 s if the server does not respond. */
  close(): unknown;
  /** `close` passes the final state as its second argument: -112 expired, -113 credentials rejected. */
  on(event: 'connect' | 'connecting' | 'close', listener: (client: unknown, code?: number) => void): unknown;
  removeAllListeners(): unknown;
}

export interface NativeOptions {
  readonly connect: string;
  readonly timeout: number;
  readonly debug_level: number;
  readonly response_counter_limit: number;
  /** Set both to resume a session, and neither to open a new one. */
  readonly client_id?: string;
  readonly client_password?: string;
}

export type NativeClientClass = new (options: NativeOptions) => NativeClient;
