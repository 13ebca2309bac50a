// Records on which commit each file of the soak run has passed, so that the run can be finished in parts.
import { spawnSync } from 'node:child_process';
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../../..', import.meta.url));
/** Each line has a file, `passed` or `open`, the commit and the time. The last line of a file counts. */
export const JOURNAL = `${root}test-results/soak.txt`;
const IMPORTS_LONG_FORMS = /long-forms\.js|kill-at-each-step\.js/;
/** Git's patterns for everything but the pages and their pictures. The programs in docs/examples are code. */
const CODE_PATHS = [':!*.md', ':!docs/*.png', ':!docs/*.svg'];

/** Lists the files in test/soak, and the other tests that have a long form. */
export const listSoakFiles = () =>
  readdirSync(`${root}test`, { recursive: true, encoding: 'utf8' })
    .map((file) => `test/${file}`)
    .filter((file) => file.endsWith('.test.ts'))
    .filter((file) => file.startsWith('test/soak/') || IMPORTS_LONG_FORMS.test(readFileSync(root + file, 'utf8')));

export class SoakResults {
  #journal;
  #files;
  #checkout;

  constructor(journal = JOURNAL, files = listSoakFiles(), checkout = root) {
    this.#journal = journal;
    this.#files = files;
    this.#checkout = checkout;
  }

  /** Keeps the earlier results beside the journal, because they may have taken hours. */
  startOver() {
    if (!existsSync(this.#journal)) return;
    const earlier = `${this.#journal}.${Date.now()}`;
    renameSync(this.#journal, earlier);
    console.log(`The soak run starts over. The earlier results are now in ${earlier}`);
  }

  /** @returns {import('./failed-files.js').RecordResult} */
  createRecorder() {
    const head = runGit(this.#checkout, 'rev-parse', '--short', 'HEAD') ?? 'unknown';
    let isClean = true;
    return (file, hasFailed) => {
      // A change may stay in the build or in a worker after it has been reverted.
      isClean &&= hasCodeOf(head, this.#checkout);
      const commit = isClean ? head : `${head}-dirty`;
      const fields = [file, hasFailed ? 'open' : 'passed', commit, new Date().toISOString()];
      mkdirSync(dirname(this.#journal), { recursive: true });
      appendFileSync(this.#journal, `${fields.join(' ')}\n`);
    };
  }

  /**
   * Reopens the files of a run that has failed although each of them has passed, for example in its teardown.
   * @param {string[]} files
   */
  recordFailedRun(files) {
    if (this.listOpenFiles().some((file) => files.includes(file))) return;
    const record = this.createRecorder();
    for (const file of files) record(file, true);
  }

  /** Lists the files that have failed, were interrupted, or have not run. */
  listOpenFiles() {
    const commits = this.#readCommits();
    return this.#files.filter((file) => !commits.has(file));
  }

  /** Lists the open files, and those that have passed on other code than the checkout has now. */
  listUnverifiedFiles() {
    const commits = this.#readCommits();
    return this.#files.filter((file) => !commits.has(file) || !hasCodeOf(commits.get(file), this.#checkout));
  }

  summarize() {
    const commitOf = this.#readCommits();
    const commits = this.#files.flatMap((file) => commitOf.get(file) ?? []);
    const countOn = (commit) => commits.filter((other) => other === commit).length;
    const noteOn = (commit) => (hasCodeOf(commit, this.#checkout) ? '' : ', which is not the current code');
    return [
      `${commits.length} of ${this.#files.length} files have passed.`,
      ...Array.from(new Set(commits), (commit) => `  ${countOn(commit)} on commit ${commit}${noteOn(commit)}`),
      ...this.listOpenFiles().map((file) => `  Not passed: ${file}`),
    ].join('\n');
  }

  /** @returns {Map<string, string>} The commit of each file that has passed. */
  #readCommits() {
    const commits = new Map();
    const text = existsSync(this.#journal) ? readFileSync(this.#journal, 'utf8') : '';
    for (const line of text.split('\n')) {
      const [file, result, commit] = line.split(' ');
      if (result === 'passed') commits.set(file, commit);
      else commits.delete(file);
    }
    return commits;
  }
}

/**
 * Returns whether the checkout differs from a commit in documents at most. A name that git does not know, such as one
 * that ends with `-dirty`, never matches.
 * @param {string} commit
 */
export function hasCodeOf(commit, checkout = root) {
  const changed = runGit(checkout, 'diff', '--name-only', commit, '--', ...CODE_PATHS);
  const untracked = runGit(checkout, 'ls-files', '--others', '--exclude-standard', '--', ...CODE_PATHS);
  return changed === '' && untracked === '';
}

/**
 * Returns the output of git, or undefined if it fails.
 * @type {(cwd: string, ...args: string[]) => string | undefined}
 */
function runGit(cwd, ...args) {
  const { status, stdout } = spawnSync('git', args, { cwd, encoding: 'utf8' });
  return status === 0 ? stdout.trim() : undefined;
}
