import { string as stringArg } from '@oclif/core/args';
import { boolean } from '@oclif/core/flags';
import { dryRunFlag, yesFlag } from '../../../cli/flags/common/confirm.js';
import { superUserFlag } from '../../../cli/flags/target/super-user.js';
import { pathArgument, rejectTrailingSlash, versionFlag } from '../../../cli/flags/znode/znode.js';
import { SessionCommand } from '../../../cli/base/session-command.js';
import { renderTreeAclPlan } from '../../../cli/render/znode/acl.js';
import { listWarnings } from '../../../cli/render/znode/risks.js';
import { formatNodeCount, showNodeProgress } from '../../../cli/terminal/node-progress.js';
import { ZkdError } from '../../../errors.js';
import type { ExitCodeName } from '../../../exit-codes.js';
import { checkVersion, planNodeAcl, planTreeAcl, setTreeAcl, writeAcl } from '../../../znodes/index.js';
import { formatAclEntry, parseAcl, type AclEntry, type Stat, type ZooKeeperSession } from '../../../zookeeper/index.js';

interface AclSetResult {
  readonly path: string;
  readonly acl: readonly AclEntry[];
  /** The znode's stat after the change. In a dry run and with `--recursive`, it is the stat before the change. */
  readonly stat: Stat;
  /** The number of changed znodes. Present only with `--recursive`. */
  readonly changed?: number;
  /** The number of znodes that already had the ACL. Present only with `--recursive`. */
  readonly unchanged?: number;
  readonly dryRun: boolean;
}

interface TreeRequest extends Pick<AclSetResult, 'path' | 'acl'> {
  readonly yes: boolean;
  readonly signal: AbortSignal;
}

export default class ZnodeAclSet extends SessionCommand<AclSetResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'zookeeper-unavailable',
    'partial',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = "Replace a znode's access control list (ACL).";
  static override description = `Each entry has the form scheme:id:permissions. The permissions are c (create), d (delete), r (read), w (write) and a (admin). The entry auth::cdrwa gives all of them to the user that you are logged in as.
Keep the admin permission for yourself. Without it, only the super user can change the ACL again.`;
  static override examples = [
    { description: 'Make a znode read-only', command: '<%= config.bin %> znode acl set /app/config world:anyone:ra' },
    {
      description: 'Open a tree to everyone, without a prompt',
      command: '<%= config.bin %> znode acl set /app world:anyone:cdrwa --recursive --yes',
    },
  ];
  static override args = {
    ...pathArgument,
    acl: stringArg({
      description: 'Comma-separated entries, such as world:anyone:r,auth::cdrwa.',
      required: true,
      ignoreStdin: true,
    }),
  };
  static override flags = {
    recursive: boolean({ char: 'r', aliases: ['R'], summary: 'Also replace the ACLs of all descendants.' }),
    ...versionFlag('the ACL'),
    ...dryRunFlag,
    ...yesFlag,
    ...superUserFlag,
  };

  async run(): Promise<AclSetResult> {
    const { args, flags } = await this.parse(ZnodeAclSet);
    const { path } = args;
    const newAcl = parseAcl(args.acl);
    const { version, recursive, yes } = flags;
    if (recursive && version !== undefined)
      throw new ZkdError('usage', '--version cannot be used with --recursive: a version applies to a single znode');
    if (recursive && this.skipsPrompt) rejectTrailingSlash(this.invocation.rawArguments[0]);
    const result = await this.sessions.run(async (session, signal) => {
      if (recursive) return this.#setTree(session, { path, acl: newAcl, yes, signal });
      return { stat: await this.#setNode(session, path, newAcl, version) };
    });
    return { path, acl: newAcl, ...result, dryRun: this.isDryRun };
  }

  async #setNode(session: ZooKeeperSession, path: string, acl: readonly AclEntry[], version?: number): Promise<Stat> {
    const plan = await planNodeAcl(session, path, acl);
    return this.execute({
      warnings: await listWarnings(plan),
      preview: () => {
        checkVersion(path, version, plan.stat.aversion);
        this.output.print(plan.current.map((entry) => `- ${formatAclEntry(entry)}`));
        this.output.print(acl.map((entry) => `+ ${formatAclEntry(entry)}`));
        this.output.summarize(`${path}: ACL would be replaced`);
        return plan.stat;
      },
      apply: async () => {
        const newStat = await writeAcl(session, path, acl, { version });
        this.output.summarize(`${path}: ACL written, version ${newStat.aversion}`);
        return newStat;
      },
    });
  }

  async #setTree(
    session: ZooKeeperSession,
    { path, acl, yes, signal }: TreeRequest,
  ): Promise<Pick<AclSetResult, 'stat' | 'changed' | 'unchanged'>> {
    const plan = await planTreeAcl(session, path, acl, { signal });
    const { stat } = await session.getAcl(path);
    const unchanged = plan.nodes.length - plan.changes;
    const describeCount = (nodes: number): string =>
      unchanged > 0 ? `${formatNodeCount(nodes)}; ${unchanged} already had it` : formatNodeCount(nodes);
    // The suggested commands change other znodes, so they do not inherit --yes.
    const suggestedFlags = this.isDryRun ? ['--dry-run'] : [];
    const question = `Replace the ACLs of "${path}" and everything below it (${formatNodeCount(plan.changes)})?`;
    const changed = await this.execute({
      steps: renderTreeAclPlan(plan),
      warnings: await listWarnings(plan, suggestedFlags),
      questions: plan.changes > 0 ? [{ text: question }] : [],
      preview: () => {
        this.output.summarize(`${path}: ACL would be replaced, ${describeCount(plan.changes)}`);
        return plan.changes;
      },
      apply: async () => {
        const { onProgress, done } = showNodeProgress(
          await this.output.progress(),
          `Set the ACLs of ${path}`,
          plan.changes,
        );
        const count = await setTreeAcl(session, plan, { signal, onProgress, checksRevisions: !yes });
        done();
        this.output.summarize(`${path}: ACL written, ${describeCount(count)}`);
        return count;
      },
    });
    return { stat, changed, unchanged };
  }
}
