import { ZkdCommand } from '../../cli/base/base-command.js';
import { expectedAt, type Candidate, type Expected } from '../../cli/completion/expected.js';
import { engineFlags, type EngineFlagValues } from '../../cli/flags/engine.js';
import { clusterFlag } from '../../cli/flags/cluster.js';
import { within } from '../../runtime/async/within.js';

/** Users do not wait longer than this for a completion. */
const PATIENCE_MS = 1000;

interface CandidatesResult {
  readonly complete: 'words' | 'files' | 'folders';
  readonly candidates: readonly Candidate[];
}

interface Asked extends EngineFlagValues {
  readonly cluster?: string | undefined;
}

/** Labels set by other programs may contain anything, so only plain words are offered to the shell. */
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
    const expected = expectedAt(this.config, this.childArgv);
    const { what, before, typed } = expected;
    const complete = what === 'file' ? 'files' : what === 'folder' ? 'folders' : 'words';
    const all = await this.#candidates(expected, flags);
    const candidates = all
      .filter(({ value }) => value.startsWith(typed))
      .map(({ value, description }) => ({ value: `${before}${value}`, description: description.replace(/\s+/g, ' ') }))
      .filter(isPlain);
    this.print([complete, ...candidates.map(({ value, description }) => `${value}\t${description}`)]);
    return { complete, candidates };
  }

  async #candidates(expected: Expected, flags: Asked): Promise<readonly Candidate[]> {
    if (expected.what === 'words') return expected.words;
    if (expected.what === 'file' || expected.what === 'folder') return [];
    return (await within(PATIENCE_MS, this.#askEngine(expected, flags)).catch(() => undefined)) ?? [];
  }

  /** Options on the typed line override the environment variables, which are in the flags of this command. */
  async #askEngine({ what, line }: Expected, flags: Asked): Promise<readonly Candidate[]> {
    const typed = (name: string): string | undefined => line.flags.get(name)?.at(-1);
    const dockerHost = typed('docker-host');
    const context = typed('context');
    const named = { 'docker-host': dockerHost, context };
    // Load this only here: most completions need no engine, and each loaded module delays them.
    const { listClusters, listMemberStates } = await import('../../cluster/index.js');
    const engine = await (dockerHost === undefined && context === undefined
      ? this.engine(flags)
      : this.engine(named, this.childArgv));
    const clusters = async () => listClusters(engine);
    if (what === 'ensemble') {
      return (await clusters()).map(({ name, state, size }) => ({
        value: name,
        description: `${state}, size ${size}`,
      }));
    }
    const said = line.args[0] ?? typed('cluster') ?? flags.cluster;
    const names = said === undefined ? (await clusters()).map(({ name }) => name) : [said];
    // With several ensembles and none selected, a member id is ambiguous.
    if (names[0] === undefined || names.length > 1) return [];
    const given = line.flags.get('member') ?? [];
    return (await listMemberStates(engine, names[0]))
      .map(({ id, role, state }) => ({ value: String(id), description: `${role}, ${state}` }))
      .filter(({ value }) => !given.includes(value));
  }
}
