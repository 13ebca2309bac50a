/** Reads the keys of a secure ensemble through the engine: those who may use the engine are its administrators. */
import type { Engine } from '../../engine/index.js';
import { hasReason, ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { TlsOptions } from '../../zookeeper/index.js';
import { keysSecretName, parseKeys, TLS_FILE, type Keys } from '../model/keys.js';
import { VOLUME_KINDS, volumeTarget } from '../model/names.js';
import type { EnsembleRecord } from '../model/record.js';
import type { ObservedEnsemble } from './observe.js';

/** From the first of these containers that has them, or else from the swarm. */
export async function findKeys(
  engine: Engine,
  record: EnsembleRecord,
  containers: readonly string[],
): Promise<Keys | undefined> {
  for (const id of containers) {
    try {
      const keys = parseKeys((await engine.readFile(id, TLS_FILE.keys))?.toString());
      if (keys) return keys;
    } catch (error) {
      if (!hasReason(error, 'no-such-container', 'on-another-host', 'not-running')) throw error;
    }
  }
  if (!record.hosts) return undefined;
  const job = {
    image: record.image.everywhere ?? record.image.id,
    folders: [...VOLUME_KINDS.map(volumeTarget), '/logs'],
  };
  return parseKeys(await engine.swarm.readSecret(keysSecretName(record), job));
}

interface OwnKeys extends Keys {
  /** How zkd connects. */
  readonly tls: TlsOptions;
}

/** By engine and by the ensemble's random id. Keys never change, and reading them takes longer than a question. */
const known = new WeakMap<Engine, Map<string, Promise<OwnKeys | undefined>>>();

/** Undefined for a plain ensemble, and if no member has them. */
export async function keysOf(engine: Engine, { record, members }: ObservedEnsemble): Promise<OwnKeys | undefined> {
  if (!record?.security) return undefined;
  const all = known.get(engine) ?? new Map<string, Promise<OwnKeys | undefined>>();
  // Those of a container that was never started may still be replaced.
  const started = [...members.values()].flatMap(({ container }) =>
    container.state === 'created' ? [] : [container.id],
  );
  const reading = all.get(record.ensemble) ?? findKeys(engine, record, started).then((keys) => keys && withTls(keys));
  known.set(engine, all.set(record.ensemble, reading));
  if (!(await reading.catch(() => undefined))) all.delete(record.ensemble);
  return reading;
}

/**
 * Every member's certificate has the name `localhost`, whatever address zkd dials, and the authority signs no other
 * server.
 */
function withTls(keys: Keys): OwnKeys {
  const [ca, cert, key] = [keys.authority.certificate, keys.client.certificate, keys.client.key].map((pem) =>
    Buffer.from(pem),
  );
  return { ...keys, tls: { ca, cert, key, serverName: 'localhost' } };
}

export async function demandKeys(engine: Engine, observed: ObservedEnsemble): Promise<OwnKeys> {
  const [keys, { name }] = [await keysOf(engine, observed), observed];
  if (keys) return keys;
  throw new ZkdError('zookeeper-unavailable', `No container of ensemble "${name}" has its keys`, {
    suggestions: [cmd`zkd cluster up ${name}`],
    details: { cluster: name },
  });
}
