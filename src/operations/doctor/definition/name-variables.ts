/** Completes a fix that is written for zoo.cfg with the place from which a container takes those settings. Pure. */
import { inNewContainer, type Suggestion } from '../../../runtime/text/suggestion.js';
import { describeVariable, listKnownKeys, MEMBERS_KEY } from '../../../servers/images/index.js';
import { hasNewerConfig } from '../changed-config.js';
import type { ServerFacts } from '../server-facts.js';
import { configFileOf, findGeneratingImage, variableFor } from './config-source.js';
import { formatList } from '../../../runtime/text/plural.js';

const CONFIG_NAME = /(the |its )?(?<!\/)\bzoo\.cfg(?!\.\w)/;
/** Fixes for firewalls and for clients also mention these keys, although the server needs no change. */
const ADDRESS_KEYS = [MEMBERS_KEY, 'clientPort', 'clientPortAddress'];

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
  const words = new Set(fix.match(/\w[\w.-]*\w/g));
  const keys = [...words].filter((word) => listKnownKeys().includes(word));
  const changesId = image.rewritesId === true && words.has('myid') && words.has(MEMBERS_KEY);
  if (!CONFIG_NAME.test(fix) && !changesId && keys.every((key) => ADDRESS_KEYS.includes(key))) return fix;
  const sources = keys.flatMap((key) => {
    const variable = variableFor(server, key);
    return variable ? `${key} from ${describeVariable(variable)}` : [];
  });
  if (words.has('myid') && image.rewritesId) sources.push(`myid from ${image.id}`);
  const list = formatList(sources) || "its settings from the container's variables";
  const text = fix.replace(CONFIG_NAME, (_, article: string = 'the ') => `${article}configuration`);
  return inNewContainer(`${text}. This image takes ${list}`);
}
