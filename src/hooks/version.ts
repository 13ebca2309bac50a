/** Supports `zkd --version --json`. For `--version`, oclif prints its own line and ignores all other arguments. */
import type { Hook } from '@oclif/core/hooks';
import { hasJsonFlag } from '../cli/flags/common/output.js';
import { contextOf } from '../cli/command-context.js';

interface Versions {
  readonly version: string;
  readonly node: string;
  readonly platform: string;
}

const hook: Hook.Init = async function ({ id, argv, config }) {
  if (id !== '--version' || !hasJsonFlag(argv)) return;
  const document: Versions = {
    version: config.version,
    node: process.version,
    platform: `${config.platform}-${config.arch}`,
  };
  await new Promise((resolve) => contextOf(config).stdout.write(`${JSON.stringify(document, null, 2)}\n`, resolve));
  // oclif ignores its own exit with code 0 in a hook, so exit the process directly.
  process.exit();
};

export default hook;
