/**
 * Describes the container of a member on a Docker Swarm (ADR 23). A manager cannot write into the member's
 * volumes, so the member writes its own configuration at each start, from files that the swarm provides.
 */
import { randomBytes } from 'node:crypto';
import { posix } from 'node:path';
import type { ContainerSpec, SwarmPlacement } from '../../engine/index.js';
import { memberContainerSpec } from '../member/container-spec.js';
import { confFiles } from '../member/files.js';
import { hostAliasesFile } from '../member/name-resolution.js';
import { serverLines, initialServerList, type DesiredMember } from '../model/members.js';
import { LABEL, SCHEMA } from '../model/names.js';
import { formatProperties } from '../member/property-files.js';
import { listReferences, privateFilePath } from '../model/private-values.js';
import type { EnsembleRecord } from '../model/record.js';
import { FIRST_GENERATION, keyStateOf } from '../model/rotation.js';
import { isTlsOnly } from '../model/security.js';
import { digestAlgorithm } from '../model/server-settings.js';
import { DATA_ELSEWHERE_EXIT_CODE } from '../health/problems/container-problems.js';
import { formatSettings, serverSettings, superDigest } from '../member/zoo-cfg.js';
import { isNeverStarted, volumeKey } from '../observe/observe.js';
import type { SpecRequest } from './placement.js';
import START_SCRIPT from './start-member.sh';

export const SECRET_PATH = '/run/secrets/zkd-super';

/** How long after its creation a new member is allowed to start without data. */
const EMPTY_START_WINDOW_MS = 15 * 60_000;

/**
 * The supported digest algorithms, by their Node.js names. The secret has a digest for each of them, because the user
 * may change the servers' algorithm later.
 */
const DIGEST_ALGORITHMS = ['sha1', 'sha224', 'sha256', 'sha384', 'sha512', 'md5'];

/** Returns the name of the secret that has the super user's password. */
export function superSecretName({ cluster, ensemble, security }: EnsembleRecord): string {
  const { generation } = keyStateOf(security);
  return generation === FIRST_GENERATION ? `zkd-${cluster}-super` : `zkd-${cluster}-super-${ensemble}-${generation}`;
}

export async function buildSwarmContainerSpec(member: DesiredMember, request: SpecRequest): Promise<ContainerSpec> {
  const { record, members, network, observed } = request;
  const { host, port } = member;
  if (!host) throw new TypeError(`Member ${member.id} has no host`);
  const spec = memberContainerSpec(member, members, record, network);
  const isNew = !observed.volumes.has(volumeKey(member.id, 'data')) || isNeverStarted(observed);
  const secret = buildSuperSecret(record, await request.secrets.credential());
  const placement: SwarmPlacement = {
    host: host.id,
    // This label keeps agents from registering the member as a service.
    labels: { [LABEL.schema]: SCHEMA },
    entrypoint: ['/bin/bash', '/zkd/start'],
    files: await buildStartFiles(member, request),
    secret,
  };
  return {
    ...spec,
    image: record.image.everywhere ?? spec.image,
    command: ['zkServer.sh', 'start-foreground'],
    env: {
      ...spec.env,
      ZKD_HOST: host.id,
      // This is the node on which the member actually runs. Someone may have moved the service by hand.
      ZKD_NODE: '{{.Node.ID}}',
      // The member may start without data until this Unix time.
      ZKD_NEW_UNTIL: String(isNew ? Math.ceil((Date.now() + EMPTY_START_WINDOW_MS) / 1000) : 0),
      ZKD_ELSEWHERE_EXIT: String(DATA_ELSEWHERE_EXIT_CODE),
      ZKD_DIGEST: digestAlgorithm(record.settings.set),
    },
    networkAliases: [host.name],
    ports: [{ containerPort: port, hostAddress: '0.0.0.0', hostPort: port }],
    placement,
  };
}

/** Adds a random comment, because the name of a file has a hash of its content, which would allow offline guessing. */
const withSalt = (content: string): string => `# ${randomBytes(16).toString('hex')}\n${content}`;

/** Builds the start script, and the files from which it writes the member's configuration. */
async function buildStartFiles(
  member: DesiredMember,
  { record, members, secrets }: SpecRequest,
): Promise<SwarmPlacement['files']> {
  const prefix = `zkd-${record.cluster}`;
  const privateValues = await secrets.privateValues(record);
  const privatePaths = Array.from(privateValues.keys(), privateFilePath);
  const revealed = serverSettings(record, member, privateValues);
  const settings = formatSettings(revealed);
  const properties = formatProperties(revealed);
  const propertiesFile = { name: `${prefix}-properties`, path: '/zkd/properties', mode: 0o400, isSecret: true };
  const hasSecretSettings = listReferences({ set: record.settings.set }).length > 0;
  const settingsContent = hasSecretSettings ? { content: withSalt(settings), isSecret: true } : { content: settings };
  const servers = serverLines(initialServerList(member, members), isTlsOnly(record));
  const additionalFiles = [...(await confFiles(member, record, secrets)), hostAliasesFile(record, null)];
  return [
    { name: `${prefix}-start`, path: '/zkd/start', content: START_SCRIPT, mode: 0o555 },
    { name: `${prefix}-settings`, path: '/zkd/settings', ...settingsContent, mode: 0o400 },
    ...(properties === '' ? [] : [{ ...propertiesFile, content: withSalt(properties) }]),
    { name: `${prefix}-servers`, path: '/zkd/servers', content: `${servers.join('\n')}\n`, mode: 0o444 },
    ...additionalFiles.map(({ path, content, mode, isSecret = false }) => ({
      name: `${prefix}-${posix.basename(path)}`,
      path: `/zkd${path}`,
      content: privatePaths.includes(path) ? withSalt(content) : content,
      mode,
      isSecret,
    })),
  ];
}

/** Builds the secret that holds the super user's credential and its digests. */
function buildSuperSecret(record: EnsembleRecord, credential: string): NonNullable<SwarmPlacement['secret']> {
  const digests = DIGEST_ALGORITHMS.map((name) => `${name} ${superDigest(credential, name)}`);
  const content = [credential, ...digests, ''].join('\n');
  return { name: superSecretName(record), path: SECRET_PATH, content, mode: 0o400 };
}
