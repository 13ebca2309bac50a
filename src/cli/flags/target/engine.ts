/**
 * Flags that select the container engine. Without them, zkd tries DOCKER_HOST, DOCKER_CONTEXT, the current docker
 * context, and then the local socket.
 */
import { string } from '@oclif/core/flags';
import type { EndpointOptions } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';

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
