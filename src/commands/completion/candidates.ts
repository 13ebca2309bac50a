import { ZkdCommand } from '../../cli/base/base-command.js';
import { expectationAt, type Candidate, type Expectation } from '../../cli/completion/expected.js';
import { engineFlags, type EngineFlagValues } from '../../cli/flags/engine.js';
import { clusterFlag } from '../../cli/flags/cluster.js';
import { waitAtMost } from '../../runtime/async/wait-at-most.js';
import { ignoreError } from '../../runtime/ignore-error.js';

/** How long to wait for the engine. Users would not wait longer for a completion. */
const ENGINE_TIMEOUT_MS = 1000;

interface CandidatesResult {
  readonly complete: 'words' | 'files' | 'folders';
  readonly candidates: readonly Candidate[];
}

interface CandidateFlags extends EngineFlagValues {
  readonly cluster?: string | undefined;
}

/**
 * Whether a candidate is safe to offer to the shell. Candidates can come from labels, which other programs may have set
 * to any text.
 */
const isPlain = ({ value }: Candidate): boolean => /^[\w@%+=:,./-]+$/.test(value);

/** Returns the first line of the output, which tells the shell's script what to complete. */
function completionModeOf({ type }: Expectation): CandidatesResult['complete'] {
  if (type === 'file') return 'files';
  return type === 'folder' ? 'folders' : 'words';
}

export default class CompletionCandidates extends ZkdCommand<CandidatesResult> {
  static override hidden = true;
  static override takesChild = true;
  static override summary = 'Print the completions for a partly typed command line.';
  static override description = `The words typed after zkd follow "--". The last one is the word at the cursor as far as it is typed, and may be empty.
Prints "words", "files" or "folders", then one candidate per line: the word, a tab, its description. Asks the container engine for one second at most; a missing engine is not an error.`;
  static override examples = [
    { description: 'Commands', command: '<%= config.bin %> completion candidates -- cluster s' },
    { description: 'Flags', command: '<%= config.bin %> completion candidates -- cluster up --s' },
  ];
  static override flags = { ...clusterFlag, ...engineFlags };

  async run(): Promise<CandidatesResult> {
    const { flags } = await this.parse(CompletionCandidates);
    const expected = expectationAt(this.config, this.childArgv);
    const { prefix, partial } = expected;
    const complete = completionModeOf(expected);
    const all = await this.#candidates(expected, flags);
    const candidates = all
      .filter(({ value }) => value.startsWith(partial))
      .map(({ value, description }) => ({ value: `${prefix}${value}`, description: description.replace(/\s+/g, ' ') }))
      .filter(isPlain);
    this.print([complete, ...candidates.map(({ value, description }) => `${value}\t${description}`)]);
    return { complete, candidates };
  }

  async #candidates(expected: Expectation, flags: CandidateFlags): Promise<readonly Candidate[]> {
    if (expected.type === 'words') return expected.words;
    if (expected.type === 'file' || expected.type === 'folder') return [];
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
    const { listClusters, listMemberStates } = await import('../../cluster/index.js');
    const engine = hasEngineOnLine
      ? await this.engine({ 'docker-host': dockerHost, context }, this.childArgv)
      : await this.engine(flags);
    if (type === 'ensemble') {
      const clusters = await listClusters(engine);
      return clusters.map(({ name, state, size }) => ({ value: name, description: `${state}, size ${size}` }));
    }
    const selected = line.args[0] ?? valueOnLine('cluster') ?? flags.cluster;
    const names = selected === undefined ? (await listClusters(engine)).map(({ name }) => name) : [selected];
    // With several ensembles and none selected, a member id is ambiguous.
    if (names[0] === undefined || names.length > 1) return [];
    const usedIds = line.flags.get('member') ?? [];
    const members = await listMemberStates(engine, names[0]);
    return members
      .map(({ id, role, state }) => ({ value: String(id), description: `${role}, ${state}` }))
      .filter(({ value }) => !usedIds.includes(value));
  }
}
