/**
 * Configures old workers, which keep running after a reload, to forward their requests to the current worker. An old
 * worker keeps idle client connections open until their next request. The server list of an old worker can no longer be
 * changed. Without forwarding, it could send that request to a server that has since been drained or removed. Pure.
 */
import { FOLDER } from '../model/names.js';
import type { Mode } from '../model/settings.js';

const SOCKET = `unix@${FOLDER}/handover.sock`;
const HEADING = '# Workers from before a reload pass their requests to the current one.';

/**
 * The forwarding rule for the frontend in HTTP mode. TCP mode needs none, because a connection never changes its
 * server.
 */
export const HANDOVER_RULE = 'use_backend current-worker if { stopping }';

/**
 * Returns the sections at the end of a configuration that connect old workers to the current one. They are needed in
 * TCP mode too, because old workers may still run in HTTP mode.
 */
export function handoverSections(mode: Mode, backend: string): string[] {
  return [
    HEADING,
    // A new "defaults" section keeps the user's defaults from applying twice to a request. Its timeouts are very long,
    // so that only those of the other sections take effect.
    'defaults',
    `  mode ${mode}`,
    '  timeout connect 5s',
    '  timeout client 24d',
    '  timeout server 24d',
    'frontend earlier-workers',
    `  bind ${SOCKET} mode 600 accept-proxy`,
    `  default_backend ${backend}`,
    'backend current-worker',
    `  server worker ${SOCKET} send-proxy-v2`,
  ];
}

/** Removes the handover rule and sections from a configuration. */
export function withoutHandover(configuration: string): string {
  const [before = ''] = configuration.split(`${HEADING}\n`);
  return before.replace(`  ${HANDOVER_RULE}\n`, '');
}
