import { string as stringArg } from '@oclif/core/args';
import { string } from '@oclif/core/flags';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { ignoredYesFlag } from '../../cli/flags/common/confirm.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { verboseFlag } from '../../cli/flags/common/verbose.js';
import { renderFault } from '../../cli/render/cluster/drill.js';
import {
  expireSessions,
  FAULT_ROLES,
  injectFault,
  MEMBER_FAULTS,
  type FaultResult,
  type FaultTarget,
} from '../../cluster/index.js';
import { invalidValue, ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { durationFlag } from '../../cli/flags/common/duration.js';

const DEFAULT_ISOLATION_MS = 300_000;

export default class ClusterFault extends ClusterCommand<FaultResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'zookeeper-unavailable',
    'timeout',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Kill, pause or isolate members, or expire client sessions.';
  static override description = `Use it to see how your application copes with a failure. The fault stays in effect until you run "cluster heal" or "cluster up", except that an isolation also ends after --for, and "expire" ends when the sessions have expired.
You must name the ensemble with --cluster or ZKD_CLUSTER.`;
  static override examples = [
    { description: 'Kill the leader', command: '<%= config.bin %> cluster fault kill leader --cluster zk' },
    {
      description: 'Cut the leader off from the other members for 30 seconds',
      command: '<%= config.bin %> cluster fault isolate leader --for 30s --cluster zk',
    },
  ];
  static override args = {
    fault: stringArg({
      description: 'kill, pause, isolate or expire.',
      options: [...MEMBER_FAULTS, 'expire'],
      required: true,
      ignoreStdin: true,
    }),
    target: stringArg({
      description: 'leader, follower, majority, or a member ID. Omit it for expire.',
      ignoreStdin: true,
    }),
  };
  static override flags = {
    cluster: string({ env: 'ZKD_CLUSTER', helpValue: 'NAME', summary: 'Name of the ensemble.' }),
    for: durationFlag({ summary: 'With isolate: how long it lasts. [default: 5m]' }),
    container: string({ helpValue: 'NAME', summary: 'With expire: affect only the sessions of this container.' }),
    ...advanced({ ...ignoredYesFlag, ...verboseFlag }),
  };

  async run(): Promise<FaultResult> {
    const { args, flags } = await this.parse(ClusterFault);
    const kind = MEMBER_FAULTS.find((fault) => fault === args.fault);
    const { container, for: forMs } = flags;
    if (forMs !== undefined && kind !== 'isolate')
      throw new ZkdError('usage', '--for can only be used with the fault "isolate"');
    if (container !== undefined && kind)
      throw new ZkdError('usage', '--container can only be used with the fault "expire"');
    if (!kind && args.target !== undefined)
      throw new ZkdError('usage', 'The fault "expire" takes no target, because it affects clients, not members', {
        suggestions: ['--container NAME'],
      });
    const request = kind && { kind, target: parseTarget(args.target), forMs: forMs ?? DEFAULT_ISOLATION_MS };
    const name = this.requireClusterName();
    const context = await this.upContext();
    const result = await (request
      ? injectFault({ name, ...request }, context)
      : expireSessions({ name, container }, context));
    this.output.print(renderFault(result));
    // This is the step that `status` suggests, which cannot tell a killed or paused member from an accident.
    if (kind) this.output.suggestNext(kind === 'isolate' ? cmd`zkd cluster heal ${name}` : cmd`zkd cluster up ${name}`);
    return result;
  }
}

function parseTarget(input = ''): FaultTarget {
  const target = /^[1-9]\d{0,2}$/.test(input) ? Number(input) : FAULT_ROLES.find((role) => role === input);
  if (target !== undefined) return target;
  const expected = 'leader, follower, majority, or the id of a member';
  if (input === '') throw new ZkdError('usage', `A target is required: use ${expected}`);
  throw invalidValue('Target', input, expected);
}
