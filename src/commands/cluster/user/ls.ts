import { ClusterCommand } from '../../../cli/base/cluster-command.js';
import { outputFlag } from '../../../cli/flags/common/output.js';
import { userList } from '../../../cli/render/cluster/users.js';
import { isInRecord, isRemoval, listUsers, suggestRenewal, type User, type UserState } from '../../../cluster/index.js';
import type { ExitCodeName } from '../../../exit-codes.js';
import { advice, cmd, uniqueSuggestions } from '../../../runtime/text/suggestion.js';

interface LsResult {
  readonly users: readonly (UserState & User)[];
  /** Removed certificates that a member may still accept. */
  readonly removals: readonly UserState[];
}

export default class UserLs extends ClusterCommand<LsResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'refused'];
  static override summary = 'List the users of a secure ensemble.';
  static override description = `Each row is a certificate, so a user has two rows during a renewal. STATE shows whether the members accept the certificate. A removed certificate stays in the table until no member accepts it.`;
  static override examples = [
    { description: 'List all users', command: '<%= config.bin %> cluster user ls --cluster safe' },
    {
      description: 'Print only their names',
      command: '<%= config.bin %> cluster user ls --cluster safe --output name',
    },
  ];
  static override flags = outputFlag;

  async run(): Promise<LsResult> {
    const { flags } = await this.parse(UserLs);
    const cluster = await this.clusterName();
    const rows = await listUsers(await this.engine(), cluster);
    const users = rows.filter(isInRecord);
    const removals = rows.filter(isRemoval);
    const result = { users, removals };
    await this.output.printList(
      flags.output === 'name' ? users : rows,
      result,
      userList(this.output.style.stdout),
      flags.output,
    );
    this.suggestFinishing(rows, cluster);
    this.output.explainIfEmpty(rows, {
      explanation: `Ensemble "${cluster}" has no users; zkd itself needs none`,
      next: cmd`zkd cluster user add NAME --out DIR --cluster ${cluster}`,
    });
    return result;
  }

  private suggestFinishing(rows: readonly UserState[], cluster: string): void {
    const unfinished = rows.filter(({ pendingMembers, pendingIn }) => pendingMembers.length > 0 || pendingIn);
    const commands = unfinished.map(({ name, state, pendingIn }) => {
      if (name !== null && pendingIn) return suggestRenewal(cluster, name, pendingIn);
      if (name === null || state === 'adding') return cmd`zkd cluster up ${cluster}`;
      // If the user has another certificate, do not suggest `user rm`, which would remove that one, too.
      const hasOther = rows.some((row) => row.name === name && isInRecord(row));
      return hasOther ? cmd`zkd cluster up ${cluster}` : cmd`zkd cluster user rm ${name} --cluster ${cluster}`;
    });
    for (const command of uniqueSuggestions(commands))
      this.output.suggestNext(advice`to finish the change: ${command}`);
  }
}
