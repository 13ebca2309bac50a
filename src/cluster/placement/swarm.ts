/** Runs members as services of a Docker Swarm, each on its own host (ADR 23). */
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { collectPrivateValues, readPrivateFile } from '../member/private-files.js';
import { createSecrets, type Secrets } from '../member/secrets.js';
import { formatKeys, keysSecretName, type Keys } from '../model/keys.js';
import { firstPort } from '../model/members.js';
import { volumeName, OLD_FILES_LABEL } from '../model/names.js';
import { formatPrivateFile, listReferences, type PrivateValues } from '../model/private-values.js';
import { readSwarmSecret } from '../topology/swarm-secrets.js';
import { keyStateOf } from '../model/rotation.js';
import { findKeys } from '../observe/security/keys.js';
import { imageForHosts, placeEnsemble, placeAdditionalMembers, settingsOnSwarm } from './place-members.js';
import { buildSwarmContainerSpec, SECRET_PATH } from './placed-container.js';
import type { Placement } from './placement.js';
import { buildLocalSeedRecord } from './seed-record.js';
import { TUNE_ZKCLI_SCRIPT } from './zkcli-options.js';
import { readSecretCredentials } from './credentials.js';
import type { EnsembleRecord } from '../model/record.js';

/**
 * Runs zkCli.sh as the super user. The credential goes through stdin, because arguments are visible on the host. The
 * credential is also filtered from the output, because zkCli.sh echoes its input and the engine keeps the output.
 */
const ADMIN_SCRIPT = `${TUNE_ZKCLI_SCRIPT}
credential=$(head -n 1 ${SECRET_PATH})
printf '%s\\n' "addauth digest $credential" "$1" quit | zkCli.sh "\${@:2}" 2>&1 | grep -vFf <(head -n 1 ${SECRET_PATH})`;

/** On a busy host, zkCli.sh can need more than half a minute for its start and a TLS handshake. */
const ADMIN_TIMEOUT_MS = 120_000;

export const createSwarmPlacement = (engine: Engine): Placement => ({
  // The engine of a member's host copies the image's /conf when it creates the volume.
  updatesImageConf: false,
  settings: settingsOnSwarm,
  image: (choice) => imageForHosts(engine, choice),
  placeNew: (ensemble) => placeEnsemble(engine, ensemble),
  placeAdditional: (record, ids) => placeAdditionalMembers(engine, record, ids),

  async portsAfter({ name }, record, { clientPort }) {
    if (typeof clientPort !== 'number' || clientPort === firstPort(record)) return record.ports;
    throw new ZkdError('refused', `The client port of ensemble "${name}" cannot be changed on a swarm`, {
      details: { cluster: name },
    });
  },

  checkNetwork({ name, driver }) {
    if (driver === 'overlay') return;
    throw new ZkdError('refused', `Network "${name}" connects only containers on the same host`, {
      suggestions: [cmd`docker network create --driver overlay --attachable NAME`],
      details: { network: name },
    });
  },

  seed: async (record, isNew) => buildLocalSeedRecord(record, await engine.swarm.listHosts(), isNew),
  prerequisites: async () => ['network'],
  async spec(member, request) {
    await storePrivateValues(engine, request.record);
    return buildSwarmContainerSpec(member, request);
  },
  changeInPlace: (id, spec, signal) => engine.swarm.changeContainer(id, spec, signal),
  explainPortConflict: async (_bind, _port, { cause }) => cause,

  createNetwork: (spec) => engine.createNetwork({ ...spec, isOverlay: true }),
  async createLabelVolume(name, labels) {
    await engine.createVolume(name, labels, { isShared: true });
  },
  // The swarm stores a record in a config, which no prune removes, so the members need no copies.
  markRecordPending: async () => undefined,
  copyRecordToMembers: async () => true,
  // The files stay in their volumes, which `releaseVolumes` only renames.
  preserveData: async () => undefined,
  async releaseVolumes({ id, to }, cluster) {
    // The snapshot volume is renamed last, because a repeated command continues only while that volume has its old
    // name.
    for (const kind of ['conf', 'datalog', 'data'] as const) {
      await engine.swarm.renameVolume(volumeName(cluster, id, kind), `${to}-${kind}`, { [OLD_FILES_LABEL]: cluster });
    }
  },

  readCredentials: (record, containers, cache) => readSecretCredentials(engine, record, containers, cache),
  secrets: (record, containers) => createSwarmSecrets(engine, record, containers),
  storeNextKeys: (record, keys) => replaceKeysSecret(engine, record, keys),
  removeKeys: (record, generations) => removeKeysSecrets(engine, record, generations),
  removeSecrets: (record) => removeSecrets(engine, record),
  readPrivateValues: (record, containers) => readPrivateValues(engine, record, containers),
  storePrivateValues: (record) => storePrivateValues(engine, record),
  discardPrivateValues: (record, ids) => removePrivateValues(engine, record, ids),

  // A member writes its own files at each start.
  configure: async () => [],
  isConfigured: async () => true,
  writeFiles: async () => undefined,

  async resetServerList({ containerId, record, member }) {
    await engine.removeContainer(containerId, { force: true });
    await engine.removeVolume(volumeName(record.cluster, member.id, 'conf'));
  },
  mountsOf: ({ id }) => engine.swarm.findLocalMounts(id),
  runOnFiles: ({ member, command, timeoutMs }) =>
    engine.swarm.execInSidecar(member.container.id, { command, timeoutMs, canWrite: true }),
  runAdmin: ({ container, args, line }) =>
    engine.swarm.execInSidecar(container, {
      command: ['/bin/bash', '-c', ADMIN_SCRIPT, 'zkd', line, ...args],
      timeoutMs: ADMIN_TIMEOUT_MS,
    }),
});

