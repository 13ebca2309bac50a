import { ComposeCommand } from '../../cli/base/compose-command.js';
import { setExitCode } from '../../cli/exit-code.js';
import { renderProjectStatus, type ProjectStatusDocument } from '../../cli/render/compose/status.js';
import { readKeysRequest, withRegistry } from '../../cli/shared/project-input.js';
import { withRenderedFixes } from '../../cli/shared/services-status.js';
import { checkStatus, withRenderedSuggestions, type StatusResult } from '../../cluster/index.js';
import { hasCode, messageOf } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { uniqueSuggestions, type Advice, type Suggestion } from '../../runtime/text/suggestion.js';
import { checkExternalServers } from '../../servers/health/index.js';
import { readProjectStatus, startWithProject, type ServingZooKeeper } from '../../services/compose/status/index.js';
import { AgentStore } from '../../services/registry/detached/index.js';

export default class ComposeStatus extends ComposeCommand<ProjectStatusDocument> {
  static override exits: readonly ExitCodeName[] = ['engine-unavailable', 'timeout', 'negative', 'denied'];
  static override summary = 'Check the health of a compose project, and compare it with its file.';
  static override description = `Shows the project's ZooKeeper and its registered services, as "cluster status --services" does, and then lists what differs from the file: containers, images, networks, volumes, keys, balancers and the ensemble's settings.
Exits with 0 if everything is healthy and matches the file, and otherwise with 10. It changes nothing.`;
  static override examples = [
    { description: 'Check the project in this folder', command: '<%= config.bin %> compose status' },
    {
      description: 'Print what differs from another file as JSON',
      command: "<%= config.bin %> compose status --file deploy/compose.yaml --json | jq '.differences'",
    },
  ];
  static override flags = ComposeCommand.flags;

  async run(): Promise<ProjectStatusDocument> {
    await this.parse(ComposeStatus);
    const { project, compose, zookeeper } = await this.openProject();
    const keys = await readKeysRequest(project, this.context, this.output);
    const members = await this.#checkMembers().catch(describeAbsence);
    const serving = typeof members === 'string' ? members : await this.#connect(members).catch(describeAbsence);
    const status = await readProjectStatus(
      { ...keys, project, compose, zookeeper, serving },
      await this.actionContext(),
    );
    const { output } = this;
    const render = (suggestions: readonly Suggestion[]): string[] => output.suggestions.render(suggestions);
    const { differences } = status;
    const problems = withRenderedFixes(status.problems, output);
    const up = compose.suggestZkd('up');
    const checked = typeof members === 'string' ? undefined : members;
    const servers = checked && zookeeper.kind === 'managed' ? withProjectStart(checked, up) : checked;
    const document = {
      project: project.name,
      healthy: servers?.healthy === true && problems.length === 0 && differences.length === 0,
      zookeeper: servers ? withRenderedSuggestions(servers, render) : null,
      ...status,
      problems,
    };
    output.printReport(renderProjectStatus(document, output.layout));
    if (document.healthy) return document;
    setExitCode('negative');
    const preview = differences.length > 0 ? [compose.suggestZkd('up', ['--dry-run'])] : [];
    const start = zookeeper.kind === 'external' ? [] : [up];
    const suggestions = uniqueSuggestions([...(servers?.suggestions ?? start), ...preview]);
    const causes = (servers?.causes ?? []).map(({ member, cause }) => `member ${member}: ${cause}`);
    output.explainNegativeJson(
      `Not healthy: ${project.name}`,
      [...causes, ...[...problems, ...differences].map(({ message }) => message)],
      [...new Set([...render(suggestions), ...problems.flatMap(({ fix }) => fix ?? [])])],
    );
    for (const suggestion of suggestions) output.suggestNext(suggestion);
    return document;
  }

  async #checkMembers(): Promise<StatusResult> {
    const probe = this.context.queryServer;
    const target = await this.targets.first();
    const { status } =
      target.kind === 'ensemble'
        ? await checkStatus(await this.engine(), target.cluster, probe, { maySkipFiles: true })
        : await checkExternalServers(await this.targets.connect(target), { probe });
    return status;
  }

  async #connect({ cluster, healthy }: StatusResult): Promise<ServingZooKeeper | string> {
    if (cluster.members.every(({ serves }) => serves === false)) return 'no member is serving';
    const store = new AgentStore(this.context.env, await this.context.loadAgentProcesses());
    return {
      context: await withRegistry(await this.deploymentContext(), this.targets),
      isHealthy: healthy,
      isRunning: (agent) => store.mayBeRunning(agent),
    };
  }
}

function withProjectStart(status: StatusResult, up: Advice): StatusResult {
  const suggestions = status.suggestions.map((suggestion) => startWithProject(suggestion, up));
  return { ...status, suggestions: uniqueSuggestions(suggestions) };
}

/** Returns why ZooKeeper cannot be read. The project's containers can be compared without it. */
function describeAbsence(error: unknown): string {
  if (!hasCode(error, 'not-found', 'zookeeper-unavailable')) throw error;
  return messageOf(error).split('\n')[0] ?? '';
}
