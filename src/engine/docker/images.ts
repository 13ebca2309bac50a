/** The Docker engine calls for images. */
import { ZkdError } from '../../errors.js';
import type { ImageCalls } from '../engine.js';
import type { CredentialLookup } from '../registry-credentials.js';
import type { DockerClient } from './client.js';
import { NO_CREDENTIALS } from './client.js';
import { EngineApiError } from './errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { DockerLink } from './link.js';
import { PullTracker, type PullMessage } from './pull-progress.js';
import { formatFilters, toImageSummary, toPullQuery, type DockerImage } from './resources.js';
import { readLines } from './streams.js';

/** Looks up the registry credentials for an image. It is called before each pull. */
export type FindCredentials = (reference: string, signal?: AbortSignal) => Promise<CredentialLookup>;

export const imageCalls = (link: DockerLink, findCredentials: FindCredentials): ImageCalls => ({
  async pullImage(reference, { signal, onRequest, onProgress } = {}) {
    const lookup = await findCredentials(reference, signal);
    const tracker = new PullTracker();
    const pull = async (docker: DockerClient): Promise<void> => {
      onRequest?.();
      const response = await docker
        .withSignal(signal)
        .createImage(lookup.credentials ?? NO_CREDENTIALS, toPullQuery(reference));
      for await (const line of readLines(response as AsyncIterable<Buffer>)) {
        const message = JSON.parse(line) as PullMessage;
        const { error, errorDetail } = message;
        // The engine sends status 200 before it starts the pull, so errors arrive in the stream.
        if (error !== undefined || errorDetail !== undefined)
          throw new EngineApiError(500, errorDetail?.message ?? error ?? '');
        onProgress?.(tracker.add(message));
      }
    };
    await link.attempt(`pull image "${reference}"`, pull, 'image-unavailable').catch((error: unknown) => {
      throw signal?.aborted === true
        ? pullCancelledError(reference, signal.reason)
        : withCredentialsHint(error, lookup);
    });
  },

  findImage: (reference) =>
    link.find(
      `inspect image "${reference}"`,
      async (docker) => {
        const image = toImageSummary((await docker.getImage(reference).inspect()) as DockerImage);
        // Podman leaves the health check out of its answer, although the image's containers get it.
        return docker.isPodman && !image.hasHealthCheck ? { ...image, hasHealthCheck: undefined } : image;
      },
      /no such image|invalid reference format/i,
    ),

  listImages: (labels) =>
    link.attempt('list images', async (docker) =>
      (await docker.listImages({ filters: formatFilters(labels) })).map(toImageSummary),
    ),
});

/** Returns the error for an aborted pull, which is the signal's own reason if that is a ZkdError. */
export function pullCancelledError(image: string, reason: unknown): ZkdError {
  if (reason instanceof ZkdError) return reason;
  const details = { reason: 'image-unavailable' as const, image };
  return new ZkdError('engine-unavailable', `The pull of image "${image}" was cancelled`, { cause: reason, details });
}

/** Matches the errors that may mean missing credentials. Registries often report an unknown image in the same way. */
const NEEDS_CREDENTIALS =
  /unauthorized|authentication required|no basic auth credentials|access (?:to the resource is )?denied|docker login|incorrect username or password/i;

/** The error code of registries for a rate limit. The containerd store reports the HTTP status or a sentence. */
const RATE_LIMIT = /toomanyrequests|too many requests|rate limit/i;

function describeLookup({ registry, credentials, problem, isFromVariable }: CredentialLookup): string {
  if (isFromVariable) return `zkd sent the credentials for ${registry} from DOCKER_AUTH_CONFIG`;
  if (!credentials) return `zkd has no credentials for ${registry}${problem === null ? '' : `: ${problem}`}`;
  return `zkd sent the credentials that are stored for ${registry}${problem === null ? '' : `; ${problem}`}`;
}

/**
 * If logging in could fix a failed pull, extends the error: it then suggests `docker login`, and says whether
 * credentials were sent.
 */
export function withCredentialsHint(error: unknown, lookup: CredentialLookup): unknown {
  const { registry, credentials, isFromVariable } = lookup;
  if (!(error instanceof ZkdError)) return error;
  const engineMessage = error.details['engine'];
  if (typeof engineMessage !== 'string') return error;
  const isRateLimit = RATE_LIMIT.test(engineMessage);
  if (!isRateLimit && !NEEDS_CREDENTIALS.test(engineMessage)) return error;
  const login = registry === 'docker.io' ? cmd`docker login` : cmd`docker login ${registry}`;
  const checkVariable = `Check the entry for ${registry} in DOCKER_AUTH_CONFIG, which overrides "docker login"`;
  const sent = describeLookup(lookup);
  // The command is part of the hint, because the warning about falling back after a failed pull shows no suggestions.
  const hint = isRateLimit && !credentials ? `${sent}; "${String(login)}" may raise the limit` : sent;
  return new ZkdError(error.code, `${error.message} (${hint})`, {
    cause: error,
    details: { ...error.details, engine: `${engineMessage} (${hint})` },
    suggestions: [isFromVariable ? checkVariable : login],
  });
}
