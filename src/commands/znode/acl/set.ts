import { string as stringArg } from '@oclif/core/args';
import { dryRunFlag, idleYesFlag } from '../../../cli/flags/confirm.js';
import { pathArgument, versionFlag } from '../../../cli/flags/znode.js';
import { SessionCommand } from '../../../cli/base/session-command.js';
import type { ExitCodeName } from '../../../exit-codes.js';
import { checkVersion } from '../../../znodes/index.js';
import { checkAcl, formatAclEntry, parseAcl, type AclEntry, type Stat } from '../../../zookeeper/index.js';

interface AclSetResult {
  readonly path: string;
  readonly acl: readonly AclEntry[];
  /** In a dry run: the current stat. */
  readonly stat: Stat;
  readonly dryRun: boolean;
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
  static override flags = { ...versionFlag('the ACL'), ...dryRunFlag, ...idleYesFlag };

  async run(): Promise<AclSetResult> {
    const { args, flags } = await this.parse(ZnodeAclSet);
    const { path } = args;
    const wanted = parseAcl(args.acl);
    const { version } = flags;
    const stat = await this.inSession(flags, (session, _, connection) =>
      this.execute({
        preview: async () => {
          checkAcl({ verb: 'set the ACL of', path }, wanted, connection.hasCredentials);
          const current = await session.getAcl(path);
          checkVersion(path, version, current.stat.aversion);
          this.print(current.acl.map((entry) => `- ${formatAclEntry(entry)}`));
          this.print(wanted.map((entry) => `+ ${formatAclEntry(entry)}`));
          this.summarize(`${path}: ACL would be replaced`);
          return current.stat;
        },
        apply: async () => {
          const written = await session.setAcl(path, wanted, version === undefined ? {} : { version });
          this.summarize(`${path}: ACL written, version ${written.aversion}`);
          return written;
        },
      }),
    );
    return { path, acl: wanted, stat, dryRun: this.isDryRun };
  }
}
