/** Decides whether the containers on a single engine can get their DNS options without losing the outside names. */
import { readFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import type { Engine } from '../../engine/index.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { isLoopback } from '../../runtime/loopback.js';
import type { EnsembleRecord } from '../model/record.js';
import { withRandomSuffix, withTemporaryContainer } from '../observe/temporary-containers.js';

const RESOLV_CONF = '/etc/resolv.conf';
const MOUNTED_RESOLV_CONF = '/zkd-resolv.conf';

/** The results by engine, so that a command checks once for all members. */
const resultsByEngine = new WeakMap<Engine, Promise<boolean>>();

/**
 * Returns false if DNS options would cut a container off from the name server of the engine's host, or might do so.
 * Without the `record` of an ensemble, the resolv.conf of another machine is not read.
 */
export function canSetDnsOptions(engine: Engine, record?: EnsembleRecord): Promise<boolean> {
  if (!record) return checkNameServers(engine);
  return resultsByEngine.getOrInsertComputed(engine, () => checkNameServers(engine, record));
}

async function checkNameServers(engine: Engine, record?: EnsembleRecord): Promise<boolean> {
  if (await engine.keepsLoopbackNameServers()) return true;
  const text = await readResolvConf(engine, record).catch(ignoreError('Containers also work without DNS options'));
  if (text === undefined) return false;
  const nameServers = Array.from(text.matchAll(/^[ \t]*nameserver\s+(\S+)/gm), ([, address = '']) => address);
  return !nameServers.some(isLoopback);
}

/** Reads the resolv.conf of the engine's host. From elsewhere, that takes a container, which is never started. */
async function readResolvConf(engine: Engine, record?: EnsembleRecord): Promise<string | undefined> {
  const { name } = await engine.identify();
  if (engine.endpoint.remoteHost === null && name === hostname()) return readFile(RESOLV_CONF, 'utf8');
  if (!record) return undefined;
  const { cluster, image } = record;
  const spec = {
    cluster,
    name: withRandomSuffix(`zkd-${cluster}.dns-`),
    image,
    mounts: [{ hostPath: RESOLV_CONF, target: MOUNTED_RESOLV_CONF, readOnly: true }],
    // Without a tmpfs, the engine would create an anonymous volume for each of these folders.
    tmpfs: { '/data': '', '/datalog': '', '/logs': '' },
  };
  const content = await withTemporaryContainer(engine, spec, (id) => engine.readFile(id, MOUNTED_RESOLV_CONF));
  return content?.toString('utf8');
}
