import { boolean } from '@oclif/core/flags';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { explicitClusterArgument } from '../../cli/flags/target/cluster.js';
import { dryRunFlag, ignoredYesFlag } from '../../cli/flags/common/confirm.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { verboseFlag } from '../../cli/flags/common/verbose.js';
import { mentionDeletedData, renderRemoval, renderRemovedServices } from '../../cli/render/cluster/actions.js';
import { findEnsembleAgents, stopOrphanedAgent } from '../../cli/target/ensemble-agents.js';
import { findMemberByContainer, takeDown, type DownResult } from '../../cluster/index.js';
import type { ContainerSummary, Engine } from '../../engine/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { AgentStore, type DetachedAgent } from '../../services/registry/detached/index.js';

export default class ClusterDown extends ClusterCommand<DownResult> {
  static override exits: readonly ExitCodeName[] = ['partial', 'refused'];
  static override changes = true;
  static override summary = 'Stop and remove an ensemble, but keep its data volumes.';
  static override description = `Removes the containers, and the network if zkd created it. The next "cluster up" brings the ensemble back with its data and settings.
If other containers still use the network, nothing is removed unless you pass --force. --services first removes those of "containers run" and "lb up", even if ZooKeeper is down. If the ensemble does not exist, the command succeeds.`;
  static override examples = [
    { description: 'Remove the ensemble, and keep its data', command: '<%= config.bin %> cluster down zk' },
    { description: 'Remove the ensemble and its data', command: '<%= config.bin %> cluster down ci --volumes' },
    {
      description: 'Remove everything that a CI job has created',
      command: '<%= config.bin %> cluster down ci --services --volumes',
    },
  ];
  static override args = explicitClusterArgument;
  static override flags = {
    volumes: boolean({
      summary: 'Also remove the data volumes, and the anonymous volumes of what --services removes.',
    }),
    services: boolean({ summary: "Also remove the ensemble's services, jobs and load balancers." }),
    force: boolean({
      summary: 'Disconnect other containers from the network, and discard data that exists only in memory.',
    }),
    ...dryRunFlag,
    ...advanced({ ...ignoredYesFlag, ...verboseFlag }),
  };

  async run(): Promise<DownResult> {
    const parsed = await this.parse(ClusterDown);
    const name = await this.clusterName(parsed, { requiresExplicitName: true });
    const context = await this.actionContext();
    const { volumes, services, force, 'dry-run': dryRun } = parsed.flags;
    const { show } = this.changeOptions;
    const agents = await this.#findAgents(name, context.engine).catch(
      ignoreError('An agent notices the removal by itself', { fallback: [] }),
    );
    const findServices = (): Promise<ContainerSummary[]> => listServices(name, context.engine);
    const result = await takeDown({ name, volumes, services, force, dryRun }, { ...context, show, findServices });
    this.output.closeProgress();
    const hasKeptVolumes = result.kept.length > 0;
    for (const agent of agents) await this.#settleAgent(agent, hasKeptVolumes);
    for (const line of renderRemovedServices(result)) this.output.print(line);
    if (dryRun) {
      if (!hasOnlyServices(result)) this.output.print(renderRemoval(result));
      return result;
    }
    await this.#reportDisconnected(result, volumes, findServices);
    if (result.changed) {
      this.output.print(`${name}: down${mentionDeletedData(result, volumes)}`);
      if (hasKeptVolumes) this.output.suggestNext(cmd`zkd cluster up ${name}`);
    } else if (hasKeptVolumes) {
      this.output.printInfo(`Nothing to do: ensemble "${name}" is already down, and its data volumes are kept`);
    } else {
      await this.#reportMissing(name, context.engine);
    }
    return result;
  }

  async #reportDisconnected(
    { cluster, disconnected }: DownResult,
    removesVolumes: boolean,
    findServices: () => Promise<ContainerSummary[]>,
  ): Promise<void> {
    if (disconnected.length === 0) return;
    this.output.printWarning(
      `These containers keep running without the ensemble's network: ${disconnected.join(', ')}`,
    );
    const services = await findServices().catch(ignoreError('The advice is optional', { fallback: [] }));
    if (!services.some(({ name }) => disconnected.includes(name))) return;
    const removal = cmd`zkd cluster down ${cluster} --services ${removesVolumes ? ['--volumes'] : []}`;
    this.output.printWarning(advice`To remove the ensemble's services and balancers: ${removal}`);
  }

  async #findAgents(name: string, engine: Engine): Promise<DetachedAgent[]> {
    const store = new AgentStore(this.context.env, await this.context.loadAgentProcesses());
    return findEnsembleAgents(name, engine, store);
  }

  /** Stops a detached agent if the data is gone. Nobody has asked for an automatic one, and `up` starts it again. */
  async #settleAgent(agent: DetachedAgent, isDataKept: boolean): Promise<void> {
    const subject = `The detached agent (process ${agent.pid})`;
    if (isDataKept && !agent.isAutomatic) {
      this.output.printInfo(`${subject} keeps running, and waits for the ensemble to return`);
    } else if (this.isDryRun) {
      this.output.printInfo(`${subject} would exit`);
    } else {
      const processes = await this.context.loadAgentProcesses();
      this.output.printInfo(await stopOrphanedAgent(agent, processes));
    }
  }

  /** Reports that the ensemble does not exist, and checks whether the user has named a member's container instead. */
  async #reportMissing(name: string, engine: Engine): Promise<void> {
    this.output.printInfo(`Nothing to do: ensemble "${name}" does not exist`);
    const member = await findMemberByContainer(engine, name);
    if (!member) return;
    this.output.printInfo(`That is the container of member ${member.id} of ensemble "${member.cluster}"`);
    this.output.suggestNext(cmd`zkd cluster stop ${member.cluster} --member ${member.id}`);
  }
}

/** The ensemble may be gone already, as after a forced `down`. */
const hasOnlyServices = ({ members, volumes, services }: DownResult): boolean =>
  members.length + volumes.length === 0 && (services?.containers.length ?? 0) > 0;

/** Loads the module only here, because most ensembles have no services. */
async function listServices(name: string, engine: Engine): Promise<ContainerSummary[]> {
  const { listEnsembleServices } = await import('../../services/deployment/index.js');
  return listEnsembleServices(name, engine);
}
