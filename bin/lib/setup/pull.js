// Pulls an image for bin/setup, and shows the progress.
import { pullImage } from '../engine/images.js';
import { hasProgram } from './machine.js';
import { lastLines, messageOf, report, SetupError, UNAVAILABLE } from './output.js';

/** Where an image can be built instead, a pull that has not started in this time counts as failed. */
const START_TIMEOUT_WITH_FALLBACK_MS = 5000;
const PROGRESS_INTERVAL_MS = process.stdout.isTTY ? 2000 : 10_000;
const NEEDS_LOGIN =
  /toomanyrequests|too many requests|rate limit|unauthorized|authentication required|denied|no basic auth/i;

/** @param {number} bytes */
const megabytes = (bytes) => `${(bytes / 1e6).toFixed(1)} MB`;

/**
 * Returns a function that prints the progress of a pull, at most once per interval.
 * @param {string} image
 * @returns {(progress: import('../engine/images.js').PullProgress) => void}
 */
function progressPrinter(image) {
  let printedAtMs = -Infinity;
  return ({ doneBytes, totalBytes }) => {
    if (performance.now() - printedAtMs < PROGRESS_INTERVAL_MS) return;
    printedAtMs = performance.now();
    report('images', `pulling ${image}: ${megabytes(doneBytes)} of ${megabytes(totalBytes)}`);
  };
}

/**
 * Pulls an image, or throws a SetupError. Without a fallback, it waits as long as `docker pull` would.
 * @param {import('./steps.js').Runner} runner
 * @param {string} host
 * @param {string} image
 * @param {{ hasFallback: boolean }} options
 */
export async function pull(runner, host, image, { hasFallback }) {
  report('images', `pulling ${image}`);
  const startTimeoutMs = hasFallback ? START_TIMEOUT_WITH_FALLBACK_MS : undefined;
  try {
    await pullImage(host, image, { startTimeoutMs, onProgress: progressPrinter(image) });
  } catch (error) {
    const reason = messageOf(error);
    if (!NEEDS_LOGIN.test(reason) || !hasProgram('docker')) throw pullFailed(image, reason);
    await pullWithLogin(runner, image);
  }
  report('images', `pulled ${image}`);
}

/**
 * Pulls with the docker CLI, which sends the credentials that `docker login` has stored.
 * @param {import('./steps.js').Runner} runner
 * @param {string} image
 */
async function pullWithLogin(runner, image) {
  report('images', `the registry refused an anonymous pull; running docker pull ${image}`);
  try {
    await runner.run('docker', ['pull', '--', image], { showsOutput: true });
  } catch (error) {
    throw pullFailed(image, lastLines(runner.readLog(), 1) || messageOf(error));
  }
}

/**
 * @param {string} image
 * @param {string} reason
 */
function pullFailed(image, reason) {
  const suggestions = [`docker pull ${image}`];
  if (NEEDS_LOGIN.test(reason)) {
    const registry = /^([^/]*[.:][^/]*|localhost)\//.exec(image)?.[1];
    suggestions.unshift(registry ? `docker login ${registry}` : 'docker login');
  }
  return new SetupError(UNAVAILABLE, `${image} cannot be pulled: ${reason}`, suggestions);
}
