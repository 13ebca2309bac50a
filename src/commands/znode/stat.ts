import { pathArgument, readOnlyFlag } from '../../cli/flags/znode.js';
import { superUserFlag } from '../../cli/flags/super-user.js';
import { renderStat } from '../../cli/render/znode.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import type { Stat } from '../../zookeeper/index.js';

interface StatResult {
  readonly path: string;
  readonly stat: Stat;
}

export default class ZnodeStat extends SessionCommand<StatResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'denied'];
  static override summary = "Show a znode's versions, times, size and kind.";
  static override description = `The kind is persistent, ephemeral (with the session that owns the node), container or ttl (with its time to live). Servers 3.8 and 3.9 do not tell clients which nodes are container or TTL nodes; these are shown as persistent.
Servers from 3.9 on answer only if you may read the node; older ones answer everybody. The exit code is 3 if the node does not exist.`;
  static override examples = [
    { description: 'As text', command: '<%= config.bin %> znode stat /app/config' },
    {
      description: 'Check in a script whether a node exists',
      command: '<%= config.bin %> znode stat /app/config --json',
    },
  ];
  static override args = pathArgument;
  static override flags = { ...readOnlyFlag, ...superUserFlag };

  async run(): Promise<StatResult> {
    const { args, flags } = await this.parse(ZnodeStat);
    const { path } = args;
    const stat = await this.inSession(flags, (session) => session.exists(path));
    if (!stat) {
      throw new ZkdError('not-found', `Znode "${path}" does not exist`, { details: { reason: 'no-node', path } });
    }
    this.print(renderStat(stat, this.style.stdout));
    return { path, stat };
  }
}
