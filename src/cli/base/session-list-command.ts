/** The base class of the commands that report the sessions of an ensemble. */
import { unlessAborted } from '../../runtime/process/interruption.js';
import {
  mayExceedConnectionLimit,
  readServerSessionData,
  buildSessionReport,
  type LookupContext,
  type SessionReport,
  type ServerSessionData,
} from '../../servers/sessions/index.js';
import { SessionCommand, type Flags } from './session-command.js';

type OwnReport = SessionReport & { readonly ownId: string };

export abstract class SessionListCommand<Result extends object> extends SessionCommand<Result> {
  /**
   * Reports the sessions. If a server may have room for only one more connection, the command queries the servers first
   * and opens its own session afterwards.
   */
  protected async reportSessions(flags: Flags, withWatches: boolean): Promise<OwnReport> {
    const signal = this.interruption();
    const connection = await this.connection(flags);
    const inspectorOptions = this.inspectorOptions(flags, "Cannot identify the clients' containers");
    const probeLookup = { connection, ...inspectorOptions, signal, onPartial: () => this.setExitCode('partial') };
    if (!(await mayExceedConnectionLimit(probeLookup))) {
      return this.withLookup(flags, async (lookup) => report(lookup, await readServerSessionData(lookup, withWatches)));
    }
    const reportWithOneConnection = async (): Promise<OwnReport> => {
      const serverData = await readServerSessionData(probeLookup, withWatches);
      const { session } = await this.sessions.open(connection, { signal, isProbe: true });
      return report({ ...probeLookup, session }, serverData);
    };
    return unlessAborted(reportWithOneConnection(), signal);
  }
}

async function report(lookup: LookupContext, serverData: ServerSessionData): Promise<OwnReport> {
  return { ...(await buildSessionReport(lookup, serverData)), ownId: lookup.session.id };
}
