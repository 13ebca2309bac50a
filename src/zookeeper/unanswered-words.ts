/**
 * Finds out why a server has closed the connection without a response to a four-letter word. ZooKeeper does so at its
 * connection limit. ClickHouse Keeper does so if it does not allow the word, or has nothing to report.
 */
import { hasReason, ZkdError } from '../errors.js';
import { ignoreError } from '../runtime/ignore-error.js';
import { KEEPER_VERSION, parsePairs, sendFourLetterWord, type FourLetterProbe } from './four-letter-words.js';
import { KEEPER_WHITELIST_KEY } from './whitelist.js';

/** The words whose response is empty if there is nothing to list. */
const LISTING_WORDS = ['cons', 'wchc', 'wchp'];

/** Works like {@link sendFourLetterWord}, but also gives the reason `not-whitelisted` for Keeper. */
export const queryWord: FourLetterProbe = async (address, word, options) => {
  const only = (error: unknown): boolean => error instanceof ZkdError && options.signal?.aborted !== true;
  const tryWord = (other: string): Promise<string> =>
    sendFourLetterWord(address, other, options).catch(ignoreError('The first error applies', { fallback: '', only }));
  try {
    return await sendFourLetterWord(address, word, options);
  } catch (error) {
    if (word === 'srvr' || !hasReason(error, 'closed')) throw error;
    if (!KEEPER_VERSION.test(await tryWord('srvr'))) throw error;
    if (!allowsWord(await tryWord('conf'), word)) throw rejectionError(`${address.host}:${address.port}`, word);
    if (LISTING_WORDS.includes(word)) return '';
    throw error;
  }
};

function allowsWord(configuration: string, word: string): boolean {
  const allowed = parsePairs(configuration).get(KEEPER_WHITELIST_KEY) ?? '';
  return allowed.split(',').some((entry) => ['*', word].includes(entry.trim()));
}

const rejectionError = (address: string, word: string): ZkdError =>
  new ZkdError('zookeeper-unavailable', `${address} does not allow the four-letter word "${word}"`, {
    details: { reason: 'not-whitelisted', address, isKeeper: true },
  });

/** Returns whether an error is Keeper's rejection of a word. Its whitelist has another name than ZooKeeper's. */
export const isRejectedByKeeper = (error: unknown): boolean =>
  error instanceof ZkdError && error.details['isKeeper'] === true;
