/** What both `compose up` and `compose status` need to compare the keys and the balancers of a project. */
import { declareSelf } from '../../servers/sessions/index.js';
import type { Project } from '../../services/compose/project/index.js';
import type { BalancerContext, KeysRequest } from '../../services/compose/up/index.js';
import {
  CONFIGURATION_ROOT,
  listFileWarnings,
  parseFile,
  type ConfigurationFile,
} from '../../services/configuration/index.js';
import type { DeploymentContext } from '../../services/deployment/index.js';
import { formatConnectString } from '../../zookeeper/index.js';
import type { CommandContext } from '../command-context.js';
import { CONFIGURATION_ROOT_VARIABLE, parseConfigurationRoot } from '../flags/config/configuration.js';
import { readInput } from '../flags/znode/znode.js';
import type { Output } from '../output/output.js';
import type { Targets } from '../target/targets.js';

export async function readKeysRequest(
  { configFile }: Project,
  context: CommandContext,
  output: Output,
): Promise<KeysRequest> {
  const { env } = context;
  return {
    keys: configFile === undefined ? undefined : await readKeys(configFile, context, output),
    configurationRoot: parseConfigurationRoot(env[CONFIGURATION_ROOT_VARIABLE] || CONFIGURATION_ROOT),
    declaration: declareSelf(env),
  };
}

async function readKeys(path: string, { stdin }: CommandContext, output: Output): Promise<ConfigurationFile> {
  const limit = { label: 'The file of x-zkd.config', maxKilobytes: 16 * 1024 };
  const file = await parseFile(await readInput(path, stdin, limit), path, {});
  for (const warning of listFileWarnings(file)) output.printWarning(warning);
  return file;
}

/** Adds the registry that the project's balancers follow. */
export async function withRegistry(context: DeploymentContext, targets: Targets): Promise<BalancerContext> {
  const target = await targets.first();
  const registry = {
    cluster: context.cluster ?? null,
    connect: target.kind === 'ensemble' ? null : formatConnectString(target.connect),
    remote: targets.selection.remote?.name,
    root: context.root,
  };
  return { ...context, registry };
}
