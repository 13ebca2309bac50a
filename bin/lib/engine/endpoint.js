// Selects the engine by the same rules as zkd (docs/engines.md), whose code is not built yet when the set-up starts.
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { findContext, findHomeFolder } from './docker-config.js';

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
  if (env.DOCKER_HOST) return { host: completeUrl(env.DOCKER_HOST.trim()), namedBy: 'DOCKER_HOST' };
  const context = findContext();
  if (context && context.host !== '')
    return { host: context.host ?? '', namedBy: `the docker context "${context.name}"` };
  const socket = [defaultSocket, ...otherSockets()].find((path) => existsSync(path));
  return { host: `unix://${socket ?? defaultSocket}` };
}

/**
 * Completes the short forms that docker accepts.
 * @param {string} text
 */
function completeUrl(text) {
  if (text === '' || text === 'unix://') return `unix://${DEFAULT_SOCKET}`;
  if (/^\.{0,2}\//.test(text)) return `unix://${resolve(text)}`;
  const url = text.includes(':/') ? text : `tcp://${text}`;
  return url.replace(/^tcp:\/\/(?=:|$)/, 'tcp://localhost');
}

/** Returns the sockets of rootless Docker, Docker Desktop, podman and Colima. */
function otherSockets() {
  const runtimeFolder = process.env.XDG_RUNTIME_DIR;
  return [
    ...(runtimeFolder ? [join(runtimeFolder, 'docker.sock')] : []),
    join(findHomeFolder(), '.docker/run/docker.sock'),
    '/run/podman/podman.sock',
    join(findHomeFolder(), '.colima/default/docker.sock'),
  ];
}
