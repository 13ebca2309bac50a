// The engine's calls for images. `host` is the URL of the engine.
import { Readable } from 'node:stream';
import { EngineError, request, streamEvents } from './api.js';

const TAR = 'application/x-tar';
/** Once a pull has started, the engine may extract a large layer for a while without reporting it. */
const STALLED_PULL_TIMEOUT_MS = 120_000;

/** @param {unknown} error */
function ignoreNotFound(error) {
  if (!(error instanceof EngineError && error.status === 404)) throw error;
}

/**
 * @param {string} host
 * @param {string} image
 */
const inspectImage = (host, image) => request(host, 'GET', `/images/${image}/json`).catch(ignoreNotFound);

/**
 * Splits a reference into repository and tag or digest. Without a tag, the engine would pull all of them.
 * @param {string} image
 */
function parseReference(image) {
  const match = /^(.+)@(.+)$/.exec(image) ?? /^(.+):([^/]+)$/.exec(image);
  return match ? { repository: match[1], tag: match[2] } : { repository: image, tag: 'latest' };
}

/**
 * Returns the labels of an image, or undefined if the image does not exist.
 * @param {string} host
 * @param {string} image
 * @returns {Promise<Record<string, string> | undefined>}
 */
export async function findLabels(host, image) {
  const found = await inspectImage(host, image);
  if (!found) return undefined;
  return found.Config.Labels ?? {};
}

/**
 * Checks whether a container can be created from the image.
 * @param {string} host
 * @param {string} image
 */
export async function isUsable(host, image) {
  const body = Readable.from([JSON.stringify({ Image: image, Cmd: ['true'], NetworkDisabled: true })]);
  try {
    const { Id } = await request(host, 'POST', '/containers/create', { body, type: 'application/json' });
    await request(host, 'DELETE', `/containers/${Id}?v=1&force=1`);
    return true;
  } catch {
    return false;
  }
}

/**
 * Pulls an image without credentials. Like `docker pull`, it has no time limit, unless `startTimeoutMs` is set: then it
 * fails if the pull does not start in that time, or stalls later.
 * @param {string} host
 * @param {string} image
 * @param {{ startTimeoutMs?: number, onEvent?: (event: object) => void }} [options]
 */
export async function pullImage(host, image, { startTimeoutMs, onEvent } = {}) {
  const { repository, tag } = parseReference(image);
  const path = `/images/create?${new URLSearchParams({ fromImage: repository, tag })}`;
  const controller = new AbortController();
  /** @type {NodeJS.Timeout | undefined} */
  let timer;
  /** @param {number} timeoutMs */
  const abortAfter = (timeoutMs) => {
    clearTimeout(timer);
    timer = setTimeout(() => controller.abort(new Error(`no progress in ${timeoutMs / 1000} s`)), timeoutMs);
  };
  try {
    if (startTimeoutMs) abortAfter(startTimeoutMs);
    for await (const event of streamEvents(host, path, { signal: controller.signal })) {
      if (startTimeoutMs) abortAfter(STALLED_PULL_TIMEOUT_MS);
      onEvent?.(event);
    }
  } catch (error) {
    throw controller.signal.aborted ? controller.signal.reason : error;
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Creates an image from a tar stream of its files, and returns its id.
 * @param {string} host
 * @param {Readable} body
 * @param {string[]} changes Dockerfile instructions.
 */
export async function importImage(host, body, changes) {
  const query = new URLSearchParams([['fromSrc', '-'], ...changes.map((change) => ['changes', change])]);
  let id;
  for await (const event of streamEvents(host, `/images/create?${query}`, { body, type: TAR })) id = event.status;
  return id;
}

/**
 * Builds an image from a tar stream of its context, without a network, and returns its id.
 * @param {string} host
 * @param {Readable} body
 * @param {{ buildargs: Record<string, string>, labels: Record<string, string> }} options
 */
export async function buildImage(host, body, { buildargs, labels }) {
  const query = new URLSearchParams({
    buildargs: JSON.stringify(buildargs),
    labels: JSON.stringify(labels),
    forcerm: '1',
    networkmode: 'none',
  });
  let id;
  for await (const event of streamEvents(host, `/build?${query}`, { body, type: TAR })) id = event.aux?.ID ?? id;
  if (!id) throw new Error('the build ended without an image');
  return id;
}

/**
 * Moves a tag to an image. Removes the image that had the tag, unless it has another name or is in use.
 * @param {string} host
 * @param {string} source An id or a reference.
 * @param {string} image
 */
export async function tagImage(host, source, image) {
  const { repository, tag } = parseReference(image);
  const previous = await inspectImage(host, image);
  await request(host, 'POST', `/images/${source}/tag?${new URLSearchParams({ repo: repository, tag })}`);
  if (previous?.RepoTags.length !== 1 || previous.Id === source) return;
  // Without force, the engine refuses while a container or another image needs it.
  await request(host, 'DELETE', `/images/${previous.Id}`).catch(() => undefined);
}

/**
 * Removes an image, if it exists.
 * @param {string} host
 * @param {string} image
 */
export async function removeImage(host, image) {
  await request(host, 'DELETE', `/images/${image}?force=1`).catch(ignoreNotFound);
}
