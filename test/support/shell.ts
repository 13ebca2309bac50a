/**
 * A real shell on its own terminal. Tests send keys to its line editor, which is the only way to observe completion.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { retryUntil } from '../../src/runtime/async/retry-until.js';

export type ShellName = 'bash' | 'zsh';

const TAB = '\t';
const ALL_MATCHES = '\u0018a';
const REPORT_LINE = '\u0018p';
const LINE_START = '\u0001';
const CLEAR = '\u0015';
const END_OF_INPUT = '\u0004';
/** The shell prints this once its line editor runs. Keys sent before that would be handled by the terminal. */
const PROMPT = 'ready> ';

/**
 * Startup files that bind two keys: one inserts all completions, and one appends the current line to a file. The
 * function `words` appends its arguments to that file.
 */
const SETTINGS: Readonly<Record<ShellName, (answers: string) => string>> = {
  bash: (answers) => `PS1='${PROMPT}'; set +o history
eval "$(zkd completion bash)"
bind '"\\C-xa": insert-completions'
tell() { printf '%s\\n' "$READLINE_LINE" >>'${answers}'; }
words() { printf '<%s>' "$@" >>'${answers}'; echo >>'${answers}'; }
bind -x '"\\C-xp": tell'
bind '"\\C-u": kill-whole-line'
`,
  zsh: (answers) => `PS1='${PROMPT}'; unset zle_bracketed_paste
autoload -Uz compinit && compinit -D -u
eval "$(zkd completion zsh)"
bindkey -e
zle -C all-matches complete-word _generic
zstyle ':completion:all-matches:*' completer _all_matches _complete
zstyle ':completion:all-matches:*' insert true
bindkey '^Xa' all-matches
# Else zsh expands the word itself first, which runs what is quoted in it, whatever the command.
bindkey '^I' complete-word
tell() { print -r -- "$BUFFER" >>'${answers}'; }
words() { printf '<%s>' "$@" >>'${answers}'; echo >>'${answers}'; }
zle -N tell
bindkey '^Xp' tell
bindkey '^U' kill-whole-line
`,
};

const COMMANDS: Readonly<Record<ShellName, (folder: string) => string>> = {
  bash: (folder) => `bash --noprofile --rcfile ${join(folder, '.bashrc')} -i`,
  zsh: () => 'zsh -i',
};

export class Shell {
  readonly #folder: string;
  readonly #child: ChildProcess;
  readonly #answers: string;
  #lineCount = 0;
  #screen = '';

  private constructor(folder: string, child: ChildProcess, answers: string) {
    this.#folder = folder;
    this.#child = child;
    this.#answers = answers;
    child.stdout?.on('data', (chunk: Buffer) => (this.#screen += chunk.toString()));
  }

  /** Starts a shell with completion loaded, which finds `zkd` in `path`. The caller has to close it. */
  static async start(name: ShellName, options: { readonly path: string; readonly cwd: string }): Promise<Shell> {
    const folder = await mkdtemp(join(tmpdir(), 'zkd-shell-'));
    const answers = join(folder, 'answers');
    await writeFile(answers, '');
    for (const file of ['.bashrc', '.zshrc']) await writeFile(join(folder, file), SETTINGS[name](answers));
    const env = {
      ...process.env,
      PATH: options.path,
      ZDOTDIR: folder,
      TERM: 'xterm',
      LC_ALL: process.platform === 'darwin' ? 'en_US.UTF-8' : 'C.UTF-8',
      INPUTRC: '/dev/null',
      ZKD_CLUSTER: '',
    };
    const child = spawn('script', ['-qec', COMMANDS[name](folder), '/dev/null'], { cwd: options.cwd, env });
    const shell = new Shell(folder, child, answers);
    await shell.#until(async () => (shell.#screen.includes(PROMPT) ? true : undefined), 'no prompt');
    return shell;
  }

  /** Types the text, presses Tab, and returns the resulting line. */
  completed(typed: string): Promise<string> {
    return this.#answer(`${typed}${TAB}${REPORT_LINE}`);
  }

  /** Types the text, presses Tab and Enter, and returns the words that the shell would run, each as `<word>`. */
  completedWords(typed: string): Promise<string> {
    return this.#answer(`${typed}${TAB}${LINE_START}words \r`);
  }

  /** Returns all completions of the last word, as the shell inserts them into the line. */
  async candidates(typed: string): Promise<string[]> {
    const line = await this.#answer(`${typed}${ALL_MATCHES}${REPORT_LINE}`);
    const words = line.slice(typed.lastIndexOf(' ') + 1).split(' ');
    return words.filter((word) => word !== '').sort();
  }

  /** All output of the terminal so far. */
  get screen(): string {
    return this.#screen;
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#child.once('close', resolve));
    this.#child.stdin?.write(`${CLEAR}${END_OF_INPUT}`);
    await closed;
    await rm(this.#folder, { recursive: true, force: true });
  }

  async #answer(keys: string): Promise<string> {
    const lineNumber = (this.#lineCount += 1);
    this.#child.stdin?.write(`${CLEAR}${keys}`);
    const poll = async () => (await readFile(this.#answers, 'utf8')).split('\n').slice(0, -1)[lineNumber - 1];
    return this.#until(poll, `no answer to ${JSON.stringify(keys)}`);
  }

  async #until<T>(poll: () => Promise<T | undefined>, failure: string): Promise<T> {
    const found = await retryUntil(poll, { timeoutMs: 10_000, intervalMs: 20 });
    if (found === undefined) throw new Error(`${failure}; on the screen: ${JSON.stringify(this.#screen)}`);
    return found;
  }
}
