/** Lets zkd bypass the ACLs of its own ensembles. The password is sent only to the addresses of running members. */
import type { Access } from '../../../servers/connection/index.js';
import type { Engine } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import { waitAtMost } from '../../../runtime/async/wait-at-most.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import type { SessionAccess } from '../../../zookeeper/index.js';
import { networkName } from '../../model/names.js';
import { usesTls } from '../../model/security.js';
import { requireKeys } from '../../observe/security/keys.js';
import { noSuchEnsemble, observe, type ObservedEnsemble, type ObservedMember } from '../../observe/observe.js';
import { addressOf, membersOf, assertReachable } from '../../observe/addresses.js';
import { placementOf } from '../../placement/placement-of.js';
import type { CredentialCache } from '../../placement/placement.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

/** How long a reconnect waits for the engine before it tries again. */
const REFRESH_TIMEOUT_MS = 10_000;

/** Returns the access for sessions of the super user. Rejects with `zookeeper-unavailable` if no member is running. */
export async function readSuperUserAccess(engine: Engine, name: string): Promise<Access> {
  const cache: CredentialCache = new Map();
  const read = async (): Promise<SessionAccess> => readCurrentAccess(engine, await observe(engine, name), cache);
  const refresh = async (): Promise<SessionAccess> => {
    const access = await waitAtMost(REFRESH_TIMEOUT_MS, read()).catch(ignoreError('The next reconnect tries again'));
    // Another server may take the port of a member that stops, so no server is contacted until the engine responds.
    return access ?? { servers: [] };
  };
  const current = await read();
  return { ...current, directServers: current.servers, isSuperUser: true, refresh };
}

async function readCurrentAccess(
  engine: Engine,
  observed: ObservedEnsemble,
  cache: CredentialCache,
): Promise<SessionAccess> {
  const { name, record } = observed;
  if (!record) throw noSuchEnsemble(name);
  assertReachable(engine, observed);
  const network = record.settings.network ?? networkName(name);
  const running = membersOf(observed).flatMap((member) => {
    const found = observed.members.get(member.id);
    return found && ownsItsAddress(found, network) ? [{ member, found }] : [];
  });
  if (running.length === 0) throw unavailableError(name, `No member of ensemble "${name}" is running`);
  const containers = running.map(({ found }) => found.container);
  const memberCredentials = await placementOf(engine, record.settings).readCredentials(record, containers, cache);
  // The members' credentials differ during a key rotation, so all are sent. Each server ignores all but its own.
  const credentials = [...new Set(memberCredentials.flatMap((credential) => credential ?? []))];
  if (credentials.length === 0)
    throw unavailableError(name, `No member of ensemble "${name}" has the super user's password`);
  const addresses = await Promise.all(running.map(({ member }) => addressOf(engine, observed, member)));
  return {
    servers: addresses.flatMap((address) => (address ? [{ host: address.host, port: address.port }] : [])),
    auth: credentials.map((credential) => ({ scheme: 'digest', credential })),
    ...(usesTls(record) && { tls: (await requireKeys(engine, observed)).tls }),
  };
}

function ownsItsAddress({ container }: ObservedMember, network: string): boolean {
  const isAttached = container.networks.some(({ name }) => name === network);
  return container.state === 'running' && container.swarmError === undefined && isAttached;
}

function unavailableError(name: string, message: string): ZkdError {
  return new ZkdError('zookeeper-unavailable', message, {
    suggestions: [cmd`zkd cluster status ${name}`],
    details: { cluster: name },
  });
}
