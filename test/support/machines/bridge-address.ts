/**
 * Returns a non-loopback address of this machine: that of the engine's bridge. It runs `ip`, because the engine reports
 * the address only if the bridge existed when it started, and Node only while a container is connected.
 */
import { execFileSync } from 'node:child_process';

export function bridgeAddress(): string {
  const output = execFileSync('ip', ['-4', '-oneline', 'address', 'show', 'docker0'], { encoding: 'utf8' });
  const [, address] = /\binet ([\d.]+)\//.exec(output) ?? [];
  if (address === undefined) throw new Error('The engine has no bridge "docker0" on this machine');
  return address;
}
