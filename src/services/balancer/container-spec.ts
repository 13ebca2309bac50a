/** Describes the container of a balancer, and the files written to it before its first start. Pure. */
import type { ContainerSpec, FileEntry } from '../../engine/index.js';
import type { Certificate } from './model/certificate.js';
import { CONFIGURATION_FILE, FOLDER, HAPROXY_UID, MEMORY_FILE, PORT, MASTER_SOCKET } from './model/names.js';
import { balancerLabels, type CreationSettings } from './model/settings.js';
import { MIB } from '../../runtime/bytes.js';

export function balancerContainer(
  name: string,
  settings: CreationSettings,
  imageId: string,
  alias?: string,
): ContainerSpec {
  const { publish } = settings;
  const networkAliases = alias === undefined ? [name] : [name, alias];
  return {
    name,
    hostname: name.slice(0, 63),
    image: imageId,
    user: `${HAPROXY_UID}:${HAPROXY_UID}`,
    // Master-worker mode: a reload starts a new worker. The master's socket is a file in HAProxy's own folder, so no
    // network can reach it.
    command: ['haproxy', '-W', '-db', '-S', `${MASTER_SOCKET},mode,600`, '-f', CONFIGURATION_FILE],
    labels: balancerLabels(settings),
    network: settings.network,
    // The engine's default network does not support aliases.
    ...(settings.network !== 'bridge' && { networkAliases }),
    ...(publish && { ports: [{ containerPort: PORT, hostAddress: publish.address, hostPort: publish.port }] }),
    restart: 'unless-stopped',
    // Old workers keep running after a reload until their connections close, and each has one thread per CPU.
    pidsLimit: 4096,
    dropAllCapabilities: true,
    noNewPrivileges: true,
    logRotation: { maxSizeBytes: 10 * MIB, maxFiles: 3 },
  };
}

/** The files HAProxy starts with. */
export interface BalancerFiles {
  readonly configuration: string;
  /** The content of the memory file: recently removed servers and known host addresses. Empty if there are none. */
  readonly memory: string;
  /** The certificate to write. Absent if the container already has it, or needs none. */
  readonly certificate?: Certificate;
}

export function balancerFiles({ configuration, memory, certificate }: BalancerFiles): FileEntry[] {
  const owner = { uid: HAPROXY_UID, gid: HAPROXY_UID };
  return [
    { path: FOLDER, mode: 0o700, ...owner },
    { path: CONFIGURATION_FILE, content: configuration, mode: 0o600, ...owner },
    { path: MEMORY_FILE, content: memory, mode: 0o600, ...owner },
    ...(certificate
      ? [{ path: `${FOLDER}/${certificate.summary.file}`, content: certificate.pem, mode: 0o600, ...owner }]
      : []),
  ];
}
