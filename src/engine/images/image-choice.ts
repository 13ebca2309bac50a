/**
 * Chooses the image of an ensemble, a balancer or an application. If the user specifies an image, the command uses it
 * or fails. Only a default image falls back, with a warning, to an image that `bin/setup` has built.
 */
import { existsSync } from 'node:fs';
import type { Engine, ImageSummary } from '../index.js';
import { messageOf, ZkdError } from '../../errors.js';
import { step, type StepObserver } from '../../runtime/step-observer.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import { findBuiltImage, type BuiltImage, type BuiltImages } from './built-image.js';
import { tryPull, type PullRequest } from './pull-image.js';
import { DEFAULT_IMAGE, IMAGE_VERSION_LABEL } from './zookeeper-image.js';

/** The image that was chosen. An ensemble stores it in its record. */
export interface ImageChoice {
  /** The requested reference, or the default. */
  readonly wanted: string;
  /** The reference in use. It differs from `wanted` if the default image was not available. */
  readonly used: string;
  readonly id: string;
  /** The release of ZooKeeper. Only this field shows it after the engine has dropped the image. */
  readonly release?: string;
  /** The id of the ensemble's previous image, if this one was chosen because the engine had dropped that. */
  readonly replacesDropped?: string;
  /** The digest reference by which all hosts of a swarm can pull exactly this image. */
  readonly everywhere?: string;
}

export type PullPolicy = 'missing' | 'always' | 'never';

/** A default image, and the built images that can replace it. */
interface ImagePreset extends BuiltImages {
  readonly reference: string;
}

export interface ImageRequest {
  /** The image that the user specified, or undefined for the default. */
  readonly explicitImage: string | undefined;
  /** The default image and its fallbacks. If absent, ZooKeeper's are used. */
  readonly preset?: ImagePreset;
  readonly pull: PullPolicy;
  readonly signal: AbortSignal;
  /** Receives the progress of the pull, and the warning about a fallback. */
  readonly observer: StepObserver;
  /** The suggestions for an unavailable image. The default suggests --image. */
  readonly suggestions?: readonly Suggestion[];
  /** Throws if the image cannot be used. */
  check?(reference: string, image: ImageSummary): void;
}

/**
 * Finds or pulls the image. If there is no fallback image, zkd sets no time limit for the pull. Rejects with
 * `engine-unavailable` and the engine's reason if the image is not available.
 */
export async function chooseImage(engine: Engine, request: ImageRequest): Promise<ImageChoice> {
  const preset = request.preset ?? zooKeeperPreset();
  const reference = request.explicitImage ?? preset.reference;
  const accept = (image: ImageSummary): ImageChoice => {
    request.check?.(reference, image);
    return { wanted: reference, used: reference, id: image.id };
  };
  const local = request.pull === 'always' ? undefined : await engine.findImage(reference);
  if (local) return accept(local);
  const mayFallBack = request.explicitImage === undefined && request.pull !== 'always';
  const fallback = mayFallBack ? await findBuiltImage(engine, preset) : undefined;
  const failure =
    request.pull === 'never' ? pullForbiddenError(reference) : await pull(engine, reference, fallback, request);
  if (failure === undefined) {
    const pulled = await engine.findImage(reference);
    if (pulled) return accept(pulled);
  }
  if (fallback) {
    const used = fallback.reference;
    request.observer.warn(`Image ${reference} is not available (${summarizeReason(failure)}); using ${used} instead`);
    return { wanted: reference, used, id: fallback.id };
  }
  throw new ZkdError('engine-unavailable', `Image "${reference}" is not available: ${reasonOf(failure)}`, {
    suggestions: [
      ...(failure instanceof ZkdError ? failure.suggestions : []),
      ...(request.suggestions ?? ['Run the same command with --image REFERENCE']),
      ...(mayFallBack && canSetupProvideImage(engine, request.pull) ? ['Run bin/setup --yes in a clone of zkd'] : []),
    ],
    details: { reason: 'image-unavailable', image: reference },
  });
}

/**
 * Returns whether `bin/setup` could provide a default image. That script tries to pull the image, too, and can build it
 * only on Debian and Ubuntu.
 */
function canSetupProvideImage(engine: Engine, policy: PullPolicy): boolean {
  if (engine.endpoint.kind === 'ssh') return false;
  return policy === 'never' || (process.platform === 'linux' && existsSync('/etc/debian_version'));
}

export function zooKeeperPreset(): ImagePreset {
  // With this variable, `bin/setup` builds into another repository.
  const configured = process.env['ZKD_IMAGE_REPOSITORY'];
  const repositories = configured ? ['zkd/zookeeper', configured] : ['zkd/zookeeper'];
  return { reference: DEFAULT_IMAGE, repositories, versionLabel: IMAGE_VERSION_LABEL };
}

const pullForbiddenError = (reference: string): ZkdError =>
  new ZkdError(
    'engine-unavailable',
    'it is not on this engine, and pulling is disabled (--pull or ZKD_PULL is "never")',
    {
      details: { image: reference },
    },
  );

/** Returns the engine's own message if there is one. */
function reasonOf(failure: unknown): string {
  if (failure === undefined) return 'the engine did not find it after the pull';
  const engineMessage = failure instanceof ZkdError ? failure.details['engine'] : undefined;
  return typeof engineMessage === 'string' ? engineMessage : messageOf(failure);
}

/** Matches the errors for an unreachable registry, but not a proxy. bin/lib/setup/pull.js has a copy. */
const UNREACHABLE_REGISTRY = /^(?!.*proxyconnect).*(dial tcp|no such host|while waiting for connection)/is;

/** Returns the reason for a warning. Only a network error is shortened, because others can include advice. */
function summarizeReason(failure: unknown): string {
  const reason = reasonOf(failure);
  return UNREACHABLE_REGISTRY.test(reason) ? 'registry unreachable' : reason;
}

/** Pulls the image, and reports that as a step. Returns the error if the pull fails. */
async function pull(
  engine: Engine,
  reference: string,
  fallback: BuiltImage | undefined,
  { observer, signal }: ImageRequest,
): Promise<unknown> {
  const stepName = `pull image ${reference}`;
  const request: PullRequest = {
    reference,
    hasFallback: fallback !== undefined,
    signal,
    onProgress: (note) => observer.update(stepName, note),
  };
  return step({ observer, signal }, stepName, () => tryPull(engine, request), {
    isSuccess: (failure) => failure === undefined,
    isOptional: request.hasFallback,
    // Without a fallback, the error of the command has the reason.
    note: (failure) => (failure !== undefined && fallback ? reasonOf(failure) : undefined),
  });
}
