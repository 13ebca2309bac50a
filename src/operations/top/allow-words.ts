/** Suggests how to allow four-letter words that the servers have rejected. */
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { adviseWhitelist, extendWhitelist, WHITELIST_KEY } from '../../zookeeper/index.js';
import type { Ensemble } from './targets.js';

/** Returns a suggestion for allowing these four-letter words, in addition to those that the user has allowed before. */
export async function suggestAllowingWords(words: readonly string[], { own }: Ensemble): Promise<Suggestion> {
  if (!own) return adviseWhitelist(words);
  const { inspectEnsemble } = await import('../../cluster/index.js');
  const { document } = await inspectEnsemble(own.engine, own.name);
  const whitelist = extendWhitelist(document.settings.set[WHITELIST_KEY] ?? '', words);
  const command = cmd`zkd cluster up ${own.name} --set ${`${WHITELIST_KEY}=${whitelist}`}`;
  return advice`To allow ${words.join(' and ')} (this restarts the members): ${command}`;
}
