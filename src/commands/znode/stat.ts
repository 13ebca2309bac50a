import { pathArgument, readOnlyFlag } from '../../cli/flags/znode/znode.js';
import { superUserFlag } from '../../cli/flags/target/super-user.js';
import { renderStat } from '../../cli/render/znode/znode.js';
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
  static override description = `Exits with 3 if the znode does not exist, so a script can use it as a test. For an ephemeral znode, it also shows the session that owns it.`;
  static override examples = [
    { description: 'Show the metadata', command: '<%= config.bin %> znode stat /app/config' },
    { description: 'Print it as JSON', command: '<%= config.bin %> znode stat /app/config --json' },
  ];
  static override args = pathArgument;
  static override flags = { ...readOnlyFlag, ...superUserFlag };

  async run(): Promise<StatResult> {
    const { args } = await this.parse(ZnodeStat);
    const { path } = args;
    const stat = await this.sessions.run((session) => session.exists(path));
    if (!stat) {
      throw new ZkdError('not-found', `Znode "${path}" does not exist`, { details: { reason: 'no-node', path } });
    }
    this.output.print(renderStat(stat, this.output.style.stdout));
    return { path, stat };
  }
}
