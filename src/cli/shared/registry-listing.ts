/** Lists the registered containers for a command, and reports the problems of their records. */
import type { ZkdError } from '../../errors.js';
import {
  listRegistrations,
  type EngineView,
  type Explanation,
  type Registrations,
  type RegistryQuery,
} from '../../services/registry/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { setExitCode } from '../exit-code.js';
import type { Output } from '../output/output.js';

/** The registrations, and the containers of the engine if it is available. */
export interface RegistryListing extends Pick<Registrations, 'registrations' | 'denied'> {
  readonly view: EngineView | undefined;
}

/** Reads the registry while the engine is being read. Without a view, the registrations have no container states. */
export async function readListing(
  session: ZooKeeperSession,
  query: RegistryQuery,
  view: Promise<EngineView | undefined>,
  output: Output,
): Promise<RegistryListing> {
  const registrations = await listRegistrations(session, query, view);
  reportProblems(registrations, output);
  return { ...registrations, view: await view };
}

/** Prints the warnings about the records. If some cannot be read, the exit code becomes `partial`. */
export function reportProblems({ warnings, denied }: Pick<Registrations, 'warnings' | 'denied'>, output: Output): void {
  for (const warning of warnings) output.printWarningOnce(warning);
  for (const path of denied) output.printWarningOnce(`"${path}" is not shown: its ACL denies access`);
  if (denied.length > 0) setExitCode('partial');
}

/** Adds the unregistered containers to an error, and suggests an agent if they have none. */
export function withExplanation(error: ZkdError, { unregistered, startAgent }: Explanation): ZkdError {
  if (unregistered.length === 0) return error;
  const suggestions = startAgent ? [startAgent, ...error.suggestions] : error.suggestions;
  return error.with({ suggestions, details: { unregistered } });
}
