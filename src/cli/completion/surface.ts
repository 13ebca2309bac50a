/** Provides the descriptions of all commands. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Config } from '@oclif/core/config';
import type { Surface, SurfaceCommand } from './line.js';

/**
 * Returns all commands and topics. The configuration of a running command lists no commands (see `cli/start.ts`), and
 * reading the manifest is much faster than loading another configuration. Only `bin/dev.js` has no manifest.
 */
export async function readSurface({ root, topics }: Config): Promise<Surface> {
  const file = join(root, 'oclif.manifest.json');
  if (!existsSync(file)) return Config.load({ root });
  const { commands } = JSON.parse(readFileSync(file, 'utf8')) as { commands: Record<string, SurfaceCommand> };
  return { commands: Object.values(commands), topics };
}
