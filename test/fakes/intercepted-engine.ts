/** Wraps an engine, so that a test can count, delay or fail its calls. */
import type { Engine, ExecOptions } from '../../src/engine/index.js';

/**
 * Called before every call that returns a promise; `index` counts from 1. If it rejects, the call rejects too.
 */
export type Interceptor = (call: {
  readonly index: number;
  readonly method: string;
  readonly args: readonly unknown[];
}) => void | Promise<void>;

/** Whether a call only reads: a zkd killed before it leaves the same state as one killed before the next call. */
export const isReadOnlyCall = (method: string): boolean => /^(info$|identify$|exposes|find|list|read)/.test(method);

/** Whether a call lists the files of a running member. That is an exec, but it only reads. */
export const isListing = (method: string, [, options]: readonly unknown[]): boolean =>
  method === 'exec' && (options as ExecOptions).command.join(' ').includes('/conf/zkd-progress');

export function interceptEngine(engine: Engine, interceptor: Interceptor): Engine {
  let index = 0;
  return new Proxy(engine, {
    get(target, property) {
      const value: unknown = Reflect.get(target, property, target);
      if (typeof value !== 'function' || typeof property !== 'string') return value;
      const method = value.bind(target) as (...args: unknown[]) => unknown;
      if (['logs', 'events', 'streamFiles', 'listEntries', 'close'].includes(property)) return method;
      return async (...args: unknown[]): Promise<unknown> => {
        index += 1;
        await interceptor({ index, method: isListing(property, args) ? 'listRunningFiles' : property, args });
        return method(...args);
      };
    },
  });
}

/** Whether the call only serves to copy a saved record into the members' volumes. */
export function copiesRecord({ args }: { readonly args: readonly unknown[] }): boolean {
  const text = JSON.stringify(args);
  // A new member gets the record together with its configuration.
  return /-settings-0"|\/zkd-record"|\.volumes-/.test(text) && !text.includes('/conf/zoo.cfg"');
}
