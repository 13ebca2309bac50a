import { string as stringArg } from '@oclif/core/args';
import { boolean } from '@oclif/core/flags';
import { DeploymentCommand } from '../../cli/base/deployment-command.js';
import { dryRunFlag, yesFlag } from '../../cli/flags/common/confirm.js';
import { missingOkFlag, USE_MISSING_OK } from '../../cli/flags/common/missing-ok.js';
import type { Engine } from '../../engine/index.js';
import { parseBoolean } from '../../runtime/text/parse-boolean.js';
import type { RegistryIdentity } from '../../services/registry/index.js';
import { hasReason, ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { formatCount, formatList, pluralize } from '../../runtime/text/plural.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import {
  listCreationTargets,
  missingServicesError,
  nameServices,
  namesInstance,
  planRemoval,
  suggestOwners,
  type MissingService,
  type ServiceRemoval,
  type ServiceRemovalContext,
} from '../../services/deployment/index.js';
import type { SkippedReplica } from '../../services/registry/replicas/index.js';
import { selectForRemoval } from '../../cli/target/service-target.js';

interface ContainersRmResult {
  readonly services: readonly ServiceRemoval[];
  /** The named containers that "containers run" has not created for this ensemble and root. */
  readonly skipped: readonly SkippedReplica[];
  readonly changed: boolean;
  readonly dryRun: boolean;
}

type RemovalFlags = { readonly root: string; readonly timeout: number };

export default class ContainersRm extends DeploymentCommand<ContainersRmResult> {
  static override exits: readonly ExitCodeName[] = [...DeploymentCommand.exits, 'conflict', 'partial'];
  static override changes = true;
  static override summary = 'Remove services, or some of their containers.';
  static override description = `Removes the containers that "zkd containers run" has created for this ensemble and root, and exits with 9 if it leaves one that no other ensemble owns. Running containers require --force or a confirmation, and get their stop signal first. Load balancers and named volumes are kept.
The command removes nothing if a name is unknown, and waits for rollouts of the services to end. If the ensemble no longer exists, pass its name with --cluster.`;
  static override examples = [
    { description: 'Stop and remove the service web', command: '<%= config.bin %> containers rm web --force' },
    { description: 'Drain and remove one container', command: '<%= config.bin %> containers rm web-2 --force' },
    {
      description: 'Show what would be removed',
      command: '<%= config.bin %> containers rm web --dry-run',
    },
    {
      description: 'Clean up after a job that may not have started its services',
      command: '<%= config.bin %> containers rm web api --force --volumes --missing-ok',
    },
  ];
  static override args = {
    service: stringArg({ description: 'Services, or some of their containers.', multiple: true, ignoreStdin: true }),
  };
  static override flags = {
    force: boolean({ char: 'f', summary: 'Stop and remove running containers without a prompt.' }),
    volumes: boolean({ char: 'v', default: false, summary: 'Also remove the anonymous volumes of the containers.' }),
    ...missingOkFlag('a service or a container'),
    ...dryRunFlag,
    ...yesFlag,
    ...DeploymentCommand.flags,
  };

  async run(): Promise<ContainersRmResult> {
    const { args, flags } = await this.parse(ContainersRm);
    const names = [...new Set(args.service)];
    if (names.length === 0) return this.#removeNothing(flags.force || flags['missing-ok']);
    if (names.length > 1) rejectSwitchValue(this.argv, names);
    for (const name of names) await this.#checkName(name, flags['missing-ok']);
    const context = { ...(await this.#removalContext(names, flags)), removesVolumes: flags.volumes };
    const plan = await planRemoval({ names, force: flags.force || flags.yes }, context);
    if (flags['missing-ok']) this.#printMissing(plan.missing);
    else rejectMissing(plan.missing, plan.hasWork, plan.remedies);
    const services = plan.hasWork ? await this.execute(plan) : await plan.preview();
    for (const service of services) this.#printResult(service);
    const changed = services.some((service) => service.changed);
    const result = { services, skipped: plan.skipped, changed, dryRun: this.isDryRun };
    if (plan.leftovers.length > 0) throw leftoversError(plan.leftovers, plan.remedies, result);
    return result;
  }

  /** Like `rm -f`, it accepts an empty list, which `$(zkd containers ls -aq)` may produce. */
  #removeNothing(isAccepted: boolean): ContainersRmResult {
    if (!isAccepted)
      throw new ZkdError('usage', 'No service or container specified', { suggestions: [cmd`zkd containers ls --all`] });
    this.output.printInfo('No service or container specified; nothing to remove');
    return { services: [], skipped: [], changed: false, dryRun: this.isDryRun };
  }

  /** Rejects `SERVICE/ID`. With `--missing-ok` it only warns, because a removed service may have had that name. */
  async #checkName(argument: string, isMissingOk: boolean): Promise<void> {
    if (argument === '') throw new ZkdError('usage', 'The name of a service cannot be empty');
    if (!(await namesInstance(argument, await this.engine()))) return;
    const hint = advice`To remove a registration: ${cmd`zkd containers deregister ${argument}`}`;
    if (!isMissingOk)
      throw new ZkdError('usage', `"${argument}" is not a service of "zkd containers run"`, { suggestions: [hint] });
    this.output.printWarning(hint);
  }

