import { string as stringArg } from '@oclif/core/args';
import { string } from '@oclif/core/flags';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { ignoredYesFlag } from '../../cli/flags/confirm.js';
import { verboseFlag } from '../../cli/flags/verbose.js';
import { renderFault } from '../../cli/render/drill.js';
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
import { durationFlag } from '../../cli/flags/duration.js';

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
  static override summary = 'Kill, pause or isolate members, or let sessions expire, to test an application.';
  static override description = `Acts only on an ensemble on one engine that --cluster or ZKD_CLUSTER names. Returns when the fault is in force. "cluster heal" ends it.
"follower" is the one with most sessions. "majority" takes the quorum away. An isolated member reaches no other member, but keeps its clients.
"expire" cuts clients off until their sessions have expired, and then lets them in again. Clients of published ports share one address, so they expire together.
"isolate" and "expire" need /usr/bin/perl in the image.`;
  static override examples = [
    {
      description: 'A partition that ends by itself',
      command: '<%= config.bin %> cluster fault isolate leader --for 30s --cluster zk',
    },
    { description: 'A member that hangs', command: '<%= config.bin %> cluster fault pause 1 --cluster zk' },
  ];
  static override args = {
    fault: stringArg({
      description: 'What happens.',
      options: [...MEMBER_FAULTS, 'expire'],
      required: true,
      ignoreStdin: true,
    }),
    target: stringArg({
      description: 'leader, follower, majority, or the id of a member. Not for expire.',
      ignoreStdin: true,
    }),
  };
  static override flags = {
    cluster: string({ env: 'ZKD_CLUSTER', helpValue: 'NAME', summary: 'Name of the ensemble.' }),
    for: durationFlag({ summary: 'With isolate: when the partition ends by itself. [default: 5m]' }),
    container: string({ helpValue: 'NAME', summary: 'With expire: only the sessions of this container.' }),
    ...ignoredYesFlag,
    ...verboseFlag,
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
    const name = this.requireClusterName({ args: {}, flags });
    const context = await this.upContext(flags);
    const result = await (request
      ? injectFault({ name, ...request }, context)
      : expireSessions({ name, container }, context));
    this.print(renderFault(result));
    if (kind) this.suggestNext(cmd`zkd cluster heal ${name}`);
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
