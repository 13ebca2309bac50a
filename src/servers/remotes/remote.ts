/** The settings of a remote. Each has the name of the flag that it stands for. */

/** The settings that are absolute paths of files. A remote stores these paths, and never what the files contain. */
export const FILE_SETTINGS = [
  'auth-file',
  'client-config',
  'tls-ca',
  'tls-cert',
  'tls-key',
  'tls-passphrase-file',
] as const;

/** The settings that select a ZooKeeper on Kubernetes, instead of a connection string. */
export const KUBE_SETTINGS = ['kube', 'kube-context', 'kube-container', 'kube-port', 'chroot'] as const;

/** The settings that say how to reach the servers, and as whom. */
export const ACCESS_SETTINGS = [
  ...FILE_SETTINGS,
  'tls-server-name',
  'server-principal',
  'via',
  'via-command',
  'exec-via',
  'server-config',
  ...KUBE_SETTINGS,
] as const;

export type AccessSettings = { readonly [Name in (typeof ACCESS_SETTINGS)[number]]?: string };

/** The flag that selects an engine, with its value. */
export type EngineSetting = Readonly<Partial<Record<'docker-host' | 'context', string>>>;

export interface RemoteContainers {
  /** The value of `--docker`. */
  readonly name: string;
  readonly engine: EngineSetting;
}

export interface Remote {
  readonly name: string;
  /** The connection string, or undefined if zkd finds the servers on Kubernetes or on an engine. */
  readonly connect: string | undefined;
  readonly docker?: RemoteContainers;
  readonly access: AccessSettings;
  /** Present if the remote logs in with the user's Kerberos ticket. */
  readonly usesTicket?: true;
  /** Whether every change requires a confirmation. */
  readonly isProtected: boolean;
}