  #printMissing(missing: readonly MissingService[]): void {
    for (const { message } of missing) {
      const [finding] = message.split('\n');
      this.output.printInfo(this.output.withTarget(`${finding}; nothing to remove`));
    }
  }

  /** Connects to ZooKeeper, unless the user has named an ensemble or a remote that no longer exists. */
  async #removalContext(
    services: readonly string[],
    flags: RemovalFlags,
  ): Promise<Omit<ServiceRemovalContext, 'removesVolumes'>> {
    const engine = await this.engine();
    await selectForRemoval(services, this.targets);
    const target = await this.targets.first().catch(async (error: unknown) => {
      if (!(error instanceof ZkdError)) throw error;
      // The usual suggestions would turn this removal to the ZooKeeper of another project.
      if (hasReason(error, 'no-servers')) throw error.with({ suggestions: services.map(suggestDocker) });
      if (!hasReason(error, 'no-ensembles', 'ensemble-not-chosen')) throw error;
      const owners = await suggestOwners(services, engine);
      throw owners.length > 0 ? error.with({ suggestions: owners }) : error;
    });
    try {
      return await this.deploymentContext();
    } catch (error) {
      const cluster = target.kind === 'ensemble' ? target.cluster : undefined;
      if (error instanceof ZkdError && error.code === 'zookeeper-unavailable')
        throw leaseUnavailableError(error, services, { cluster, isDryRun: this.isDryRun });
      if (target.kind !== 'ensemble' || !hasReason(error, 'no-such-ensemble')) throw error;
      const { root, timeout: timeoutMs } = flags;
      const observer = await this.output.observer();
      return {
        engine,
        session: undefined,
        observer,
        signal: this.interruption(),
        ...(await this.#identifyRemoved(target.cluster, services, engine)),
        root,
        timeoutMs,
      };
    }
  }

  /** Identifies the ensemble or the remote that had this name when the services were created. */
  async #identifyRemoved(name: string, services: readonly string[], engine: Engine): Promise<RegistryIdentity> {
    const ofRemote = (await listCreationTargets(services, engine)).find(({ remote }) => remote === name);
    if (!ofRemote) return { cluster: name };
    this.output.targetName = `former remote "${name}"`;
    return { connect: ofRemote.servers.connect };
  }

  #printPlannedVolume(volume: string): void {
    // With an id of 64 digits, a terminal of 80 columns would break the line within a word.
    if (this.context.stdout.isTTY) this.output.print([`volume ${volume}:`, '  would be removed']);
    else this.output.print(`volume ${volume}: would be removed`);
  }

  #printResult({ service, containers, removedVolumes = [], keptVolumes, keptBalancers }: ServiceRemoval): void {
    const outcome = this.isDryRun ? 'would be removed' : 'removed';
    for (const name of containers) this.output.summarize(`${this.output.style.stdout.strong(name)}: ${outcome}`);
    if (this.isDryRun) for (const volume of removedVolumes) this.#printPlannedVolume(volume);
    for (const volume of keptVolumes) this.output.print(`volume ${volume}: kept`);
    for (const name of keptBalancers)
      this.output.printWarning(advice`Balancer "${name}" remains. To remove it: ${cmd`zkd lb rm ${name} --force`}`);
    if (!this.isDryRun && removedVolumes.length > 0)
      this.output.print(`${service}: deleted the data in ${formatCount(removedVolumes.length, 'anonymous volume')}`);
  }
}

function rejectMissing(missing: readonly MissingService[], hasOthers: boolean, remedies: readonly Suggestion[]): void {
  if (missing.length === 0) return;
  const error = missingServicesError(missing, hasOthers);
  throw error.with({ suggestions: [...remedies, ...error.suggestions, USE_MISSING_OK] });
}

function leftoversError(
  names: readonly string[],
  remedies: readonly Suggestion[],
  result: ContainersRmResult,
): ZkdError {
  const verb = result.dryRun ? 'would remain' : pluralize(names.length, 'remains', 'remain');
  const subject = `${pluralize(names.length, 'Container')} ${formatList(names)}`;
  const cause = 'zkd removes only the replicas that "containers run" has created for this ensemble and root';
  return new ZkdError('partial', `${subject} ${verb}, because ${cause}`, {
    suggestions: [
      ...remedies,
      'Name only those replicas, or remove the other containers with the command that manages them',
    ],
    details: { ...result, remainingContainers: names },
  });
}

const suggestDocker = (service: string): Suggestion =>
  advice`To remove the containers with Docker instead, find them with: ${cmd`docker ps --all --filter ${`label=zkd.service=${service}`}`}`;

/** Adds to a failed connection why the removal needs ZooKeeper, and how to do without it. */
function leaseUnavailableError(
  error: ZkdError,
  services: readonly string[],
  { cluster, isDryRun }: { readonly cluster: string | undefined; readonly isDryRun: boolean },
): ZkdError {
  const flags = isDryRun ? ['--services', '--dry-run'] : ['--services'];
  const alternatives =
    cluster === undefined
      ? services.map(suggestDocker)
      : [advice`To remove the ensemble with all of its services: ${cmd`zkd cluster down ${cluster} ${flags}`}`];
  const outcome = `Nothing was removed, because zkd cannot check whether ${nameServices(services)} ${pluralize(services.length, 'is', 'are')} being updated`;
  return error.with({
    message: `${error.message}\n${outcome}`,
    suggestions: [...error.suggestions, ...alternatives],
  });
}

/** Rejects `--volumes false`, which would turn the flag on, and add a service with the name "false". */
function rejectSwitchValue(argv: readonly string[], services: readonly string[]): void {
  for (const [index, word] of argv.entries()) {
    const flag = argv[index - 1] ?? '';
    const followsSwitch = flag.startsWith('-') && !flag.includes('=');
    if (!followsSwitch || !services.includes(word) || parseBoolean(word) === undefined) continue;
    throw new ZkdError('usage', `${flag} takes no value, but "${word}" follows it`, {
      suggestions: [`If "${word}" is a service, put it before the flags`],
    });
  }
}
