/** Completes the short forms in which docker accepts the address of an engine. */
import { resolve } from 'node:path';

export const DEFAULT_SOCKET = '/var/run/docker.sock';
export const WINDOWS_PIPE = '//./pipe/docker_engine';

const SOCKET_PATH = /^\.{0,2}\//;
/** Matches a scheme with too few slashes, which must not be looked up as a host. */
const INCOMPLETE_SCHEME = /^[a-z]+:\//;

/**
 * Returns the URL with a scheme, and with a host or an absolute path. A text that is no short form stays as it is. A
 * relative path starts in `workingFolder`, which defaults to that of this process.
 */
export function completeUrl(text: string, workingFolder = '.'): string {
  if (text === 'unix://') return `unix://${DEFAULT_SOCKET}`;
  if (text === 'npipe://') return `npipe://${WINDOWS_PIPE}`;
  const url = withScheme(text);
  const relativePath = /^unix:\/\/([^/].*)$/.exec(url)?.[1];
  if (relativePath !== undefined) return `unix://${resolve(workingFolder, relativePath)}`;
  return url.replace(/^tcp:\/\/(?=[:/]|$)/, 'tcp://localhost');
}

function withScheme(text: string): string {
  if (text === '' || text.includes('://') || INCOMPLETE_SCHEME.test(text)) return text;
  return SOCKET_PATH.test(text) ? `unix://${text}` : `tcp://${text}`;
}
