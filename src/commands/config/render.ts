import { string as stringArg } from '@oclif/core/args';
import { boolean } from '@oclif/core/flags';
import { configurationRootFlag } from '../../cli/flags/config/configuration.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { dryRunFlag, ignoredYesFlag } from '../../cli/flags/common/confirm.js';
import { outFileFlags, filePlacementOf } from '../../cli/flags/config/out-file.js';
import { registryFlag } from '../../cli/flags/services/registry.js';
import { settleFlag } from '../../cli/flags/common/settle.js';
import { readInput } from '../../cli/flags/znode/znode.js';
import { dataDocument, type DataDocument } from '../../cli/render/znode/znode.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import {
  followSources,
  isReloadDue,
  updateFile,
  previewFileUpdate,
  readSources,
  renderTemplate,
  TEMPLATE_SIZE_LIMIT,
  keepFileCurrent,
  type OutputFile,
  type Sources,
} from '../../services/configuration/index.js';
import { rejectOnWindows, warnIfUnprotected } from '../../cli/native-windows.js';
import { messageOf, ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { asUtf8 } from '../../runtime/text/decode-text.js';
import { retryStartFlag } from '../../cli/flags/common/unattended.js';

interface RenderResult extends Partial<DataDocument> {
  readonly out: string | null;
  /** Whether the file has changed, or would change in a dry run; null without `--out`. */
  readonly changed: boolean | null;
  /** Revision of the configuration that the file was rendered from. */
  readonly revision: number;
  readonly dryRun: boolean;
}

type RenderFunction = (sources: Sources) => Promise<RenderResult>;
type FollowFunction = (signal: AbortSignal) => AsyncIterable<Sources>;

interface WatchedFile {
  readonly path: string;
  readonly follow: FollowFunction;
  readonly retriesFirst: boolean;
}

/** These flags would have no effect without --out, so they are rejected. */
const FLAGS_THAT_REQUIRE_OUT = ['mode', 'owner', 'check', 'exec', 'signal', 'pid-file', 'hook-timeout', 'dry-run'];

export default class ConfigRender extends SessionCommand<RenderResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'zookeeper-unavailable',
    'partial',
    'denied',
    'refused',
  ];
  static override changes = ['out'];
  static override changesOnlyFiles = true;
  static override summary = 'Create a file from a template, keys and registered services.';
  static override description = `Templates use Handlebars, with helpers such as {{get "shop/db.url"}}, {{#each (ls "shop")}}, {{#each (services "web")}} and {{env "HOME"}}. A missing value is an error, unless the helper has default= or min=0.
With --out, the file is replaced atomically, and only if its content changes. If the template or --check fails, the old file stays.`;
  static override examples = [
    { description: 'Print the result', command: '<%= config.bin %> config render shop.hbs' },
    {
      description: 'Keep the configuration of a proxy up to date',
      command: `<%= config.bin %> config render haproxy.hbs --watch --out haproxy.cfg --check 'haproxy -c -f "$ZKD_RENDERED"' --exec 'systemctl reload haproxy'`,
    },
    {
      description: 'Write a file that only one group can read, and signal the program',
      command:
        '<%= config.bin %> config render shop.hbs --out shop.conf --mode 0440 --owner root:shop --signal HUP --pid-file shop.pid',
    },
  ];
  static override args = {
    template: stringArg({ description: 'Template file, or - for stdin.', required: true, ignoreStdin: true }),
  };
  static override flags = {
    ...outFileFlags,
    watch: boolean({ summary: 'Keep running, and update the file until Ctrl-C.' }),
    ...dryRunFlag,
    ...advanced({
      ...retryStartFlag({ dependsOn: ['watch'] }),
      ...settleFlag,
      ...configurationRootFlag,
      ...registryFlag,
      ...ignoredYesFlag,
    }),
  };

  async run(): Promise<RenderResult> {
    const { args, flags } = await this.parse(ConfigRender);
    const { out, watch, root, registry, settle: settleMs } = flags;
    if (watch && out === undefined) throw new ZkdError('usage', '--watch requires --out');
    const unusableFlag =
      out === undefined ? FLAGS_THAT_REQUIRE_OUT.find((name) => this.invocation.isExplicit(name)) : undefined;
    if (unusableFlag !== undefined) throw new ZkdError('usage', `--${unusableFlag} requires --out`);
    if (out !== undefined) this.#checkPlatform(out, flags);
    const template = asUtf8(await readInput(args.template, this.context.stdin, TEMPLATE_SIZE_LIMIT));
    const { env } = this.context;
    const signal = this.interruption();
    const request = { templates: [template], root, registry, env };
    const hookContext = {
      env,
      signal,
      timeoutMs: flags['hook-timeout'],
      warn: (text: string) => this.output.printWarning(text),
    };
    const resolveOutFile = async (): Promise<OutputFile | undefined> =>
      out === undefined ? undefined : filePlacementOf(out, flags, hookContext);
    // Invalid flags are rejected before zkd connects. Each write resolves the owner's name again.
    await resolveOutFile();
    const write: RenderFunction = async (sources) => {
      const outFile = await resolveOutFile();
      const { revision } = sources.configuration;
      const content = await renderTemplate(template, sources, { signal, timeoutMs: flags.timeout });
      const { isDryRun: dryRun } = this;
      if (outFile) return { out: outFile.path, changed: await this.#updateOutFile(content, outFile), revision, dryRun };
      if (!this.output.isJson) await this.output.writeFile(content);
      return { out: null, changed: null, revision, dryRun, ...dataDocument(content) };
    };
    if (!watch || out === undefined || this.isDryRun) {
      const result = await this.sessions.run(async (session) => write(await readSources(session, request, signal)));
      return this.#reportResult(result);
    }
    const onConnection = (isConnected: boolean): void =>
      this.output.printInfo(
        isConnected ? 'Connected again' : 'The connection to ZooKeeper was lost; the file is left unchanged',
      );
    const open = this.sessions.createOpener();
    const follow: FollowFunction = (until) =>
      followSources({ open, signal: until, onConnection }, { ...request, settleMs });
    return this.sessions.retryStart(() =>
      this.#watch({ path: out, follow, retriesFirst: flags['retry-start'] }, write),
    );
  }

  #checkPlatform(out: string, flags: Partial<Record<'check' | 'exec' | 'signal', unknown>>): void {
    const { platform } = this.context;
    if (flags.check !== undefined) rejectOnWindows(platform, '--check', 'shell');
    if (flags.exec !== undefined) rejectOnWindows(platform, '--exec', 'shell');
    // On Windows, Node would kill the process instead of sending the signal.
    if (flags.signal !== undefined) rejectOnWindows(platform, '--signal', 'signals');
    warnIfUnprotected(platform, out, (text) => this.output.printWarning(text));
  }

  #updateOutFile(content: Uint8Array, outFile: OutputFile): Promise<boolean> {
    const preview = async (): Promise<boolean> => {
      const isChanged = await previewFileUpdate(content, outFile);
      if (isChanged && outFile.check) this.output.print('Would check the new file with --check');
      const needsReload = isChanged ? outFile.reload !== undefined : await isReloadDue(outFile);
      if (needsReload) this.output.print('Would notify the program with --exec or --signal');
      return isChanged;
    };
    return this.execute({ preview, apply: () => updateFile(content, outFile) });
  }

  #reportResult(rendered: RenderResult): RenderResult {
    const { out, changed, dryRun } = rendered;
    if (changed === true) this.output.summarize(`${out}: ${dryRun ? 'would be written' : 'written'}`);
    if (changed === false) this.output.printInfo(this.output.withTarget(`${out}: already up to date`));
    return rendered;
  }

  async #watch(file: WatchedFile, render: RenderFunction): Promise<RenderResult> {
    this.isStream = true;
    let isFirst = true;
    const write = async (sources: Sources, isRetry: boolean): Promise<void> => {
      const rendered = await render(sources);
      if (isFirst || isRetry || rendered.changed === true) await this.#writeEvent(rendered, isFirst);
      isFirst = false;
    };
    const onError = (error: unknown): void => this.output.printWarning(messageOf(error));
    await this.stream((signal) => keepFileCurrent({ ...file, write, onError, signal }));
    return {} as RenderResult;
  }

  /** Prints one event of `--watch`. Returns false if stdout was closed. */
  #writeEvent(rendered: RenderResult, isFirst: boolean): Promise<boolean> {
    const document = { time: new Date().toISOString(), ...rendered };
    const line = `${rendered.out}: ${rendered.changed === true ? 'written' : 'up to date'}`;
    return this.output.writePart(document, () => (isFirst ? this.output.withTarget(line) : line));
  }
}
