/** The flags with which `containers run` gives a container its configuration before it starts. */
import { custom } from '@oclif/core/flags';
import { ZkdError } from '../../../errors.js';
import { declareSelf, readDeclaration } from '../../../servers/sessions/index.js';
import {
  CONFIGURATION_ROOT,
  parseStartFile,
  type StartFilesRequest,
  type StartFile,
} from '../../../services/configuration/index.js';
import { repeatedValues } from '../common/repeated.js';
import { CONFIGURATION_ROOT_VARIABLE, parseConfigurationRoot } from '../config/configuration.js';
import { afterSignal } from '../config/delivery.js';
import { parseSignal } from '../../../runtime/process/signal-number.js';

export const configFlag = {
  config: custom<StartFile>({
    helpValue: 'PREFIX:PATH',
    parse: async (input) => parseStartFile(input),
    summary: 'Write these keys to a file before the start.',
  })({ multiple: true, multipleNonGreedy: true }),
};

export const reloadSignalFlag = {
  'reload-signal': custom<NodeJS.Signals>({
    helpValue: 'SIGNAL',
    parse: async (input) => parseSignal(input),
    dependsOn: ['config'],
    summary: 'Signal that "zkd config sync --service" sends after it has updated a file of --config.',
  })(),
};

export interface StartFileFlagValues {
  readonly config?: readonly StartFile[];
  readonly 'reload-signal'?: NodeJS.Signals;
  readonly root: string;
  readonly timeout: number;
}

/** Returns undefined without `--config`. The keys are below the same root as for the `config` commands. */
export function readStartFiles(
  flags: StartFileFlagValues,
  env: NodeJS.ProcessEnv,
): Omit<StartFilesRequest, 'service'> | undefined {
  const files = repeatedValues(flags.config);
  if (files.length === 0) return undefined;
  const repeated = files.find(({ path }, index) => files.findIndex((other) => other.path === path) < index);
  if (repeated) throw new ZkdError('usage', `--config names the file ${repeated.path} more than once`);
  const signal = flags['reload-signal'];
  const root = parseConfigurationRoot(env[CONFIGURATION_ROOT_VARIABLE] || CONFIGURATION_ROOT);
  return {
    files,
    roots: { root, registry: flags.root },
    after: signal && afterSignal(signal),
    by: readDeclaration(declareSelf(env)),
    timeoutMs: flags.timeout,
  };
}
