/** The base class of `cluster rescue` and `restore`, which write a runbook for servers that zkd does not manage. */
import { join } from 'node:path';
import { ZkdError } from '../../errors.js';
import type { Recovery, RunbookRemote, RunbookResult, RunbookRoute } from '../../operations/runbook/index.js';
import { withCleanUp } from '../../runtime/async/clean-up.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { withImplied } from '../output/suggestion.js';
import { ACCESS_FLAGS, withEngine, type TargetFlags } from '../output/target-flags.js';
import { remoteDocument } from '../render/target/remotes.js';
import type { Target } from '../target/target.js';
import { connectOfVariable, isExternal } from '../target/selection.js';
import { ClusterCommand } from './cluster-command.js';
import { SERVER_FLAGS } from '../flags/target/names.js';

function routeOf({ route, execVia }: Target, { 'docker-host': host, context }: TargetFlags): RunbookRoute {
  if (route?.kind === 'kube')
    return { kind: 'kubernetes', kubectl: route.kubectl, container: route.workload.pods[0]?.container ?? '' };
  if (execVia !== undefined) return { kind: 'hosts', execVia };
  if (host !== undefined) return { kind: 'containers', docker: ['docker', `--host=${host}`] };
  return { kind: 'containers', docker: context === undefined ? ['docker'] : ['docker', `--context=${context}`] };
}

/** A change of the credentials does not select other servers. */
const SELECTING_FIELD = /^(?:connect|protected|via|execVia|serverConfig|docker|kube|chroot)/;

function remoteOf(target: Target): RunbookRemote | undefined {
  if (target.kind !== 'remote') return undefined;
  const { name, isProtected } = target.remote;
  const fields = Object.entries(remoteDocument(target.remote)).filter(([key]) => SELECTING_FIELD.test(key));
  return { name, isProtected, settings: Object.fromEntries(fields) };
}

function rejectChroot(chroot: string | null, source: string): void {
  if (chroot === null) return;
  const message = `A recovery replaces the data of the whole ensemble, not only of the chroot ${chroot} of ${source}`;
  throw new ZkdError('usage', message, { suggestions: ['Select the servers without a chroot'] });
}

export abstract class RecoveryCommand<Result extends object> extends ClusterCommand<Result | RunbookResult> {
  // For a remote, these commands only write a file.
  static override changesOnlyFiles = true;

  /** Whether a flag on the command line is about servers that zkd does not manage. */
  protected get hasExternalFlags(): boolean {
    return ['runbook', ...SERVER_FLAGS, ...ACCESS_FLAGS].some(this.targets.selection.isExplicit);
  }

  /** Applies ZKD_CONNECT. `words` are the arguments and flags that a runbook for other servers would need. */
  protected async selectServers(words: readonly string[], options?: { readonly isRestore: boolean }): Promise<void> {
    const { selection } = this.targets;
    // With ZKD_CLUSTER, the user has named the whole ensemble.
    if (selection.cluster === undefined) rejectChroot(connectOfVariable(selection)?.chroot ?? null, 'ZKD_CONNECT');
    const runbook = this.invocation.explicitValueOf('runbook') ?? 'recover.sh';
    await this.requireFlagForOtherServers([...words, '--runbook', runbook], options);
  }

  protected async writeRunbook(recovery: Recovery, runbook: string | undefined): Promise<RunbookResult> {
    const file = this.#checkFlags(runbook);
    const target = await this.targets.first();
    const selected = withImplied(this.output.suggestions.target);
    const docker = this.targets.selection.remote?.docker;
    const targetFlags = docker ? withEngine(selected, docker.engine) : selected;
    const request = {
      file,
      recovery,
      connection: await this.targets.connect(target),
      route: routeOf(target, targetFlags),
      targetName: this.output.fullTargetName ?? target.name,
      targetFlags: Object.entries(targetFlags).flatMap(([name, value]) => (value ? [`--${name}`, value] : [])),
      remote: remoteOf(target),
      program: [process.execPath, join(this.config.root, 'bin', 'run.js')],
    };
    const context = {
      signal: this.interruption(),
      observer: await this.output.observer(),
      probe: this.context.queryServer,
      openEngine: () => this.engine(),
    };
    const { planRunbook } = await import('../../operations/runbook/index.js');
    const result = await withCleanUp(async (defer) => this.execute(await planRunbook(request, { ...context, defer })));
    this.#showRunbook(result);
    return result;
  }

  #checkFlags(file: string | undefined): string {
    const { remote, chroot } = this.targets.selection;
    if (!isExternal(this.targets.selection))
      throw new ZkdError(
        'usage',
        '--runbook and the connection flags require --docker, --kube, --connect or --cluster REMOTE',
        {
          suggestions: ['For an ensemble that zkd manages, run the same command without them'],
        },
      );
    rejectChroot(chroot, 'the target');
    if (file !== undefined) return file;
    throw new ZkdError(
      'usage',
      'zkd does not change servers that it does not manage, but it can write a script that does',
      {
        suggestions: ['Run the same command with --runbook recover.sh'],
        details: { remote: remote?.name, reason: 'not-managed' },
      },
    );
  }

  #showRunbook({ runbook, servers, preparations, dryRun }: RunbookResult): void {
    this.output.print(
      servers.map(({ name, content }) => `${name}: ${content ?? 'is down, and its files could not be read'}`),
    );
    this.output.print(`${runbook}: ${dryRun ? 'would be written' : 'written; no server was changed'}`);
    if (dryRun) return;
    for (const preparation of preparations) this.output.suggestNext(preparation);
    this.output.suggestNext(advice`Read the script, and run it: ${cmd`bash ${runbook}`}`);
  }
}
