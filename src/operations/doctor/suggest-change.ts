/** Suggests a change of a server's configuration, in the form that fits where it runs. Pure. */
import { advice, cmd, inNewContainer, inNewContainers, type Suggestion } from '../../runtime/text/suggestion.js';
import { adviseWhitelist, extendWhitelist, WHITELIST_KEY } from '../../zookeeper/index.js';
import type { ServerFacts } from './server-facts.js';

export const IN_POD_TEMPLATE = 'In the pod template, or in the values of its chart or operator';

/** Variables of the official image that hold several settings. */
const LIST_VARIABLES = ['ZOO_CFG_EXTRA', 'JVMFLAGS'];

/**
 * Returns whether the official image would apply the environment variables that `text` mentions. The image ignores
 * `ZOO_*` variables if the user provides a zoo.cfg.
 */
export function appliesVariables({ runtime, processFacts }: ServerFacts, text: string): boolean {
  if (!runtime?.env['ZOO_CONF_DIR'] || runtime.pod) return false;
  return !processFacts?.isConfigProvided || !text.includes('ZOO_');
}

/**
 * Suggests a change in the form that fits the server: as flags of `cluster up`, as a variable of the official image, or
 * else as the `general` advice.
 */
export function suggestChange(
  server: ServerFacts,
  variants: {
    readonly flags: readonly string[];
    readonly variable?: string;
    readonly general: Suggestion;
    readonly isForAll?: boolean;
  },
): Suggestion {
  const { runtime } = server;
  const cluster = runtime?.ensemble;
  if (cluster !== undefined) return cmd`zkd cluster up ${cluster} ${variants.flags}`;
  if (variants.variable === undefined || !runtime) return variants.general;
  const [, name = '', value = ''] = /^(\w+)=(.*)$/.exec(variants.variable) ?? [];
  // The image of a pod is unknown, so a variable is suggested only if the pod already has it.
  if (runtime.pod && name in runtime.env && !LIST_VARIABLES.includes(name))
    return `${IN_POD_TEMPLATE}, set ${variants.variable}`;
  if (!appliesVariables(server, variants.variable)) return variants.general;
  const withEffect = variants.isForAll ? inNewContainers : inNewContainer;
  // The current value is not shown, because it may contain a password.
  if (LIST_VARIABLES.includes(name) && runtime.env[name])
    return withEffect(`Add ${value} to the container's ${name}, and recreate the container with the same volumes`);
  return withEffect(
    advice`Recreate the container with the same volumes and options, and with ${cmd`-e ${variants.variable}`}`,
  );
}

/** Suggests new limits for a container. `docker update` alone would last only until the container is recreated. */
export function suggestLimits(container: string, flags: readonly string[]): Suggestion {
  const update = cmd`docker update ${flags} ${container}`;
  return advice`Change the limit now, and set the same in the container's Compose file or start script: ${update}`;
}

/** Suggests a change of a setting in zoo.cfg, like {@link suggestChange}. */
export const suggestSetting = (
  server: ServerFacts,
  key: string,
  value: string | number,
  variable = `ZOO_CFG_EXTRA=${key}`,
): Suggestion =>
  suggestChange(server, {
    flags: ['--set', `${key}=${value}`],
    variable: `${variable}=${value}`,
    general: `In zoo.cfg, set ${key}=${value}`,
  });

/** The four-letter words that the doctor uses, and `ruok` for health checks and Solr. */
const REQUIRED_WORDS = ['mntr', 'conf', 'cons', 'dump', 'ruok'];

/** Suggests a whitelist that keeps the words that are allowed now. */
export function suggestWhitelist(server: ServerFacts): Suggestion {
  const { settings, isKeeper } = server;
  // The current whitelist can be read only through a shell. If `disks` is set, zkd was able to use one.
  if (!server.disks) return adviseWhitelist(REQUIRED_WORDS, { isKeeper });
  const currentWhitelist = settings.get(WHITELIST_KEY) ?? 'srvr';
  return suggestSetting(
    server,
    WHITELIST_KEY,
    extendWhitelist(currentWhitelist, REQUIRED_WORDS),
    'ZOO_4LW_COMMANDS_WHITELIST',
  );
}
