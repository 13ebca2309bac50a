import { boolean } from '@oclif/core/flags';
import { ComposeCommand } from '../../cli/base/compose-command.js';
import { createHolder } from '../../cli/base/holder.js';
import { dryRunFlag, yesFlag } from '../../cli/flags/common/confirm.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { noAgentFlag } from '../../cli/flags/services/agent.js';
import { HOLDER_SESSION_TIMEOUT } from '../../cli/flags/sessions/hold.js';
import { describeOutcome, renderProjectChanges } from '../../cli/render/compose/up.js';
import { readKeysRequest, withRegistry } from '../../cli/shared/project-input.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { parseDurationMs } from '../../runtime/text/quantities.js';
import { advice } from '../../runtime/text/suggestion.js';
import { OpenSessions } from '../../servers/connection/index.js';
import {
  checkProject,
  planProjectUp,
  previewWithoutZooKeeper,
  provideImages,
  type ProjectChanges,
  type ProjectUpRequest,
} from '../../services/compose/up/index.js';
import type { HolderContext } from '../../services/recipes/index.js';

interface ComposeUpResult extends ProjectChanges {
  readonly project: string;
  /** The steps that provide the images and ZooKeeper. */
  readonly plan: readonly string[];
  readonly changed: boolean;
  readonly dryRun: boolean;
}

export default class ComposeUp extends ComposeCommand<ComposeUpResult> {
  static override exits: readonly ExitCodeName[] = [...ComposeCommand.exits, 'lost', 'partial', 'negative'];
  static override changes = true;
  static override summary = 'Deploy a compose project, and update it without failed requests.';
  static override description = `Starts the project's ZooKeeper, applies the keys of x-zkd.config, and has docker compose create the services in the order of depends_on. It returns when every service is healthy or has exited with 0, and its replicas are registered and served.
Run it again after every change. A registered service is replaced one replica at a time, and keeps its old replicas if a new one fails. A service with x-zkd.lock runs every time, while zkd holds that lock. Requires Compose 5.`;
  static override examples = [
    { description: 'Deploy the project in this folder', command: '<%= config.bin %> compose up' },
    { description: 'Show what would change, and why', command: '<%= config.bin %> compose up --dry-run' },
    {
      description: 'Build the images, and remove the services that have left the file',
      command: '<%= config.bin %> compose up --build --remove-orphans',
    },
  ];
  static override flags = {
    ...ComposeCommand.flags,
    build: boolean({ summary: 'Build the images, even if they exist.' }),
    'remove-orphans': boolean({ summary: 'Drain and remove the services and balancers that have left the file.' }),
    ...dryRunFlag,
    ...advanced(yesFlag),
    ...noAgentFlag,
  };

  async run(): Promise<ComposeUpResult> {
    const { flags } = await this.parse(ComposeUp);
    const request = await this.#readRequest(flags);
    const engine = await this.engine();
    await checkProject(request, engine);
    const { imageSteps, start } = await this.#prepare(request);
    const changes = start.isServing ? await this.#converge(request) : await previewWithoutZooKeeper(request, engine);
    const plan = [...imageSteps, ...start.steps];
    const changed = start.changed || hasChanges(changes);
    const result = { project: request.project.name, plan, ...changes, changed, dryRun: this.isDryRun };
    this.#print(result, request, start.outdated);
    return result;
  }

  async #readRequest(flags: {
    readonly build: boolean;
    readonly 'remove-orphans': boolean;
  }): Promise<ProjectUpRequest> {
    const { env } = this.context;
    const opened = await this.openProject();
    return {
      ...opened,
      ...(await readKeysRequest(opened.project, this.context, this.output)),
      builds: flags.build,
      pull: env['ZKD_PULL'] === 'never' ? 'never' : 'missing',
      removesOrphans: flags['remove-orphans'],
    };
  }

  /** Provides the images and starts ZooKeeper. Both run at once, unless compose provides ZooKeeper's image. */
  async #prepare(request: ProjectUpRequest) {
    const [context] = await Promise.all([this.actionContext(), this.takeTurn()]);
    const providing = provideImages(request, { ...context, isDryRun: this.isDryRun });
    if (request.zookeeper.kind === 'service') await providing;
    const starting = this.startZooKeeper();
    await Promise.allSettled([providing, starting]);
    return { imageSteps: await providing, start: await starting };
  }

  async #converge(request: ProjectUpRequest): Promise<ProjectChanges> {
    const context = await withRegistry(await this.deploymentContext(), this.targets);
    const plan = await planProjectUp(request, {
      ...context,
      engineOptions: this.agentHost.engineOptions,
      createHolder: () => this.#createHolder(),
      ensureAgent: () => this.ensureProjectAgent(),
    });
    return this.execute(plan);
  }

  /** The command keeps handling signals while a job runs, because they also have to end the other services' steps. */
  #createHolder(): HolderContext {
    const { context, output } = this;
    // A job does not take over the command's output or exit code.
    const childReport = { failureFields: {}, isStarted: false };
    const signal = this.interruption();
    const own = new OpenSessions();
    const sessionTimeoutMs = this.invocation.isSet('session-timeout')
      ? undefined
      : parseDurationMs(HOLDER_SESSION_TIMEOUT);
    const connect = async () => own.open(await this.sessions.connection({ sessionTimeoutMs }), { signal });
    const sessions = Object.assign(own, { connect });
    const signals = { handOver: () => signal.throwIfAborted() };
    return createHolder({ context, sessions, signals, output, childReport, interruption: () => signal });
  }

  #print(result: ComposeUpResult, { compose }: ProjectUpRequest, outdated: readonly string[] = []): void {
    const { output } = this;
    const { project, plan, orphans, changed, dryRun } = result;
    output.closeProgress();
    output.print([...(dryRun ? plan : []), ...renderProjectChanges(result, dryRun)]);
    for (const { name, kind } of orphans.filter(({ removed }) => !removed)) {
      const removal = compose.suggestZkd('up', ['--remove-orphans']);
      output.printWarning(advice`The ${kind} "${name}" has left the file. To remove it: ${removal}`);
    }
    output.summarize(`${output.style.stdout.strong(project)}: ${describeOutcome({ changed, dryRun }, outdated)}`);
    if (!dryRun) output.suggestNext(compose.suggestZkd('status'));
  }
}

function hasChanges({ keys, services, balancers, orphans }: ProjectChanges): boolean {
  if (keys.length > 0 || orphans.some(({ removed }) => removed)) return true;
  return services.some(({ action }) => action !== 'none') || balancers.some(({ plan }) => plan.length > 0);
}