function createSwarmSecrets(engine: Engine, record: EnsembleRecord, containers: () => readonly string[]): Secrets {
  return createSecrets(engine, record, {
    keyContainers: containers,
    // The credential is not read from containers, because it cannot be read back on a swarm. A newly generated one does
    // no harm: the swarm keeps the first credential that was stored.
    credentialContainers: () => [],
    readPrivateValues: (owner) => readPrivateValues(engine, owner, containers()),
    async storeKeys(keys) {
      const isFirst = await engine.swarm.createSecret(keysSecretName(record, keys.generation), formatKeys(keys));
      if (isFirst) return keys;
      return (await findKeys(engine, record, [])) ?? keys;
    },
  });
}

async function replaceKeysSecret(engine: Engine, record: EnsembleRecord, keys: Keys): Promise<void> {
  const name = keysSecretName(record, keys.generation);
  // If the secret exists, it is left from a rotation that was killed before it started. It is not reused, because a
  // former manager may know its keys.
  await engine.swarm.removeSecret(name);
  await engine.swarm.createSecret(name, formatKeys(keys));
}

async function removeKeysSecrets(
  engine: Engine,
  record: EnsembleRecord,
  generations: readonly number[],
): Promise<void> {
  await Promise.all(generations.map((generation) => engine.swarm.removeSecret(keysSecretName(record, generation))));
}

async function removeSecrets(engine: Engine, record: EnsembleRecord): Promise<void> {
  const ids = listReferences(record.settings).map(({ id }) => id);
  await removePrivateValues(engine, record, ids);
  if (!record.security) return;
  const { generation: current, trusted } = keyStateOf(record.security);
  await removeKeysSecrets(engine, record, [...new Set([trusted, current, current + 1])]);
}

const valueSecretName = ({ cluster }: EnsembleRecord, id: string): string => `zkd-${cluster}-set-${id}`;

/** Prefers the file of a member on this host, because reading a swarm secret requires running a job. */
function readPrivateValues(
  engine: Engine,
  record: EnsembleRecord,
  containers: readonly string[],
): Promise<PrivateValues> {
  const readFile = async (id: string): Promise<string | undefined> =>
    (await readPrivateFile(engine, containers, id)) ?? readSwarmSecret(engine, record, valueSecretName(record, id));
  return collectPrivateValues(record, readFile);
}

/** Stores each value in a secret of its own, which outlives the services and their files. */
async function storePrivateValues(engine: Engine, record: EnsembleRecord): Promise<void> {
  for (const [id, option] of record.privateValues ?? [])
    await engine.swarm.createSecret(valueSecretName(record, id), formatPrivateFile(option));
}

async function removePrivateValues(engine: Engine, record: EnsembleRecord, ids: readonly string[]): Promise<void> {
  await Promise.all(ids.map((id) => engine.swarm.removeSecret(valueSecretName(record, id))));
}
