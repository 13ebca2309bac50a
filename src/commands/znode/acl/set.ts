import { string as stringArg } from '@oclif/core/args';
import { idleYesFlag } from '../../../cli/flags/confirm.js';
import { pathArgument, versionFlag } from '../../../cli/flags/znode.js';
import { SessionCommand } from '../../../cli/base/session-command.js';
import type { ExitCodeName } from '../../../exit-codes.js';
import { parseAcl, type AclEntry, type Stat } from '../../../zookeeper/index.js';

interface AclSetResult {
  readonly path: string;
  readonly acl: readonly AclEntry[];
  readonly stat: Stat;
}

export default class ZnodeAclSet extends SessionCommand<AclSetResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'conflict', 'zookeeper-unavailable', 'denied'];
  static override changes = true;
  static override summary = "Replace a znode's access control list (ACL).";
  static override description = `Replaces the whole ACL of this node; the nodes below it keep theirs. Entries have the form scheme:id:permissions and are separated by commas. The permissions are c (create), d (delete), r (read), w (write) and a (admin).
The entry auth::cdrwa stands for the user of this session (ZKD_AUTH or --auth-file). A digest entry has the hash of the password, never the password itself.
If you take the admin permission from everybody, yourself included, you cannot change the ACL any more.`;
  static override examples = [
    {
      description: 'Everybody may read, nobody may write',
      command: '<%= config.bin %> znode acl set /app/config world:anyone:ra',
    },
    {
      description: 'Only if nobody has changed the ACL since you read it',
      command: '<%= config.bin %> znode acl set /app/config world:anyone:cdrwa --version 0',
    },
  ];
  static override args = {
    ...pathArgument,
    acl: stringArg({
      description: 'Entries, for example world:anyone:r,auth::cdrwa.',
      required: true,
      ignoreStdin: true,
    }),
  };
  static override flags = { ...versionFlag('the ACL'), ...idleYesFlag };

  async run(): Promise<AclSetResult> {
    const { args, flags } = await this.parse(ZnodeAclSet);
    const { path } = args;
    const wanted = parseAcl(args.acl);
    const { version } = flags;
    const result = await this.inSession(flags, async (session) => {
      const stat = await session.setAcl(path, wanted, version === undefined ? {} : { version });
      return { acl: wanted, stat };
    });
    this.print(`${path}: ACL written, version ${result.stat.aversion}`);
    return { path, ...result };
  }
}
