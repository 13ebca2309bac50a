import { string as stringArg } from '@oclif/core/args';
import { boolean, string } from '@oclif/core/flags';
import { ClusterCommand } from '../../../cli/base/cluster-command.js';
import { dryRunFlag, ignoredYesFlag } from '../../../cli/flags/confirm.js';
import { timeoutFlag } from '../../../cli/flags/wait.js';
import { verboseFlag } from '../../../cli/flags/verbose.js';
import { addUsers, parseUserName, type AddedUser, type UserChange } from '../../../cluster/index.js';
import { warnIfUnprotected } from '../../../cli/native-windows.js';
import type { ExitCodeName } from '../../../exit-codes.js';
import { parseLifetimeMs } from '../../../runtime/text/quantities.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';

export default class UserAdd extends ClusterCommand<UserChange<AddedUser>> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'zookeeper-unavailable',
    'timeout',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Let users into a secure ensemble, and write their files.';
  static override description = `DIR/NAME gets ca.pem, user.pem with the user's key and certificate, and settings: zkd.env, java.properties and kafka.properties. zkd keeps no copy of the key.

On one engine, ZooKeeper 3.8.5 or later needs no restart. Otherwise the members restart one by one, and sessions live on: add several users at once to restart only once. Stopped members are started.`;
  static override examples = [
    { description: 'Two users', command: '<%= config.bin %> cluster user add kafka alice --out users --cluster safe' },
    {
      description: 'A new certificate; the old one stays valid',
      command: '<%= config.bin %> cluster user add alice --renew --out users --cluster safe',
    },
  ];
  static override args = {
    name: stringArg({ description: 'Names of the users.', required: true, multiple: true, ignoreStdin: true }),
  };
  static override flags = {
    out: string({ helpValue: 'DIR', required: true, summary: 'Folder in which each user gets a folder.' }),
    renew: boolean({ summary: 'Issue another certificate for users that exist, or finish an interrupted renewal.' }),
    valid: string({
      env: 'ZKD_VALID',
      helpValue: 'DURATION',
      default: '10y',
      summary: 'How long the certificates are valid, such as 90d.',
    }),
    ...timeoutFlag({ default: '60s' }),
    ...dryRunFlag,
    ...ignoredYesFlag,
    ...verboseFlag,
  };

  async run(): Promise<UserChange<AddedUser>> {
    const { args, flags } = await this.parse(UserAdd);
    const { out, renew, timeout: timeoutMs, 'dry-run': dryRun } = flags;
    const names = args.name.map(parseUserName);
    const validMs = parseLifetimeMs(flags.valid, 'Validity');
    const cluster = await this.clusterName({ args: {}, flags });
    const result = await addUsers(
      { cluster, names, out, validMs, renew, timeoutMs, dryRun },
      await this.upContext(flags),
    );
    if (dryRun) {
      this.print(result.plan);
      this.summarize(`${names.join(', ')}: would be ${renew ? 'renewed' : 'added'}`);
      return result;
    }
    for (const { folder } of result.users)
      warnIfUnprotected(this.context.platform, folder, (text) => this.printWarning(text));
    for (const { name, folder, expiresAt } of result.users)
      this.summarize(`${name}: ${folder}, valid until ${expiresAt.slice(0, 10)}`);
    for (const name of renew ? names : []) {
      const removal = cmd`zkd cluster user rm ${name} --old --cluster ${cluster}`;
      this.suggestNext(advice`when all of the user's clients have the new files: ${removal}`);
    }
    return result;
  }
}
