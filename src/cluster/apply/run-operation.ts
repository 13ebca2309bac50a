/** Carries out one operation of a plan. A step that another zkd has completed in the meantime counts as done. */
import type { ContainerSpec } from '../../engine/index.js';
import { hasReason } from '../../errors.js';
import type { Secrets } from '../member/secrets.js';
import { writeUsers } from '../member/trust-store.js';
import { omitsClientParts } from '../model/alias.js';
import { internalPortOf, networkNames, type DesiredMember } from '../model/members.js';
import { LABEL } from '../model/names.js';
import { unknownMemberLabels, readRecord } from '../model/record.js';
import { isNeverStarted, type ObservedMember } from '../observe/observe.js';
import type { Operation } from '../plan/operations.js';
import type { ApplyContext, DataWaits, SharedState } from './apply-context.js';
import { joinMember, type JoinWaits } from './join-member.js';
import { createBeforeVolumes, createContainer, replaceContainer, type ReservationContext } from './name-reservation.js';
import { isRecreated, type RollingOperation } from './read-ahead.js';
import { reloadUsers } from './reload-users.js';
import { changeInPlace, replaceMember, restartMember } from './roll.js';
import { saveRecord } from './save-record.js';
import {
  announcePort,
  changeServers,
  dropClientParts,
  type ServerListContext,
  type ServerListWaits,
} from './server-list.js';
import { startMember } from './start-member.js';
import { stopImmediately } from './stop-container.js';
import { withdrawUsers, withOwnSettings } from './withdraw-users.js';

export async function runOperation(operation: Operation, context: ApplyContext, shared: SharedState): Promise<void> {
  const { engine, plan } = context;
  const { containers, secrets } = shared;
  const idOf = (member: { id: number; container: string }): string => containers.get(member.id) ?? member.container;
  switch (operation.kind) {
    case 'create-network':
      return shared.network();
    case 'remove-network':
      return engine.removeNetwork(operation.id);
    case 'create-member': {
      const { member, discards = [] } = operation;
      for (const volume of discards) await engine.removeVolume(volume);
      const isPlanned = plan.operations.some(({ kind }) => kind === 'create-network');
      const needed = await context.placement.prerequisites();
      // Then the network's name reserves the ensemble, as the first container's name does otherwise.
      if (isPlanned && needed.includes('network')) await shared.network();
      const isFirst = context.observed.record === undefined && containers.size === 0;
      const create = isFirst && needed.includes('volumes') ? createBeforeVolumes : createContainer;
      const spec = await buildSpec(member, context, secrets);
      const labels = { ...spec.labels, ...(context.data && { [LABEL.restore]: context.data.id }) };
      containers.set(member.id, await create({ ...spec, labels }, reservationOf(context)));
      return;
    }
    case 'replace-member': {
      const { member, old } = operation;
      containers.set(
        member.id,
        await replaceContainer(old, await buildReplacementSpec(old, member, context, secrets), reservationOf(context)),
      );
      return;
    }
    case 'remove-orphan':
      return engine.removeContainer(operation.id, { anonymousVolumes: true });
    case 'configure-member': {
      const { member } = operation;
      const isNew =
        context.observed.record === undefined || isNeverStarted(context.observed) || plan.record.settings.ephemeral;
      await configure(idOf(member), member, isNew, context, secrets);
      if (plan.record.settings.restart !== 'no')
        await engine.setRestartPolicy(idOf(member), plan.record.settings.restart);
      return;
    }
    case 'reconnect-member': {
      const { member } = operation;
      await engine.stopContainer(idOf(member), { timeoutMs: 10_000 });
      await engine.connectNetwork(operation.network, idOf(member), networkNames(member, plan.record.settings));
      await configure(idOf(member), member, false, context, secrets);
      return startMember(idOf(member), member, context);
    }
    case 'start-member': {
      const { member } = operation;
      const existing = context.observed.members.get(member.id);
      // One that joins or leaves is started as it is.
      const isMember = plan.members.some(({ id }) => id === member.id);
      if (isMember && existing?.container.id === idOf(member)) {
        // Another zkd may have started it in the meantime. Running members are never configured.
        if ((await engine.findContainer(idOf(member)))?.state === 'running') return;
        await configure(idOf(member), member, false, context, secrets);
        if (existing.details?.restartPolicy !== plan.record.settings.restart)
          await engine.setRestartPolicy(idOf(member), plan.record.settings.restart);
      }
      return startMember(idOf(member), member, context);
    }
    case 'record-change':
      return saveRecord(engine, operation.record);
    case 'join-member':
      return join(operation.member, idOf(operation.member), context, secrets);
    case 'change-servers': {
      // From here on the servers may count on the new members, so a failure removes nothing.
      context.created.isKept = true;
      await changeServers(operation, createServerListContext(context, shared), requireResizeWaits(context));
      if (operation.action === 'remove') return;
      // A container that was started before its member was in the configuration must not start again by itself.
      const { restart } = plan.record.settings;
      await Promise.all(operation.members.map((member) => engine.setRestartPolicy(idOf(member), restart)));
      return;
    }
    case 'retire-member':
      return retireMember(operation.old, context);
    case 'roll-member':
    case 'restart-member':
      containers.set(operation.member.id, await roll(operation, context, shared));
      return;
    case 'reload-users':
      return reloadUsers(operation, context);
    case 'withdraw-users': {
      const { member, old } = operation;
      return withdrawUsers(
        old,
        await buildReplacementSpec(old, member, withOwnSettings(context, old), secrets),
        context,
      );
    }
    case 'unpause-member':
      return engine.unpauseContainer(idOf(operation.member));
    case 'await-answer':
      return requireDataWaits(context).awaitResponse(operation.members);
    case 'await-quorum':
      return requireDataWaits(context).awaitQuorum(operation.members.map(({ id }) => id));
  }
}

