/** Finds the known words that are most similar to a mistyped one, for "Did you mean" suggestions. Pure. */
import { distance } from 'fastest-levenshtein';
import { compare } from '../compare.js';

const MAX_SUGGESTIONS = 3;
/** A word may have one typo, and a longer word one for every so many letters. More would match unrelated words. */
const LETTERS_PER_TYPO = 4;
const MIN_ABBREVIATION_LENGTH = 3;
const KEYBOARD_ROWS = 'qwertyuiop asdfghjkl zxcvbnm';

interface Guess {
  readonly candidate: string;
  /** The number of typos, or Infinity if the input is not a misspelling of the candidate. */
  readonly typos: number;
}

/** Returns at most three candidates that the word abbreviates or misspells, the most similar first. */
export function findSimilarWords(word: string, candidates: readonly string[]): string[] {
  return rankGuesses(candidates.map((candidate) => ({ candidate, typos: countTypos(word, candidate) })));
}

const isAbbreviation = (word: string, candidate: string): boolean =>
  word === candidate || (word.length >= MIN_ABBREVIATION_LENGTH && candidate.startsWith(word));

/** Returns the word with the letter at `index` and the next one exchanged. */
const swapLetters = (word: string, index: number): string =>
  word.slice(0, index) + word.charAt(index + 1) + word.charAt(index) + word.slice(index + 2);

/** Returns whether the first letter is right, or a likely slip. `patch` is another word, and no typo of `watch`. */
function hasSimilarStart(word: string, candidate: string): boolean {
  if (word[0] === candidate[0] || word === candidate.slice(1)) return true;
  if (swapLetters(word, 0).startsWith(candidate.slice(0, 2))) return true;
  const keys = word.charAt(0) + candidate.charAt(0);
  const areNeighbours = KEYBOARD_ROWS.includes(keys) || KEYBOARD_ROWS.includes(swapLetters(keys, 0));
  return areNeighbours && word.slice(1) === candidate.slice(1);
}

/** Counts the missing, extra, wrong and swapped letters, regardless of case. */
function countTypos(input: string, known: string): number {
  const word = input.toLowerCase();
  const candidate = known.toLowerCase();
  if (isAbbreviation(word, candidate)) return 0;
  const maxTypos = Math.max(1, Math.floor(word.length / LETTERS_PER_TYPO));
  if (!hasSimilarStart(word, candidate) || Math.abs(word.length - candidate.length) > maxTypos) return Infinity;
  const afterSwap = Array.from(word, (_, index) => 1 + distance(swapLetters(word, index), candidate));
  const typos = Math.min(distance(word, candidate), ...afterSwap);
  return typos <= maxTypos ? typos : Infinity;
}

function rankGuesses(guesses: readonly Guess[]): string[] {
  return guesses
    .filter(({ typos }) => typos !== Infinity)
    .sort((a, b) => a.typos - b.typos || compare(a.candidate, b.candidate))
    .slice(0, MAX_SUGGESTIONS)
    .map(({ candidate }) => candidate);
}

/**
 * Counts the typos in the words that start a command line. A word of another command is not a typo, as `start` is not
 * `stat`.
 */
function countCommandTypos(words: readonly string[], command: string, vocabulary: ReadonlySet<string>): number {
  if (words.length === 0) return Infinity;
  const counts = command.split(' ').map((candidate, index) => {
    const word = words[index] ?? '';
    return vocabulary.has(word) && !isAbbreviation(word, candidate) ? Infinity : countTypos(word, candidate);
  });
  return counts.reduce((sum, count) => sum + count, 0);
}

/**
 * Returns the commands that are most similar to the input, which may include arguments. Commands are words separated by
 * spaces. Leading words that name an existing topic are correct, so they are not compared. Each of the remaining words
 * must resemble the command's word at its position.
 */
export function findSimilarCommands(input: string, commands: readonly string[]): string[] {
  const words = input.split(' ');
  const isTopic = (prefix: string): boolean => commands.some((command) => command.startsWith(prefix));
  const depth = words.findLastIndex((_, index) => isTopic(`${words.slice(0, index + 1).join(' ')} `)) + 1;
  // The user may have left out the topic. A path after the verb suggests a `znode` command.
  const likelyTopic = words[1]?.startsWith('/') ? 'znode ' : 'cluster ';
  const withTopic = commands.filter((command) => depth === 0 && command.replace(/^\S+ /, '') === words[0]);
  if (withTopic.length > 0) {
    withTopic.sort((a, b) => Number(b.startsWith(likelyTopic)) - Number(a.startsWith(likelyTopic)));
    return withTopic.slice(0, MAX_SUGGESTIONS);
  }
  const topic = words
    .slice(0, depth)
    .map((word) => `${word} `)
    .join('');
  const known = commands.filter((command) => command.startsWith(topic)).map((command) => command.slice(topic.length));
  const vocabulary = new Set(commands.flatMap((command) => command.split(' ')));
  const rest = words.slice(depth);
  // If the input ends before the command does, its topic is the suggestion.
  const candidates = new Set(known.map((command) => command.split(' ', rest.length).join(' ')));
  const guesses = Array.from(candidates, (candidate) => ({
    candidate,
    typos: countCommandTypos(rest, candidate, vocabulary),
  }));
  return rankGuesses(guesses).map((command) => `${topic}${command}`);
}
