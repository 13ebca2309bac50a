/** Sends one four-letter word to several servers. */
import { hasReason, ZkdError } from '../../errors.js';
import { forEachConcurrently } from '../../runtime/async/work-pool.js';
import type { ChangePlan } from '../../runtime/change.js';
import { findSimilarWords } from '../../runtime/text/similar-words.js';
import { findListingWarning, LISTING_WORDS, Metrics, type FourLetterProbe } from '../../zookeeper/index.js';
import { explainError, nameOf, type QueriedServer } from './targets.js';

const CHEAP_WORDS = ['conf', 'cons', 'dirs', 'envi', 'gtmk', 'hash', 'isro', 'mntr', 'ruok', 'srvr', 'stat', 'wchs'];
/** The words that change a server, with what they reset. */
const RESET_WORDS: ReadonlyMap<string, string> = new Map([
  ['crst', 'the counters of all connections'],
  ['srst', 'the request counters and latencies'],
]);
const SUPPORTED_WORDS = [...CHEAP_WORDS, ...LISTING_WORDS, ...RESET_WORDS.keys()].toSorted();
const MAX_CONCURRENT_SERVERS = 9;

export const isSupportedWord = (word: string): boolean => SUPPORTED_WORDS.includes(word);
export const isResettingWord = (word: string): boolean => RESET_WORDS.has(word);

/** Throws unless the word can be sent. ZooKeeper would log an unknown word as an oversized request. */
export function checkWord(word: string, otherArgument?: string): void {
  if (isSupportedWord(word)) return;
  const candidates = otherArgument === undefined ? [word] : [word, otherArgument];
  if (candidates.includes('stmk')) {
    throw new ZkdError('usage', 'zkd does not send "stmk": it requires a binary trace mask, and changes the server', {
      suggestions: ["Use the AdminServer's command set_trace_mask"],
    });
  }
  const similar = candidates.flatMap((candidate) => findSimilarWords(candidate.toLowerCase(), SUPPORTED_WORDS));
  const guesses = similar.slice(0, 1).map((other) => `Did you mean ${other}?`);
  throw new ZkdError('usage', "No argument is one of ZooKeeper's four-letter words", {
    suggestions: [...guesses, `Use one of ${SUPPORTED_WORDS.join(', ')}`],
  });
}

export interface MemberResponse {
  /** The server's id, or null if it does not report one. */
  readonly id: number | null;
  readonly address: string;
  /** The outcome of the query. It is `skipped` in a dry run. */
  readonly status: 'answered' | 'not-allowed' | 'unavailable' | 'skipped';
  /** The response as the server sent it. */
  readonly answer: string | null;
  readonly error: string | null;
}

export interface Query {
  readonly word: string;
  readonly targets: readonly QueriedServer[];
  readonly probe: FourLetterProbe;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** Called before a word is sent that blocks a server. */
  readonly warn: (text: string) => void;
}

/** Plans the query. Only a word that resets counters has steps and a question. */
export function planQuery(query: Query): ChangePlan<MemberResponse[]> {
  const { word, targets } = query;
  const counters = RESET_WORDS.get(word);
  return {
    ...(counters !== undefined && {
      steps: targets.map((target) => `Reset ${counters} of ${nameOf(target)}`),
      questions: [{ text: `Reset ${counters}? Monitoring systems that read them will see a drop.` }],
    }),
    preview: () => targets.map(({ id, address }) => ({ id, address, status: 'skipped', answer: null, error: null })),
    apply: () => queryAll(query),
  };
}

async function queryAll(query: Query): Promise<MemberResponse[]> {
  const isListing = LISTING_WORDS.includes(query.word);
  if (isListing) await warnAboutListing(query);
  const responses: MemberResponse[] = [];
  const concurrency = isListing ? 1 : MAX_CONCURRENT_SERVERS;
  await forEachConcurrently([...query.targets.entries()], concurrency, async ([index, target]) => {
    responses[index] = await queryOne(target, query);
  });
  return responses;
}

async function warnAboutListing(query: Query): Promise<void> {
  const sendMntr = async (target: QueriedServer): Promise<string> => {
    const { answer } = await queryOne(target, { ...query, word: 'mntr' });
    return answer ?? '';
  };
  const samples = await Promise.all(query.targets.map((target) => Metrics.read(() => sendMntr(target))));
  const warning = findListingWarning(query.word, samples);
  if (warning !== undefined) query.warn(warning);
}

async function queryOne(target: QueriedServer, { word, probe, timeoutMs, signal }: Query): Promise<MemberResponse> {
  const { id, address, server, unavailableReason } = target;
  if (unavailableReason !== null) return { id, address, status: 'unavailable', answer: null, error: unavailableReason };
  try {
    const answer = await probe(server, word, { timeoutMs, signal });
    return { id, address, status: 'answered', answer, error: null };
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof ZkdError)) throw error;
    const status = hasReason(error, 'not-whitelisted') ? 'not-allowed' : 'unavailable';
    return { id, address, status, answer: null, error: explainError(error) };
  }
}
