import { SessionCommand } from '../../cli/base/session-command.js';
import { setExitCode } from '../../cli/exit-code.js';
import { outputFlag } from '../../cli/flags/common/output.js';
import { withoutVariable } from '../../cli/flags/common/without-variable.js';
import { clusterArgument } from '../../cli/flags/target/cluster.js';
import { usageList } from '../../cli/render/cluster/disk.js';
import { findManagedEnsemble } from '../../cli/target/managed-ensemble.js';
import { measureMembers, measureServers, type DiskUsage } from '../../operations/disk/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { describeFailure } from '../../operations/top/index.js';

export default class ClusterDf extends SessionCommand<DiskUsage> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial'];
  static override summary = 'Show the disk use of each member.';
  static override description = `Shows the space that snapshots and transaction logs occupy, how much of it a purge would reclaim, and the free space on the disk. The preallocated part of a log counts only if it occupies space.
Also works on stopped members, and on the running servers of any ZooKeeper whose containers, pods or hosts zkd can reach. Exits with 9 if the files of a member cannot be read.`;
  static override examples = [
    { description: 'Show the disk use of an ensemble', command: '<%= config.bin %> cluster df zk' },
    {
      description: 'Print the bytes that a purge would reclaim',
      command: "<%= config.bin %> cluster df zk --json | jq '[.members[].reclaimableBytes] | add'",
    },
  ];
  static override args = clusterArgument;
  static override flags = { ...outputFlag, output: withoutVariable(outputFlag.output) };

  async run(): Promise<DiskUsage> {
    const { flags } = await this.parse(ClusterDf);
    const usage = await this.#measure();
    const { cluster, members } = usage;
    await this.output.printList(members, usage, usageList({ hasAddresses: cluster === null }), flags.output);
    for (const { id, address, error } of members.filter((member) => member.error !== null)) {
      setExitCode('partial');
      this.output.printError(describeFailure({ id, address: address ?? '', error }));
    }
    if (cluster !== null && members.some(({ reclaimableBytes }) => reclaimableBytes))
      this.output.suggestNext(cmd`zkd cluster purge ${cluster}`);
    return usage;
  }

  async #measure(): Promise<DiskUsage> {
    const signal = this.interruption();
    const own = await findManagedEnsemble(this.targets);
    if (own) return measureMembers(own.name, { engine: own.engine, signal });
    const inspectorOptions = this.lookups.inspectorOptions("The servers' containers are unknown");
    return measureServers(await this.sessions.connection(), inspectorOptions, signal);
  }
}
