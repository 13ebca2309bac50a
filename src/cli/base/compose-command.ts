/** The base class of the `compose` commands. It reads the project, and selects and starts its ZooKeeper. */
import type { ActionContext } from '../../action-context.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { Lazy } from '../../runtime/async/lazy.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import {
  openCompose,
  readProject,
  type Compose,
  type ComposeSelection,
  type Project,
} from '../../services/compose/project/index.js';
import {
  findProjectZooKeeper,
  rejectTakenNames,
  takeTurn,
  type ProjectZooKeeper,
} from '../../services/compose/zookeeper/index.js';
import type { AgentPresence } from '../../services/registry/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { composeSelectionOf, projectFlags } from '../flags/compose/project.js';
import { TARGET_FLAGS } from '../flags/target/names.js';
import { rejectOnWindows } from '../native-windows.js';
import type { StartContext, ZooKeeperStart } from '../shared/project-zookeeper.js';
import { selectProjectTarget } from '../target/project-target.js';
import { DeploymentCommand } from './deployment-command.js';

export interface OpenedProject {
  readonly compose: Compose;
  readonly project: Project;
  readonly zookeeper: ProjectZooKeeper;
}

const CONNECT_TIMEOUT_MS = 10_000;

/** A command spreads `ComposeCommand.flags` into its own. Starting ZooKeeper needs `--yes` and `--no-agent`. */
export abstract class ComposeCommand<Result extends object> extends DeploymentCommand<Result> {
  static override exits: readonly ExitCodeName[] = [...DeploymentCommand.exits, 'conflict'];
  // For its manifest, oclif stops collecting static properties at the first base class that has none.
  static override enableJsonFlag = true;
  static override baseFlags = DeploymentCommand.baseFlags;
  static override flags = { ...projectFlags, ...DeploymentCommand.flags };

  readonly #project = new Lazy<OpenedProject>();
  readonly #turn = new Lazy<() => Promise<void>>();

  get #flags(): { readonly root: string; readonly timeout: number } {
    return this.input as { readonly root: string; readonly timeout: number };
  }

  /** Reads the project, and selects its ZooKeeper. Rejects with `usage` if a flag or a variable selects another. */
  protected openProject(): Promise<OpenedProject> {
    return this.#project.get(async () => {
      rejectOnWindows(this.context.platform, '"zkd compose"', 'shell');
      const openComposeFor = await this.#composeOpener();
      const compose = openComposeFor(composeSelectionOf(this.input));
      const project = await readProject(compose);
      const zookeeper = await findProjectZooKeeper(project, compose, await this.engine());
      if (zookeeper.kind !== 'external') {
        // A flag may override a variable that selects another ZooKeeper.
        if (!TARGET_FLAGS.some(this.targets.selection.isExplicit)) this.output.suggestions.useComposeFile();
        await selectProjectTarget(project.name, zookeeper, this.targets);
      }
      return { compose, project, zookeeper };
    });
  }

  async #composeOpener(): Promise<(selection: ComposeSelection) => Compose> {
    const engine = await this.engine();
    const options = { engine, env: this.context.env, signal: this.interruption() };
    return (selection) => openCompose({ ...options, selection, onWarning: this.output.printWarningOnce });
  }

  protected async actionContext(): Promise<ActionContext> {
    const signal = this.interruption();
    const [engine, observer] = await Promise.all([this.engine(), this.output.observer()]);
    return { engine, probe: this.context.queryServer, observer, signal };
  }

  /** Waits until no other command changes the project. The turn lasts until this command ends. */
  protected async takeTurn(): Promise<void> {
    if (this.isDryRun) return;
    const [{ project }, context] = await Promise.all([this.openProject(), this.actionContext()]);
    await this.#turn.get(() => takeTurn(project.name, { ...context, timeoutMs: this.#flags.timeout }));
  }

  /** Takes the project's turn, and starts the ZooKeeper that its file has. A dry run only plans that. */
  protected async startZooKeeper(): Promise<ZooKeeperStart> {
    const { project } = await this.openProject();
    const [context] = await Promise.all([this.actionContext(), this.takeTurn()]);
    const start = await this.#startServers(context);
    if (start.isServing)
      await rejectTakenNames(project, { ...context, session: await this.#session(), root: this.#flags.root });
    return start;
  }

  async #startServers(context: ActionContext): Promise<ZooKeeperStart> {
    const { compose, project, zookeeper } = await this.openProject();
    if (zookeeper.kind === 'external') {
      if (zookeeper.warning !== undefined) await this.#reportUsualTarget(zookeeper.warning);
      return { steps: [], changed: false, isServing: true };
    }
    const { startEnsemble, startOwnService } = await import('../shared/project-zookeeper.js');
    const openComposeFor = await this.#composeOpener();
    const options = this.changeOptions;
    const start: StartContext = {
      ...context,
      project,
      compose,
      options,
      confirm: options.confirm,
      allowCancelling: options.allowCancelling,
      showPlan: (steps) => this.output.printInfo(steps.join('\n')),
      timeoutMs: this.#flags.timeout,
      pull: this.context.env['ZKD_PULL'] === 'never' ? 'never' : 'missing',
      openFile: (file) => openComposeFor({ files: [file], projectName: project.name, profiles: [], envFiles: [] }),
      connect: (timeoutMs) => this.#session(timeoutMs),
    };
    return zookeeper.kind === 'managed' ? startEnsemble(start) : startOwnService(zookeeper.services, start);
  }

  async #reportUsualTarget(warning: string): Promise<void> {
    const target = await this.targets.first().catch(ignoreError('The connection reports it'));
    this.output.printWarning(`zkd uses ${target?.name ?? 'the usual target'}, because ${warning}`);
  }

  /** Starts an agent for this project, unless its ZooKeeper has one. Call this only while ZooKeeper serves. */
  protected async ensureProjectAgent(): Promise<AgentPresence | undefined> {
    const { project, zookeeper } = await this.openProject();
    const { root } = this.#flags;
    if (zookeeper.kind === 'managed') return this.ensureAgent({ root });
    if (zookeeper.kind === 'external') {
      const registered = project.services.find(({ registeredNames }) => registeredNames.length > 0);
      const networks = registered?.networks ?? [];
      return this.ensureAgent({ root, network: networks.find((name) => name.startsWith('zkd-')) ?? networks[0] });
    }
    const [{ ensureOwnServiceAgent }, session] = await Promise.all([import('../agent/index.js'), this.#session()]);
    return ensureOwnServiceAgent({ project: project.name, root, session }, this.agentHost);
  }

  async #session(limitMs = CONNECT_TIMEOUT_MS): Promise<ZooKeeperSession> {
    const latest = this.sessions.first?.session;
    if (latest?.state === 'connected') return latest;
    const { session } = await this.sessions.connect({ timeoutMs: Math.min(this.#flags.timeout, limitMs) });
    return session;
  }

  override async finally(): Promise<void> {
    const endTurn = await this.#turn.peek();
    await endTurn?.().catch(ignoreError('The next run sees that this process has exited'));
    await super.finally();
  }
}
