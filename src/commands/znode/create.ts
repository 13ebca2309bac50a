import { boolean } from '@oclif/core/flags';
import { aclFlag, aclOf, dataArgument, dataFlag, pathArgument, readData } from '../../cli/flags/znode.js';
import { superUserFlag } from '../../cli/flags/super-user.js';
import { repeatedValues } from '../../cli/flags/repeated.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { hasReason, ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { CreateMode } from '../../zookeeper/index.js';
import { holdNode, createNode } from '../../znodes/index.js';
import { durationFlag } from '../../cli/flags/duration.js';
import { protectionYesFlag } from '../../cli/flags/confirm.js';

interface CreateResult {
  /** The path of the created node, including the number of a sequential one. */
  readonly path: string;
}

interface KindFlags {
  readonly sequential: boolean;
  readonly ephemeral: boolean;
  readonly container: boolean;
  readonly ttl: number | undefined;
}

function modeOf({ sequential, ephemeral, container, ttl }: KindFlags): CreateMode {
  const kindCount = [ephemeral, container, ttl !== undefined].filter(Boolean).length;
  if (kindCount > 1)
    throw new ZkdError(
      'usage',
      'Use only one of --ephemeral, --container and --ttl: they select different kinds of znode',
    );
  if (container && sequential)
    throw new ZkdError(
      'usage',
      '--sequential cannot be used with --container: ZooKeeper has no sequential container nodes',
    );
  if (container) return 'container';
  if (ephemeral) return sequential ? 'ephemeral-sequential' : 'ephemeral';
  if (ttl !== undefined) return sequential ? 'ttl-sequential' : 'ttl';
  return sequential ? 'persistent-sequential' : 'persistent';
}

/** Explains the error of servers that are not configured for TTL nodes. Returns other errors unchanged. */
function explainTtlError(error: unknown): unknown {
  if (!(error instanceof ZkdError) || !hasReason(error, 'unsupported')) return error;
  return new ZkdError(
    'failure',
    'These servers do not allow nodes with a time to live: extendedTypesEnabled is not set',
    {
      cause: error,
      suggestions: [cmd`zkd cluster up --set extendedTypesEnabled=true`],
      details: error.details,
    },
  );
}

export default class ZnodeCreate extends SessionCommand<CreateResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'conflict', 'zookeeper-unavailable', 'denied'];
  static override changes = true;
  static override summary = 'Create a znode and print its path.';
  static override description = `Without DATA the node is empty. "-" reads the data from stdin, and --file from a file, byte for byte. If the node exists already, the exit code is 4.
An ephemeral node exists as long as the session that created it. With --ephemeral, the command prints the path and keeps the node until you press Ctrl-C (exit code 130). It ends with exit code 6 if the session is lost, and with 3 if somebody removes the node.
With --acl, the data is never visible to anybody whom the ACL excludes. Nodes that --parents creates are persistent, empty and open to everybody.
The servers remove a node with --ttl when it has had no changes and no children for that long. They have to allow such nodes (extendedTypesEnabled).`;
  static override examples = [
    {
      description: 'Create missing parents, too',
      command: '<%= config.bin %> znode create /app/new/deep hello --parents',
    },
    {
      description: 'Let the server number the node, and print its path',
      command: '<%= config.bin %> znode create /app/job- --sequential',
    },
    {
      description: 'Everybody may read it, and nobody may change it',
      command: '<%= config.bin %> znode create /app/shown text --acl world:anyone:r',
    },
  ];
  static override args = { ...pathArgument, ...dataArgument };
  static override flags = {
    ...dataFlag,
    parents: boolean({ char: 'p', env: 'ZKD_PARENTS', summary: 'Create missing parent nodes.' }),
    sequential: boolean({ char: 's', env: 'ZKD_SEQUENTIAL', summary: 'Let the server append a number to the name.' }),
    ephemeral: boolean({
      char: 'e',
      env: 'ZKD_EPHEMERAL',
      summary: 'Keep the node until Ctrl-C; it is removed when the command ends.',
    }),
    container: boolean({
      env: 'ZKD_CONTAINER',
      summary: 'Let the servers remove the node after its last child is removed.',
    }),
    ttl: durationFlag({
      env: 'ZKD_TTL',
      label: 'Time to live',
      summary: 'Let the servers remove the node after this long without changes and children.',
    }),
    ...aclFlag,
    ...superUserFlag,
    ...protectionYesFlag,
  };

  override async init(): Promise<void> {
    this.isStream = !this.context.shell && this.isExplicit('ephemeral', 'e');
    await super.init();
  }

  async run(): Promise<CreateResult> {
    const { args, flags } = await this.parse(ZnodeCreate);
    const mode = modeOf(flags);
    const acl = aclOf(repeatedValues(flags.acl));
    const data = await readData(
      { data: args.data, file: flags.file, isFileExplicit: this.isExplicit('file', 'f') },
      this.context.stdin,
    );
    const request = {
      path: args.path,
      data: data ?? Buffer.alloc(0),
      parents: flags.parents,
      mode,
      ...(flags.ttl !== undefined && { ttlMs: flags.ttl }),
      ...(acl.length > 0 && { acl }),
    };
    return this.inSession(flags, async (session) => {
      const path = await createNode(session, request).catch((error: unknown) => {
        throw flags.ttl === undefined ? error : explainTtlError(error);
      });
      this.print(path);
      if (!this.jsonEnabled()) this.printInfo(this.withTarget(`${path}: created`));
      // In the shell, the shell's own session keeps an ephemeral znode.
      if (!flags.ephemeral || this.context.shell) return { path };
      // Print the document now, because the command only ends after a signal or a failure.
      this.isStream = true;
      this.runsUntilInterrupted = true;
      if (this.jsonEnabled()) this.logJson({ path });
      return holdNode(session, path, (isConnected) => {
        if (isConnected) this.printInfo('Connected again');
        else this.printWarning('The connection was lost: the znode will be removed unless zkd reconnects in time');
      });
    });
  }
}
