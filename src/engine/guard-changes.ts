/** Binds an engine to a condition, such as a lease, so that code which changes containers need not check it. */
import type { Engine, SwarmCalls } from './engine.js';

/** The calls that change no container, network or volume. Any other call counts as a change, including a command. */
const READING_CALLS: ReadonlySet<PropertyKey> = new Set<keyof Engine | keyof SwarmCalls>([
  'attachOutput',
  'close',
  'createsDependenciesFirst',
  'events',
  'exposesLoopbackPorts',
  'findChangeTime',
  'findContainer',
  'findContainerDomain',
  'findFile',
  'findFolder',
  'findImage',
  'findLinkTarget',
  'findLocalMounts',
  'findOwnContainer',
  'hasFile',
  'identify',
  'info',
  'keepsLoopbackNameServers',
  'listAttachments',
  'listContainers',
  'listEntries',
  'listHosts',
  'listImages',
  'listNetworks',
  'listProcesses',
  'listVolumes',
  'logs',
  'pullImage',
  'reachesTmpfs',
  'readClock',
  'readEntry',
  'readFile',
  'readFiles',
  'readProxies',
  'readSpec',
  'streamFiles',
]);

type Check = () => Promise<void> | void;

/** Returns an engine that runs `check` directly before each change. If the check fails, the call rejects unsent. */
export function guardChanges(engine: Engine, check: Check): Engine {
  return guardCalls(engine, check);
}

function guardCalls<Calls extends Engine | SwarmCalls>(calls: Calls, check: Check): Calls {
  return new Proxy(calls, {
    get(target, name): unknown {
      const member: unknown = Reflect.get(target, name);
      if (name === 'swarm') return guardCalls(member as SwarmCalls, check);
      if (typeof member !== 'function') return member;
      if (READING_CALLS.has(name)) return member.bind(target);
      return async (...args: unknown[]): Promise<unknown> => {
        await check();
        return Reflect.apply(member, target, args) as unknown;
      };
    },
  });
}
