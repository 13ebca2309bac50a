import { SessionCommand } from '../../cli/base/session-command.js';
import { outputFlag } from '../../cli/flags/common/output.js';
import { adminFlag } from '../../cli/flags/target/session.js';
import { watchesFlag } from '../../cli/flags/sessions/watches.js';
import { reportSessions } from '../../cli/shared/report-sessions.js';
import type { ExitCodeName } from '../../exit-codes.js';
import type { SessionEntry } from '../../servers/sessions/index.js';

interface LsResult {
  readonly sessions: readonly SessionEntry[];
}

export default class SessionLs extends SessionCommand<LsResult> {
  static override exits: readonly ExitCodeName[] = ['zookeeper-unavailable', 'partial', 'denied'];
  static override summary = 'List the sessions of an ensemble and their clients.';
  static override description = `Shows each session with its address, member, timeout, number of ephemeral znodes and container. Sessions that have lost their connection are included.
The servers must allow the four-letter words cons, dump and conf, or zkd must reach their AdminServer. Otherwise the list is incomplete, and zkd exits with 9.`;
  static override examples = [
    { description: 'Show who is connected', command: '<%= config.bin %> session ls' },
    {
      description: 'Print the sessions whose container has stopped',
      command: "<%= config.bin %> session ls --json | jq -r '.sessions[] | select(.containerGone) | .id'",
    },
  ];
  static override flags = { ...adminFlag, ...outputFlag, ...watchesFlag };

  async run(): Promise<LsResult> {
    const { flags } = await this.parse(SessionLs);
    const request = { withWatches: flags.watches, signal: this.interruption() };
    const { sessions, ownId } = await reportSessions(this.sessions, this.lookups, request);
    const result = { sessions };
    if (this.output.isJson) return result;
    const { sessionList } = await import('../../cli/render/sessions/lock-list.js');
    const style = this.output.style.stdout;
    await this.output.printList(sessions, result, sessionList(style, flags.watches, ownId), flags.output);
    return result;
  }
}