function requireDataWaits({ waits }: ApplyContext): DataWaits {
  if (!waits) throw new Error('A plan that restores members needs to know how to wait for the others');
  return waits;
}

async function retireMember({ container }: ObservedMember, { engine, signal }: ApplyContext): Promise<void> {
  try {
    await stopImmediately(engine, container, signal);
    await engine.removeContainer(container.id, { force: true, anonymousVolumes: true });
  } catch (error) {
    // Another zkd that finishes the same change was faster.
    if (!hasReason(error, 'no-such-container')) throw error;
  }
}

function requireResizeWaits({ resizeWaits }: ApplyContext): JoinWaits & ServerListWaits {
  if (!resizeWaits) throw new Error('A plan that adds or removes members needs to know how to wait for them');
  return resizeWaits;
}

const join = (member: DesiredMember, containerId: string, context: ApplyContext, secrets: Secrets): Promise<void> => {
  const { engine, plan } = context;
  const start = (id: string): Promise<void> => startMember(id, member, context);
  const request = { containerId, member, members: plan.members, record: plan.record, secrets, start };
  return joinMember(engine, request, requireResizeWaits(context));
};

function createServerListContext(context: ApplyContext, { containers, secrets }: SharedState): ServerListContext {
  const { engine, plan, rollingSteps } = context;
  if (!rollingSteps) throw new Error('A plan that changes the list of servers needs to know how to wait for them');
  const { members } = plan;
  const reconfigureMember = (id: string, member: DesiredMember): Promise<void> =>
    configure(id, member, false, context, secrets);
  return {
    engine,
    placement: context.placement,
    record: plan.record,
    members,
    containers,
    secrets,
    rollingSteps,
    configure: reconfigureMember,
  };
}

async function roll(operation: RollingOperation, context: ApplyContext, shared: SharedState): Promise<string> {
  const { secrets, readAhead } = shared;
  const { engine, plan, signal, rollingSteps } = context;
  if (!rollingSteps) throw new Error('A plan that takes members down needs to know how to wait for them');
  const { member, old, isHealthy } = operation;
  const { record } = plan;
  // From here on the ensemble uses what this run created, so a failed roll removes nothing.
  // One that only restarts keeps its container.
  if (operation.kind === 'roll-member') context.created.isKept = true;
  // Read them while the containers that hold them still exist.
  await Promise.all([secrets.credential(), secrets.keys()]);
  const onlyUsers = operation.kind === 'restart-member' && operation.onlyUsers === true;
  let isReady = false;
  const request = {
    id: member.id,
    old,
    spec: await buildReplacementSpec(old, member, onlyUsers ? withOwnSettings(context, old) : context, secrets),
    isHealthy,
    async readAhead() {
      isReady = await readAhead.isReady(operation);
    },
    async prepare() {
      if (onlyUsers) return;
      await (omitsClientParts(record) ? dropClientParts : announcePort)(
        member,
        old,
        createServerListContext(context, shared),
      );
    },
    async configure(id: string) {
      if (onlyUsers) return writeUsers(engine, id, record.security?.users ?? []);
      await Promise.all([
        isReady || configure(id, member, isRecreated(operation, record), context, secrets),
        record.settings.restart === 'no' || engine.setRestartPolicy(id, record.settings.restart),
      ]);
    },
    async start(id: string) {
      await startMember(id, member, context);
      readAhead.readNext(operation);
    },
  };
  const { changeInPlace: change } = context.placement;
  const rollContext = { engine, record, signal, ...rollingSteps };
  const onEngine = operation.kind === 'roll-member' ? replaceMember : restartMember;
  const rolled = await (change ? changeInPlace(request, rollContext, change) : onEngine(request, rollContext));
  if (rolled.outage) rollingSteps.outages.push(rolled.outage);
  return rolled.containerId;
}

const buildSpec = (member: DesiredMember, { placement, plan, observed }: ApplyContext, secrets: Secrets) =>
  placement.spec(member, { ...plan, observed, secrets });

/** The container that replaces another one. It keeps labels that only a newer zkd knows. */
async function buildReplacementSpec(
  old: ObservedMember,
  ...specArguments: Parameters<typeof buildSpec>
): Promise<ContainerSpec> {
  const spec = await buildSpec(...specArguments);
  return { ...spec, labels: { ...unknownMemberLabels(old.container.labels), ...spec.labels } };
}

const reservationOf = ({ engine, plan, created }: ApplyContext): ReservationContext => ({
  engine,
  record: plan.record,
  created: created.containers,
});

async function configure(
  containerId: string,
  member: DesiredMember,
  isNew: boolean,
  { placement, plan, observed, observer }: ApplyContext,
  secrets: Secrets,
): Promise<void> {
  const { members } = plan;
  const present = observed.members.get(member.id)?.container;
  const own = present?.id === containerId ? readRecord(present.labels) : undefined;
  // While a change of the settings is unfinished, a container still has its old port and image.
  const internalPort = own ? internalPortOf(own, member.id) : member.internalPort;
  const record = { ...plan.record, image: own?.image ?? plan.record.image };
  const request = { containerId, member: { ...member, internalPort }, members, record, secrets, isNew };
  const edited = await placement.configure({ ...request, warn: (text) => observer.warn(text) });
  if (edited.length > 0)
    observer.warn(`the configuration of member ${member.id} was edited (${edited.join(', ')}); it is left as it is`);
}
