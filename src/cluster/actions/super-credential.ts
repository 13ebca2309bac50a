/** Lets zkd past the ACLs of its own ensembles. The password goes only to addresses of members that are running. */
import type { Access } from '../../connection/index.js';
import type { Engine } from '../../engine/index.js';
import { hasReason, ZkdError } from '../../errors.js';
import { within } from '../../runtime/async/within.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { SessionAccess } from '../../zookeeper/index.js';
import { networkName } from '../model/names.js';
import { readRecord, type EnsembleRecord } from '../model/record.js';
import { speaksTls } from '../model/security.js';
import { demandKeys } from '../observe/security/keys.js';
import { readSwarmSecret } from '../topology/swarm-secrets.js';
import { noSuchEnsemble, observe, type ObservedEnsemble, type ObservedMember } from '../observe/observe.js';
import { addressOf, membersOf, refuseBlind } from '../observe/addresses.js';
import { superSecretName } from '../placement/placed-container.js';
import { placementOf } from '../placement/placement-of.js';

/** How long a reconnect waits for the engine before it tries again. */
const REFRESH_MS = 10_000;

/** Returns the access for sessions of the super user. Rejects with `zookeeper-unavailable` if no member is running. */
export async function readSuperUserAccess(engine: Engine, name: string): Promise<Access> {
  const passwords = new Passwords(engine);
  const read = async (): Promise<SessionAccess> => readCurrent(engine, await observe(engine, name), passwords);
  // Another server may take the port of a member that stops. So without the engine's answer, no server is contacted.
  const refresh = async (): Promise<SessionAccess> =>
    (await within(REFRESH_MS, read()).catch(() => undefined)) ?? { servers: [] };
  return { ...(await read()), isSuperUser: true, refresh };
}

async function readCurrent(engine: Engine, observed: ObservedEnsemble, passwords: Passwords): Promise<SessionAccess> {
  const { name, record } = observed;
  if (!record) throw noSuchEnsemble(name);
  refuseBlind(engine, observed);
  const network = record.settings.network ?? networkName(name);
  const running = membersOf(observed).flatMap((member) => {
    const found = observed.members.get(member.id);
    return found && holdsItsAddress(found, network) ? [{ member, found }] : [];
  });
  if (running.length === 0) throw unavailable(name, `No member of ensemble "${name}" is running`);
  const credentials = await passwords.readAll(
    record,
    running.map(({ found }) => found),
  );
  if (credentials.length === 0)
    throw unavailable(name, `No member of ensemble "${name}" has the password of the super user`);
  const addresses = await Promise.all(running.map(({ member }) => addressOf(engine, observed, member)));
  return {
    servers: addresses.flatMap((address) => (address ? [{ host: address.host, port: address.port }] : [])),
    auth: credentials.map((credential) => ({ scheme: 'digest', credential })),
    ...(speaksTls(record) && { tls: (await demandKeys(engine, observed)).tls }),
  };
}

function holdsItsAddress({ container }: ObservedMember, network: string): boolean {
  const isAttached = container.networks.some(({ name }) => name === network);
  return container.state === 'running' && container.trouble === undefined && isAttached;
}

function unavailable(name: string, message: string): ZkdError {
  return new ZkdError('zookeeper-unavailable', message, {
    suggestions: [cmd`zkd cluster status ${name}`],
    details: { cluster: name },
  });
}

const firstLine = (text: string | undefined): string | undefined => text?.split('\n')[0]?.trim() || undefined;

/** Reads the members' passwords, which differ during a rotation. A server ignores those that are not its own. */
class Passwords {
  readonly #engine: Engine;
  /** The secrets of a swarm by their names. They never change, and reading one takes a job. */
  readonly #secrets = new Map<string, string | undefined>();

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  async readAll(record: EnsembleRecord, members: readonly ObservedMember[]): Promise<string[]> {
    const inFiles = await Promise.all(members.map((member) => this.#readFile(record, member)));
    const found = record.hosts ? await this.#completeFromSecrets(record, members, inFiles) : inFiles;
    return [...new Set(found.flatMap((password) => password ?? []))];
  }

  /** Undefined for a member on another host. */
  async #readFile(record: EnsembleRecord, { container }: ObservedMember): Promise<string | undefined> {
    const { credentialFile } = placementOf(this.#engine, record.settings);
    try {
      return firstLine((await this.#engine.readFile(container.id, credentialFile))?.toString());
    } catch (error) {
      if (hasReason(error, 'no-such-container', 'on-another-host', 'not-running')) return undefined;
      throw error;
    }
  }

  async #completeFromSecrets(
    record: EnsembleRecord,
    members: readonly ObservedMember[],
    inFiles: readonly (string | undefined)[],
  ): Promise<(string | undefined)[]> {
    const names = members.map(({ container }) => superSecretName(readRecord(container.labels) ?? record));
    for (const [index, name] of names.entries()) {
      if (inFiles[index] !== undefined) this.#secrets.set(name, inFiles[index]);
    }
    for (const name of names) {
      if (!this.#secrets.has(name))
        this.#secrets.set(name, firstLine(await readSwarmSecret(this.#engine, record, name)));
    }
    return names.map((name) => this.#secrets.get(name));
  }
}
