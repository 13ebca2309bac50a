// Records on which commit each file of the soak run has passed, so that the run can be finished in parts.
import { spawnSync } from 'node:child_process';
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../../..', import.meta.url));
/** Each line has a file, `passed` or `open`, the commit and the time. The last line of a file counts. */
const JOURNAL = `${root}test-results/soak.txt`;
const IMPORTS_LONG_FORMS = /long-forms\.js|kill-at-each-step\.js/;

/** Lists the files in test/soak, and the other tests that have a long form. */
export const listSoakFiles = () =>
  readdirSync(`${root}test`, { recursive: true, encoding: 'utf8' })
    .map((file) => `test/${file}`)
    .filter((file) => file.endsWith('.test.ts'))
    .filter((file) => file.startsWith('test/soak/') || IMPORTS_LONG_FORMS.test(readFileSync(root + file, 'utf8')));

export class SoakResults {
  #journal;
  #files;

  constructor(journal = JOURNAL, files = listSoakFiles()) {
    this.#journal = journal;
    this.#files = files;
  }

  /** Keeps the earlier results beside the journal, because they may have taken hours. */
  startOver() {
    if (!existsSync(this.#journal)) return;
    const earlier = `${this.#journal}.${Date.now()}`;
    renameSync(this.#journal, earlier);
    console.log(`The soak run starts over. The earlier results are now in ${earlier}`);
  }

  /** @returns {import('./failed-files.js').RecordResult} */
  createRecorder(commit = describeCommit()) {
    return (file, hasFailed) => {
      const fields = [file, hasFailed ? 'open' : 'passed', commit, new Date().toISOString()];
      mkdirSync(dirname(this.#journal), { recursive: true });
      appendFileSync(this.#journal, `${fields.join(' ')}\n`);
    };
  }

  /** Lists the files that have failed, were interrupted, or have not run. */
  listOpenFiles() {
    const commits = this.#readCommits();
    return this.#files.filter((file) => !commits.has(file));
  }

  summarize() {
    const commitOf = this.#readCommits();
    const commits = this.#files.flatMap((file) => commitOf.get(file) ?? []);
    const countOn = (commit) => commits.filter((other) => other === commit).length;
    return [
      `${commits.length} of ${this.#files.length} files of the soak run have passed.`,
      ...Array.from(new Set(commits), (commit) => `  ${countOn(commit)} on commit ${commit}`),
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

function describeCommit() {
  const { stdout } = spawnSync('git', ['describe', '--always', '--dirty'], { cwd: root, encoding: 'utf8' });
  return stdout?.trim() || 'unknown';
}
