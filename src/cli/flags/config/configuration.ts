/** The flag for the path of the configuration in ZooKeeper. */
import { custom } from '@oclif/core/flags';
import { CONFIGURATION_ROOT } from '../../../services/configuration/index.js';
import { ZkdError } from '../../../errors.js';
import { parseNodePath } from '../znode/znode.js';

export const CONFIGURATION_ROOT_VARIABLE = 'ZKD_CONFIG_ROOT';

export const configurationRootFlag = {
  root: custom({
    env: CONFIGURATION_ROOT_VARIABLE,
    helpValue: 'PATH',
    default: CONFIGURATION_ROOT,
    parse: async (input) => parseConfigurationRoot(input),
    summary: 'Parent znode of the keys.',
  })(),
};

export function parseConfigurationRoot(input: string): string {
  const root = parseNodePath(input);
  const [, top = ''] = root.split('/');
  const reason = RESERVED_ROOTS.get(top);
  if (reason === undefined) return root;
  throw new ZkdError('usage', `Configuration cannot be stored in "${input}": ${reason}`);
}

const RESERVED_ROOTS: ReadonlyMap<string, string> = new Map([
  ['', 'that is the root of the whole tree'],
  ['zkd', 'zkd keeps its own data there'],
  ['zookeeper', 'ZooKeeper keeps its own data there'],
]);
