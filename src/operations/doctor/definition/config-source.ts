/** Tells whether a container takes its settings from variables or from a file. Pure. */
import { ifAvailable, type ComposeService } from '../../../servers/access/index.js';
import { findImage, findVariable, isMounted, type ServerImage, type Variable } from '../../../servers/images/index.js';
import type { ServerFacts } from '../server-facts.js';

/** A member that zkd manages can inherit the labels of compose from its image. */
export const serviceOf = ({ runtime }: ServerFacts): ComposeService | undefined =>
  runtime?.ensemble === undefined ? runtime?.container?.compose : undefined;

/** The variables of a pod do not include those of its image. */
export const imageOf = ({ runtime }: ServerFacts): ServerImage | undefined =>
  runtime && !runtime.pod ? findImage(runtime.env) : undefined;

export const configFileOf = (server: ServerFacts): string | undefined =>
  (server.processFacts ?? ifAvailable(server.files?.copy))?.configFile ?? imageOf(server)?.configFile;

export function hasMountedConfig(server: ServerFacts): boolean {
  const file = configFileOf(server);
  return file !== undefined && isMounted(file, server.runtime?.container);
}

/** Returns the server's image if that generates the configuration in use from its variables. */
export function findGeneratingImage(server: ServerFacts): ServerImage | undefined {
  const image = imageOf(server);
  if (server.processFacts?.isConfigProvided || hasMountedConfig(server)) return undefined;
  return configFileOf(server) === image?.configFile ? image : undefined;
}

/** Returns the variable that would change a setting of zoo.cfg. */
export function variableFor(server: ServerFacts, key: string): Variable | undefined {
  const image = findGeneratingImage(server);
  // If the image has applied such a variable, it overrides a Java property.
  const name = image?.unreliableSettings?.[key] ?? '';
  const value = server.runtime?.env[name];
  if (value !== undefined && value === server.settings.get(key)) return { name };
  return image && findVariable(image, key);
}
