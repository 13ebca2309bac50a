import { ClusterCommand } from '../../../cli/base/cluster-command.js';
import { outputFlag } from '../../../cli/flags/output.js';
import { userList } from '../../../cli/render/cluster.js';
import { listUsers, type User } from '../../../cluster/index.js';
import type { ExitCodeName } from '../../../exit-codes.js';
import { cmd } from '../../../runtime/text/suggestion.js';

interface LsResult {
  readonly users: readonly User[];
}

export default class UserLs extends ClusterCommand<LsResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'refused'];
  static override summary = 'List the users of a secure ensemble.';
  static override description =
    'One row for each certificate: a user has two while it is renewed, the newest last. Needs only the container engine.';
  static override examples = [
    { description: 'All users', command: '<%= config.bin %> cluster user ls --cluster safe' },
    { description: 'Only their names', command: '<%= config.bin %> cluster user ls --cluster safe --output name' },
  ];
  static override flags = outputFlag;

  async run(): Promise<LsResult> {
    const { flags } = await this.parse(UserLs);
    const cluster = await this.clusterName({ args: {}, flags });
    const users = await listUsers(await this.engine(flags), cluster);
    await this.printList(users, { users }, userList(this.style.stdout), flags.output);
    this.ifEmpty(users, {
      why: `Ensemble "${cluster}" has no users; zkd itself needs none`,
      next: cmd`zkd cluster user add NAME --out DIR --cluster ${cluster}`,
    });
    return { users };
  }
}
