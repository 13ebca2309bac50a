import { boolean, string } from '@oclif/core/flags';
import {
  addressFlags,
  instanceArgument,
  instanceDetailFlags,
  instanceDetailsOf,
  instanceIdFlag,
  recordFlags,
  rootFlag,
  serviceFlags,
} from '../../cli/flags/services/registry.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { dryRunFlag, protectionYesFlag } from '../../cli/flags/common/confirm.js';
import type { Engine } from '../../engine/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import {
  waitForContainerExit,
  planRegistration,
  selectContainer,
  springPayloadWarning,
  type RegisteredInstance,
} from '../../services/registry/index.js';
import { holdNode } from '../../znodes/index.js';
import { formatServer, type ZooKeeperSession } from '../../zookeeper/index.js';
import { markHandled } from '../../runtime/ignore-error.js';

interface RegisterResult extends RegisteredInstance {
  readonly dryRun: boolean;
}

export default class ContainersRegister extends SessionCommand<RegisterResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'engine-unavailable',
    'zookeeper-unavailable',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Register one container as an instance of a service.';
  static override description = `The command keeps running, and the record exists until you press Ctrl-C or the container exits. With --persistent, the command exits at once and the record stays. To register all containers automatically, use "zkd containers agent".`;
  static override examples = [
    {
      description: 'Register a container until Ctrl-C',
      command: '<%= config.bin %> containers register web-1 --service web --port 80',
    },
    {
      description: 'Register it permanently, with a tag and metadata',
      command:
        '<%= config.bin %> containers register web-1 --service web --port 80 --persistent --tag blue --metadata zone=a',
    },
  ];
  static override args = instanceArgument;
  static override flags = {
    ...serviceFlags,
    persistent: boolean({ env: 'ZKD_PERSISTENT', summary: 'Keep the record after the command exits.' }),
    ...addressFlags,
    ...dryRunFlag,
    ...advanced({
      ...instanceIdFlag,
      network: string({
        env: 'ZKD_CONTAINERS_NETWORK',
        helpValue: 'NAME',
        summary: "Network whose address is registered. [default: the container's only one]",
      }),
      ...instanceDetailFlags,
      ...recordFlags,
      ...rootFlag,
      ...protectionYesFlag,
    }),
  };

  async run(): Promise<RegisterResult> {
    const { args, flags } = await this.parse(ContainersRegister);
    const { service, port, id, advertise, network, root, weight = 1, payload, persistent: isPersistent } = flags;
    const engine = await this.engine();
    const hostAddress = flags['host-address'] ?? engine.endpoint.remoteHost ?? undefined;
    const idSource = this.invocation.isExplicit('id') ? '--id' : 'ZKD_ID';
    const request = {
      root,
      service,
      id,
      idSource: id === undefined ? undefined : idSource,
      port,
      advertise,
      network,
      hostAddress,
      weight,
      payload,
      isPersistent,
      ...instanceDetailsOf(flags),
    };
    if (payload === 'spring') this.output.printWarning(springPayloadWarning(service));
    return this.sessions.run(async (session, signal) => {
      const target = await this.targets.first();
      const cluster = target.kind === 'ensemble' ? target.cluster : undefined;
      const containerId = await selectContainer(args.instance, { engine, session, root, cluster });
      const plan = await planRegistration(session, engine, containerId, request);
      const registered = { ...(await this.execute(plan)), dryRun: this.isDryRun };
      this.output.summarize(`${registered.path}: ${formatServer({ host: registered.address, port: registered.port })}`);
      if (isPersistent || this.isDryRun) return registered;
      // Print the document now, because the command only ends after a signal or a failure.
      this.isStream = true;
      this.runsUntilInterrupted = true;
      if (this.output.isJson) this.logJson(registered);
      else
        this.output.printInfo(
          'Without --persistent, the record lasts only while this command runs. Press Ctrl-C to remove it',
        );
      await this.#hold(session, engine, registered, signal);
      return registered;
    });
  }

  async #hold(
    session: ZooKeeperSession,
    engine: Engine,
    { path, container }: RegisteredInstance,
    signal: AbortSignal,
  ): Promise<void> {
    const held = holdNode(session, path, (isConnected) => {
      if (isConnected) this.output.printInfo('Connected again');
      else
        this.output.printWarning(
          'The connection was lost; the record will be removed unless the connection is restored in time',
        );
    });
    const controller = new AbortController();
    const stop = (): void => controller.abort();
    signal.addEventListener('abort', stop, { once: true });
    try {
      const onOutage = (cause: string): void => this.output.printWarning(`${cause}; the container stays registered`);
      await Promise.race([held, waitForContainerExit(engine, container, controller.signal, onOutage)]);
    } finally {
      stop();
      void markHandled(held);
    }
    signal.throwIfAborted();
    this.output.printInfo(`Container "${container}" has exited, so its record is removed`);
  }
}
