// Selects the engine by the same rules as zkd (docs/engines.md), whose code is not built yet when the set-up starts.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

/**
 * @typedef {object} Endpoint
 * @property {string} host The URL of the engine; empty for an unknown context.
 * @property {string} [namedBy] The variable or context by which the user has selected it.
 */

export const DEFAULT_SOCKET = '/var/run/docker.sock';

/**
 * Returns the engine of DOCKER_HOST, of the current docker context, or of the first well-known socket that exists.
 * @returns {Endpoint}
 */
export function selectEndpoint(defaultSocket = DEFAULT_SOCKET) {
  const { env } = process;
  if (env.DOCKER_HOST) return { host: env.DOCKER_HOST, namedBy: 'DOCKER_HOST' };
  const folder = env.DOCKER_CONFIG || join(homedir(), '.docker');
  const context = env.DOCKER_CONTEXT || readJson(join(folder, 'config.json')).currentContext;
  if (context && context !== 'default') {
    const digest = createHash('sha256').update(context).digest('hex');
    const meta = readJson(join(folder, 'contexts', 'meta', digest, 'meta.json'));
    return { host: meta.Endpoints?.docker?.Host ?? '', namedBy: `the docker context "${context}"` };
  }
  const socket = [defaultSocket, ...otherSockets()].find((path) => existsSync(path));
  return { host: `unix://${socket ?? defaultSocket}` };
}

/** Returns the sockets of rootless Docker, Docker Desktop, podman and Colima. */
function otherSockets() {
  const runtimeFolder = process.env.XDG_RUNTIME_DIR;
  return [
    ...(runtimeFolder ? [join(runtimeFolder, 'docker.sock')] : []),
    join(homedir(), '.docker/run/docker.sock'),
    '/run/podman/podman.sock',
    join(homedir(), '.colima/default/docker.sock'),
  ];
}

/** @param {string} path */
function readJson(path) {
  if (!existsSync(path)) return {};
  const text = readFileSync(path, 'utf8');
  try {
    return JSON.parse(text);
  } catch {
    // The parser's message quotes the text, which may contain a password.
    throw new Error(`the docker configuration ${path} is not valid JSON`);
  }
}
