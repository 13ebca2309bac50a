import { string as stringArg } from '@oclif/core/args';
import { boolean, string } from '@oclif/core/flags';
import { ZkdCommand } from '../../cli/base/base-command.js';
import { logPointFlag } from '../../cli/flags/cluster/log-point.js';
import { mergeExplicitSettings } from '../../cli/flags/cluster/settings.js';
import { dryRunFlag } from '../../cli/flags/common/confirm.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { renderDataSummary } from '../../cli/render/cluster/unpack.js';
import type { ExplicitSettings } from '../../cluster/index.js';
import { invalidValue, ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { planUnpack, type DataSummary, type UnpackOrigin } from '../../operations/backup/index.js';
import { withCleanUp } from '../../runtime/async/clean-up.js';
import { formatList } from '../../runtime/text/plural.js';

interface UnpackResult extends DataSummary {
  readonly dataDir: string;
  readonly dataLogDir: string;
  readonly dryRun: boolean;
}

const REPEATABLE = { multiple: true, multipleNonGreedy: true } as const;
const TICK_TIME = /^tickTime=\d+$/;

async function parseVersion(input: string): Promise<string> {
  if (/^\d+\.\d+\.\d+$/.test(input)) return input;
  throw invalidValue('Version', input, 'a release of ZooKeeper such as 3.9.3');
}

/** An ensemble of zkd has its own flag for `tickTime`, but other servers have it in zoo.cfg. */
function parseSettings(pairs: readonly string[] = []): ExplicitSettings {
  const tickTime = pairs.findLast((pair) => TICK_TIME.test(pair));
  const others = pairs.filter((pair) => !TICK_TIME.test(pair));
  const tickTimeMs = tickTime === undefined ? undefined : Number(tickTime.split('=')[1]);
  return mergeExplicitSettings({ set: others.length > 0 ? others : undefined, 'tick-time': tickTimeMs }, {});
}

function chooseOrigin(
  file: string | undefined,
  folders: string[] | undefined,
  choice: string | undefined,
): UnpackOrigin {
  if (file !== undefined && folders)
    throw new ZkdError('usage', 'FILE cannot be used with --from-dir', {
      suggestions: ['To compare a backup with the files that it replaces, use --replaces'],
    });
  if (file !== undefined) return { file };
  if (folders) return { folders, choice };
  throw new ZkdError('usage', 'No data was specified: pass a backup, or --from-dir for each server');
}

export default class ClusterUnpack extends ZkdCommand<UnpackResult> {
  static override exits: readonly ExitCodeName[] = ['conflict', 'refused'];
  static override changes = true;
  static override changesOnlyFiles = true;
  static override summary = 'Turn a backup into files from which any ZooKeeper server starts.';
  static override description = `Writes a version-2 folder with exact versions and zxids. It starts a new epoch and ends all sessions. Restart clients that have seen a later epoch. Stop all servers, and give each the same files. This command needs no engine and no connection.

With a --from-dir for each server, it uses the most complete copy, and reports what that loses.`;
  static override examples = [
    { description: 'Unpack a backup', command: '<%= config.bin %> cluster unpack zk.tar.gz --data-dir restored' },
    {
      description: 'Unpack it for servers with a separate dataLogDir',
      command: '<%= config.bin %> cluster unpack zk.tar.gz --data-dir data --data-log-dir datalog',
    },
  ];
  static override args = { file: stringArg({ description: 'Backup file to unpack.', ignoreStdin: true }) };
  static override flags = {
    'data-dir': string({ required: true, helpValue: 'DIR', summary: 'New or empty folder for the data.' }),
    'data-log-dir': string({ helpValue: 'DIR', summary: 'Separate folder for the transaction logs.' }),
    'from-dir': string({
      ...REPEATABLE,
      helpValue: 'DIR',
      summary: "Read a copy of a server's files. Can be repeated.",
    }),
    choose: string({
      helpValue: 'DIR[@ZXID]',
      dependsOn: ['from-dir'],
      summary: 'Use this copy, or this branch of it, instead of the best one.',
    }),
    replaces: string({
      ...REPEATABLE,
      helpValue: 'DIR',
      summary: 'Exceed the epoch of this copy of a server, and report its lost writes. Can be repeated.',
    }),
    before: logPointFlag({ summary: 'Unpack the state before this zxid or time.' }),
    'accept-data-loss': boolean({ summary: 'Use the intact part of damaged data.' }),
    ...dryRunFlag,
    ...advanced({
      'server-version': string({
        helpValue: 'VERSION',
        parse: parseVersion,
        summary: 'Check that this release of ZooKeeper can load the data.',
      }),
      set: string({
        ...REPEATABLE,
        helpValue: 'KEY=VALUE',
        summary: 'A setting of the servers, which must be able to load the data. Can be repeated.',
      }),
      'allow-downgrade': boolean({ summary: 'Accept servers with an older minor release than that of the data.' }),
    }),
  };

  async run(): Promise<UnpackResult> {
    const { args, flags } = await this.parse(ClusterUnpack);
    const { 'data-dir': dataDir, 'data-log-dir': dataLogDir = dataDir } = flags;
    const request = {
      from: chooseOrigin(args.file, flags['from-dir'], flags.choose),
      replaces: flags.replaces ?? [],
      before: flags.before,
      acceptDataLoss: flags['accept-data-loss'],
      allowDowngrade: flags['allow-downgrade'],
      version: flags['server-version'] ?? null,
      settings: parseSettings(flags.set),
    };
    const context = {
      signal: this.interruption(),
      observer: await this.output.observer(),
      probe: this.context.queryServer,
      openEngine: () => this.engine(),
    };
    const summary = await withCleanUp(async (defer) =>
      this.execute(await planUnpack(request, { data: dataDir, datalog: dataLogDir }, { ...context, defer })),
    );
    const folders = formatList(new Set([dataDir, dataLogDir]));
    this.output.print([...renderDataSummary(summary), `${folders}: ${this.isDryRun ? 'would be written' : 'written'}`]);
    return { ...summary, dataDir, dataLogDir, dryRun: this.isDryRun };
  }
}
