/** Completes a fix that is written for zoo.cfg with the place from which a container takes those settings. Pure. */
import { inNewContainer, type Suggestion } from '../../../runtime/text/suggestion.js';
import { describeVariable, listKnownKeys } from '../../../servers/images/index.js';
import { hasNewerConfig } from '../changed-config.js';
import type { ServerFacts } from '../server-facts.js';
import { configFileOf, findGeneratingImage, variableFor } from './config-source.js';

const CONFIG_NAME = /(?<!\/)\bzoo\.cfg(?!\.\w)/;

/**
 * The tables of log messages know no images, so this looks for the names of settings. Commands, and sentences that
 * introduce another fix, stay as they are.
 */
export function nameVariables(fix: Suggestion, server: ServerFacts): Suggestion {
  const { runtime } = server;
  if (typeof fix !== 'string' || fix.endsWith(':') || !runtime?.container || runtime.ensemble !== undefined) return fix;
  const image = findGeneratingImage(server);
  // A new container would lose what the user has written to the file.
  if (!image || hasNewerConfig(server)) return fix.replace(CONFIG_NAME, (name) => configFileOf(server) ?? name);
  const known = listKnownKeys();
  const words = new Set(fix.match(/\w[\w.-]*\w/g));
  const sources = [...words].flatMap((word) => {
    const variable = known.includes(word) ? variableFor(server, word) : undefined;
    return variable ? `${word} from ${describeVariable(variable)}` : [];
  });
  if (sources.length === 0 && !CONFIG_NAME.test(fix)) return fix;
  if (words.has('myid') && image.rewritesId) sources.push(`myid from ${image.id}`);
  const list = new Intl.ListFormat('en-GB').format(sources) || "its settings from the container's variables";
  const text = fix.replace(CONFIG_NAME, 'the configuration').replace(/\b(the|its) the (?=configuration)/, '$1 ');
  return inNewContainer(`${text}. This image takes ${list}`);
}
