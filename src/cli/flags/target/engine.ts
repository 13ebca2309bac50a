/**
 * Flags that select the container engine. Without them, zkd tries DOCKER_HOST, DOCKER_CONTEXT, the current docker
 * context, and then the local socket.
 */
import { string } from '@oclif/core/flags';
import type { EndpointOptions } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import type { Remote } from '../../../servers/remotes/index.js';

export const engineFlags = {
  'docker-host': string({
    char: 'H',
    env: 'ZKD_DOCKER_HOST',
    helpValue: 'URL',
    summary:
      'Container engine (unix://, tcp:// or ssh://), or a comma-separated list of swarm managers. Overrides DOCKER_HOST.',
    helpGroup: 'ENGINE',
  }),
  context: string({
    env: 'ZKD_CONTEXT',
    helpValue: 'NAME',
    summary: 'Docker context to use. Overrides DOCKER_CONTEXT.',
    helpGroup: 'ENGINE',
  }),
};

/** Parsed values of {@link engineFlags}. */
export interface EngineFlagValues {
  readonly 'docker-host'?: string;
  readonly context?: string;
  /** The value of `--timeout`, if the command has that flag. */
  readonly timeout?: number;
}

/**
 * Returns the selected engine. `--docker-host` on the command line overrides ZKD_CONTEXT, and `--context` overrides
 * ZKD_DOCKER_HOST. Throws `usage` if both flags are on the command line.
 */
export function engineChoice(flags: EngineFlagValues, isExplicit: (flag: string) => boolean): EndpointOptions {
  const isHostExplicit = isExplicit('docker-host');
  const isContextExplicit = isExplicit('context');
  if (isHostExplicit && isContextExplicit) throw new ZkdError('usage', '--docker-host cannot be used with --context');
  const dockerHost = isContextExplicit ? undefined : flags['docker-host'];
  const context = isHostExplicit ? undefined : flags.context;
  if (dockerHost !== undefined) return { dockerHost, ...(isHostExplicit ? {} : { source: 'ZKD_DOCKER_HOST' }) };
  if (context !== undefined) return { context, ...(isContextExplicit ? {} : { source: 'ZKD_CONTEXT' }) };
  return {};
}

/** Returns the engine that a remote has stored with `--docker`. */
export function engineOfRemote(remote: Remote | undefined): EndpointOptions | undefined {
  if (!remote?.docker) return undefined;
  const { 'docker-host': dockerHost, context } = remote.docker.engine;
  return { dockerHost, context, source: `remote "${remote.name}"` };
}

/** Describes an engine for the end of a target's name. Returns undefined if no flag selects one. */
export function describeEngine({ 'docker-host': host, context }: EngineFlagValues): string | undefined {
  if (host !== undefined) return `at ${host}`;
  return context === undefined ? undefined : `in Docker context "${context}"`;
}
