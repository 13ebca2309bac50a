/** Finds the known words that are most similar to a mistyped one, for "Did you mean" suggestions. Pure. */
import { distance } from 'fastest-levenshtein';
import { compare } from '../compare.js';

/**
 * Returns at most three candidates, the most similar first. The maximum edit distance is a third of the word's length,
 * but at least two, and always less than the length of the longer of the two words.
 */
export function findSimilarWords(word: string, candidates: readonly string[]): string[] {
  return rankGuesses(candidates.map((candidate) => ({ word, candidate })));
}

interface Guess {
  /** The user's input to compare with the candidate. */
  readonly word: string;
  readonly candidate: string;
}

const MAX_SUGGESTIONS = 3;

/** Returns the edit distance between the word and the candidate. A prefix of three or more letters has distance 0. */
function countEdits({ word, candidate }: Guess): number {
  const isAbbreviation = word.length > 2 && candidate.startsWith(word);
  return isAbbreviation ? 0 : distance(word, candidate);
}

function maxEdits({ word, candidate }: Guess): number {
  const tolerance = Math.max(2, Math.floor(word.length / 3));
  const longerLength = Math.max(word.length, candidate.length);
  return Math.min(tolerance, longerLength - 1);
}

function rankGuesses(guesses: readonly Guess[]): string[] {
  return guesses
    .map((guess) => ({ ...guess, edits: countEdits(guess) }))
    .filter((guess) => guess.edits <= maxEdits(guess))
    .sort((a, b) => a.edits - b.edits || compare(a.candidate, b.candidate))
    .slice(0, MAX_SUGGESTIONS)
    .map(({ candidate }) => candidate);
}

/**
 * Returns the commands that are most similar to the input, which may include arguments. Commands are words separated by
 * spaces. Leading words that name an existing topic are correct, so they are not compared. Of the remaining words, only
 * as many are compared as the command has.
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
  const guesses = known.map((candidate) => ({
    candidate,
    word: words.slice(depth, depth + candidate.split(' ').length).join(' '),
  }));
  return rankGuesses(guesses).map((command) => `${topic}${command}`);
}
