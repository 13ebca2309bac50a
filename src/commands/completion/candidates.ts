import { string } from '@oclif/core/flags';
import { ZkdCommand } from '../../cli/base/base-command.js';
import { toBashReplies } from '../../cli/completion/bash-replies.js';
import { expectationAt, type Candidate, type Expectation } from '../../cli/completion/expected.js';
import { unquoteWord } from '../../cli/completion/shell-words.js';
import { readSurface } from '../../cli/completion/surface.js';
import { engineChoice, engineFlags, type EngineFlagValues } from '../../cli/flags/target/engine.js';
import { clusterFlag } from '../../cli/flags/target/cluster.js';
import { listRemotes } from '../../servers/remotes/index.js';
import { waitAtMost } from '../../runtime/async/wait-at-most.js';
import { ignoreError, logIgnoredError } from '../../runtime/ignore-error.js';

/** How long to wait for the engine. Users would not wait longer for a completion. */
const ENGINE_TIMEOUT_MS = 1000;

interface CandidatesResult {
  readonly complete: 'words' | 'files' | 'folders' | 'znodes';
  readonly candidates: readonly Candidate[];
}

interface CandidateFlags extends EngineFlagValues {
  readonly cluster?: string;
}

/**
 * Whether a word is safe to offer to the shell without quotes. Words can come from labels, which other programs may
 * have set to any text.
 */
const isPlain = ({ value }: Candidate): boolean => /^[\w@%+=:,./-]+$/.test(value);

/** Returns the first line of the output, which tells the shell's script what to complete. */
function completionModeOf({ type }: Expectation): CandidatesResult['complete'] {
  if (type === 'znode' || type === 'other-znode') return 'znodes';
  if (type === 'file') return 'files';
  return type === 'folder' ? 'folders' : 'words';
}

export default class CompletionCandidates extends ZkdCommand<CandidatesResult> {
  static override hidden = true;
  static override takesChild = true;
  static override summary = 'Print the completions for a partly typed command line.';
  static override description = `The words typed after zkd follow "--". The last one is the word at the cursor as far as it is typed, and may be empty. With --shell bash, one more word follows: the end of that word, which bash will replace.
Prints "words", "znodes", "files" or "folders", then one candidate per line: the word, a tab, its description. A missing engine or ZooKeeper is not an error.`;
  static override examples = [
    { description: 'Commands', command: '<%= config.bin %> completion candidates --shell zsh -- cluster s' },
    { description: 'Flags', command: '<%= config.bin %> completion candidates --shell zsh -- cluster up --s' },
  ];
  static override flags = {
    shell: string({
      options: ['bash', 'zsh'],
      required: true,
      summary: 'The shell that has passed the words with their quotes.',
    }),
    ...clusterFlag,
    ...engineFlags,
  };

  async run(): Promise<CandidatesResult> {
    const { flags } = await this.parse(CompletionCandidates);
    const { child = [] } = this.invocation;
    const typedWords = flags.shell === 'bash' ? child.slice(0, -1) : child;
    const words = this.#unquote(typedWords);
    const expected = expectationAt(await readSurface(this.config, words.slice(0, -1)), words);
    const { prefix, partial } = expected;
    const complete = completionModeOf(expected);
    const all = await this.#candidates(expected, flags);
    const matches = all
      .filter(({ value }) => value.startsWith(partial))
      .map(({ value, description }) => ({ value: `${prefix}${value}`, description: description.replace(/\s+/g, ' ') }))
      .filter((candidate) => complete === 'znodes' || isPlain(candidate));
    const candidates = flags.shell === 'bash' ? this.#prepareForBash(matches) : matches;
    this.output.print([complete, ...candidates.map(({ value, description }) => `${value}\t${description}`)]);
    return { complete, candidates };
  }

  /** Returns the words as the command will get them. Nothing is expanded in the last one, which stays on the line. */
  #unquote(words: readonly string[]): string[] {
    const previousWords = words.slice(0, -1).map((word) => unquoteWord(word, this.context.env).text);
    return [...previousWords, unquoteWord(words.at(-1) ?? '').text];
  }

  #prepareForBash(candidates: readonly Candidate[]): Candidate[] {
    const [word = '', replaced = ''] = this.invocation.child?.slice(-2) ?? [];
    const values = candidates.map(({ value }) => value);
    return toBashReplies(values, word, replaced).map((value) => ({ value, description: '' }));
  }

  async #candidates(expected: Expectation, flags: CandidateFlags): Promise<readonly Candidate[]> {
    switch (expected.type) {
      case 'words':
        return expected.words;
      case 'file':
      case 'folder':
        return [];
      case 'znode':
      case 'other-znode': {
        const { lookUpPaths } = await import('../../cli/completion/path-lookup.js');
        const request = { ...expected, partial: expected.partial || '/', isOtherSide: expected.type === 'other-znode' };
        return (await lookUpPaths(request, this.config)).map((value) => ({ value, description: '' }));
      }
      case 'remote':
        return this.#remotes();
      case 'target':
        return [...this.#remotes(), ...(await this.#tryEngine(expected, flags))];
      case 'ensemble':
      case 'member':
        return this.#tryEngine(expected, flags);
    }
  }

  #remotes(): readonly Candidate[] {
    try {
      return listRemotes(this.context.env).map(({ name, connect, access }) => ({
        value: name,
        description: `remote, ${connect ?? access.kube}`,
      }));
    } catch (error) {
      logIgnoredError('Completion also works without remotes', error);
      return [];
    }
  }

  async #tryEngine(expected: Expectation, flags: CandidateFlags): Promise<readonly Candidate[]> {
    const lookup = waitAtMost(ENGINE_TIMEOUT_MS, this.#queryEngine(expected, flags));
    return (await lookup.catch(ignoreError('Completion also works without an engine'))) ?? [];
  }

  /**
   * Lists the ensembles or members. Flags on the line being completed override the environment variables, which are in
   * `flags`.
   */
  async #queryEngine({ type, line }: Expectation, flags: CandidateFlags): Promise<readonly Candidate[]> {
    const valueOnLine = (name: string): string | undefined => line.flags.get(name)?.at(-1);
    const dockerHost = valueOnLine('docker-host');
    const context = valueOnLine('context');
    const hasEngineOnLine = dockerHost !== undefined || context !== undefined;
    // Load this only here: most completions need no engine, and each loaded module delays them.
    const { listClusters, listMemberStates, parseContainerName } = await import('../../cluster/index.js');
    const choice = engineChoice({ 'docker-host': dockerHost, context }, (flag) => line.flags.has(flag));
    const hasOwnEngine = this.targets.selection.remote?.docker !== undefined;
    const engine = await this.engine(hasEngineOnLine && !hasOwnEngine ? choice : undefined);
    if (type !== 'member') {
      const clusters = await listClusters(engine);
      return clusters.map(({ name, state, size }) => ({ value: name, description: `${state}, size ${size}` }));
    }
    const [name, ...namedIds] = line.args;
    const selected = parseContainerName(name ?? '')?.cluster ?? name ?? valueOnLine('cluster') ?? flags.cluster;
    const names = selected === undefined ? (await listClusters(engine)).map(({ name }) => name) : [selected];
    // With several ensembles and none selected, a member id is ambiguous.
    if (names[0] === undefined || names.length > 1) return [];
    const usedIds = [...namedIds, ...(line.flags.get('member') ?? [])];
    const members = await listMemberStates(engine, names[0]);
    return members
      .map(({ id, role, state }) => ({ value: String(id), description: `${role}, ${state}` }))
      .filter(({ value }) => !usedIds.includes(value));
  }
}
