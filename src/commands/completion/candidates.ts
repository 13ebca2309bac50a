import { ZkdCommand } from '../../cli/base/base-command.js';
import { expectationAt, type Candidate, type Expectation } from '../../cli/completion/expected.js';
import { engineFlags, type EngineFlagValues } from '../../cli/flags/engine.js';
import { clusterFlag } from '../../cli/flags/cluster.js';
import { waitAtMost } from '../../runtime/async/wait-at-most.js';

/** Users do not wait longer than this for a completion. */
const ENGINE_TIMEOUT_MS = 1000;

interface CandidatesResult {
  readonly complete: 'words' | 'files' | 'folders';
  readonly candidates: readonly Candidate[];
}

interface CandidateFlags extends EngineFlagValues {
  readonly cluster?: string | undefined;
}

/** Whether a candidate is safe to offer to the shell. Labels set by other programs may contain anything. */
const isPlain = ({ value }: Candidate): boolean => /^[\w@%+=:,./-]+$/.test(value);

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
    const { type, prefix, partial } = expected;
    const complete = type === 'file' ? 'files' : type === 'folder' ? 'folders' : 'words';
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
    return (await waitAtMost(ENGINE_TIMEOUT_MS, this.#queryEngine(expected, flags)).catch(() => undefined)) ?? [];
  }

  /**
   * Lists the ensembles or members. Flags on the line being completed override the environment variables, which are in
   * `flags`.
   */
  async #queryEngine({ type, line }: Expectation, flags: CandidateFlags): Promise<readonly Candidate[]> {
    const partial = (name: string): string | undefined => line.flags.get(name)?.at(-1);
    const dockerHost = partial('docker-host');
    const context = partial('context');
    const lineFlags = { 'docker-host': dockerHost, context };
    // Load this only here: most completions need no engine, and each loaded module delays them.
    const { listClusters, listMemberStates } = await import('../../cluster/index.js');
    const engine = await (dockerHost === undefined && context === undefined
      ? this.engine(flags)
      : this.engine(lineFlags, this.childArgv));
    const clusters = async () => listClusters(engine);
    if (type === 'ensemble') {
      return (await clusters()).map(({ name, state, size }) => ({
        value: name,
        description: `${state}, size ${size}`,
      }));
    }
    const selected = line.args[0] ?? partial('cluster') ?? flags.cluster;
    const names = selected === undefined ? (await clusters()).map(({ name }) => name) : [selected];
    // With several ensembles and none selected, a member id is ambiguous.
    if (names[0] === undefined || names.length > 1) return [];
    const usedIds = line.flags.get('member') ?? [];
    return (await listMemberStates(engine, names[0]))
      .map(({ id, role, state }) => ({ value: String(id), description: `${role}, ${state}` }))
      .filter(({ value }) => !usedIds.includes(value));
  }
}
