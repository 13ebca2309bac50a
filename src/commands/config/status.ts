import { boolean } from '@oclif/core/flags';
import { setExitCode } from '../../cli/exit-code.js';
import { dryRunFlag, protectionYesFlag } from '../../cli/flags/common/confirm.js';
import { targetFlag } from '../../cli/flags/config/delivery.js';
import { outputFlag } from '../../cli/flags/common/output.js';
import { repeatedValues } from '../../cli/flags/common/repeated.js';
import { RegistryCommand } from '../../cli/base/registry-command.js';
import {
  findGoneTargets,
  findNamedTarget,
  forgetTargets,
  readDeliveryStatus,
  type TargetStatus,
} from '../../services/configuration/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { missingOkFlag } from '../../cli/flags/common/missing-ok.js';

interface StatusResult {
  readonly targets: readonly TargetStatus[];
  /**
   * The files, as `container:path`, whose delivery records --prune or --forget has removed, or would remove in a dry
   * run.
   */
  readonly forgotten: readonly string[];
  readonly dryRun: boolean;
}

export default class ConfigStatus extends RegistryCommand<StatusResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'zookeeper-unavailable',
    'partial',
    'negative',
    'denied',
  ];
  static override changes = ['prune', 'forget'];
  static override summary = 'Show whether containers have their current configuration.';
  static override description = `Lists the files that "zkd config sync" has delivered, with the expected version and the one that each container received. It works from any machine, and exits with 10 unless all listed files are up to date. It omits the stopped instances of a service, except those that have exited because of their file.`;
  static override examples = [
    { description: 'Show all delivered files', command: '<%= config.bin %> config status' },
    {
      description: 'Print the files that are out of date, for a script',
      command: `<%= config.bin %> config status --json | jq '.targets[] | select(.inStep | not)'`,
    },
    { description: 'Forget containers that no longer exist', command: '<%= config.bin %> config status --prune' },
    {
      description: 'Forget a file that is no longer needed',
      command: '<%= config.bin %> config status --forget shop-1:/srv/app.env',
    },
  ];
  static override flags = {
    prune: boolean({ summary: 'Forget the files of containers that this engine no longer has.' }),
    forget: targetFlag({
      summary: 'Forget this file, without removing it from the container. Can be repeated.',
    }),
    ...outputFlag,
    ...missingOkFlag('the record for --forget'),
    ...dryRunFlag,
    ...protectionYesFlag,
  };

  async run(): Promise<StatusResult> {
    const { flags } = await this.parse(ConfigStatus);
    const { targets, denied, newer, forgotten } = await this.sessions.run(async (session, signal, connection) => {
      const view = await this.engineView();
      const engine = view && (await this.engine());
      const localEngine = view && engine && { engine, view, identity: await this.identity.read(engine) };
      const lookups = repeatedValues(flags.forget).map((target) =>
        this.allowMissingIn({ session, connection }, { container: target.container, path: target.path }, () =>
          findNamedTarget(session, target, localEngine),
        ),
      );
      const targetsToForget = (await Promise.all(lookups)).filter((found) => found !== undefined);
      if (flags.prune && view) targetsToForget.push(...(await findGoneTargets(session, view)));
      await this.execute({
        preview: () => undefined,
        apply: () => forgetTargets(session, targetsToForget, localEngine),
      });
      const names = [...new Set(targetsToForget.map(({ name }) => name))];
      const verb = this.isDryRun ? 'Would forget' : 'Forgot';
      if (names.length > 0) this.output.printInfo(this.output.withTarget(`${verb}: ${names.join(', ')}`));
      const status = await readDeliveryStatus(session, localEngine, signal, this.isDryRun ? targetsToForget : []);
      return { ...status, forgotten: names };
    });
    for (const target of denied)
      this.output.printWarning(`No permission to read the delivery record of "${target}", so it is not shown`);
    for (const message of newer) this.output.printWarning(message);
    if (denied.length + newer.length > 0) setExitCode('partial');
    if (targets.some(({ inStep }) => !inStep)) setExitCode('negative');
    const result = { targets, forgotten, dryRun: this.isDryRun };
    if (this.output.isJson) return result;
    const { targetList } = await import('../../cli/render/config/delivery.js');
    const style = this.output.style.stdout;
    await this.output.printList(targets, result, targetList(style, new Date()), flags.output);
    if (targets.some(({ rejected }) => rejected))
      this.output.printInfo('Correct the rejected value. To try it again, repeat the delivery without --watch');
    this.output.explainIfEmpty(targets, {
      explanation: 'No deliveries to running containers are recorded',
      next: cmd`zkd config sync app --target CONTAINER:/etc/app.env`,
    });
    return result;
  }
}
