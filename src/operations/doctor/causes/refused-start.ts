/** Explains why the engine cannot start a stopped container. Pure. */
import { hasReason } from '../../../errors.js';
import { advice, cmd, inNewContainer, type Suggestion } from '../../../runtime/text/suggestion.js';
import { Unavailable, type ContainerRun } from '../../../servers/access/index.js';
import { quoteLog } from '../../../servers/server-log/index.js';
import type { Explanation } from '../checks/log.js';
import type { ServerFacts } from '../server-facts.js';

export const FULL_ENGINE_DISK: Explanation = {
  cause: "there is no space left on the engine's disk",
  fixes: [advice`Free up space on that disk, but do not prune volumes. To see what uses it: ${cmd`docker system df`}`],
};

/** The fixes do not include the start itself. */
export function explainRefusedStart({ runtime, files, containerStart }: ServerFacts): Explanation | undefined {
  if (runtime?.state !== 'stopped' || !runtime.container) return undefined;
  // The engine mounts a container to read its files, as it does to start it. On a full disk, it may log nothing.
  if (files?.copy instanceof Unavailable && hasReason(files.copy.cause, 'disk-full')) return FULL_ENGINE_DISK;
  const { startError } = runtime.container;
  if (!startError) return undefined;
  const cause = `the engine has refused its last start: "${quoteLog(shorten(startError.message))}"`;
  // The obstacles have a fix that names the holder of the port.
  const hasHolder = startError.reason === 'port-taken' && Boolean(containerStart?.takenPorts.length);
  return { cause, fixes: hasHolder ? [] : suggestRepair(runtime.container) };
}

/** Each layer of the engine adds a prefix, which would push the reason out of the quote. */
const shorten = (message: string): string =>
  message
    .replace(/^.*(?:start container process|on endpoint \S+ \(\w+\)): /, '')
    .replaceAll(/(?<=\b[\da-f]{12})[\da-f]{52}\b/g, '');

function suggestRepair({ startError }: ContainerRun): readonly Suggestion[] {
  const reason = startError?.reason;
  if (reason === 'disk-full') return FULL_ENGINE_DISK.fixes;
  if (reason === 'port-taken') return ['Stop the container or program that uses this port, if it still does'];
  // A container refers to its network by id, so a new network with the same name is not enough.
  if (reason === 'no-such-network')
    return [inNewContainer('Create its network if it is missing, and recreate the container with the same volumes')];
  return ["Correct what the engine's message names, unless you have done so since"];
}
