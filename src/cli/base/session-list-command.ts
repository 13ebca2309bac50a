/** The base of the commands that report the sessions of an ensemble. */
import { unlessAborted } from '../../runtime/process/interruption.js';
import {
  mayLackRoom,
  readSessionWords,
  reportSessionWords,
  type LookupContext,
  type SessionReport,
  type SessionWords,
} from '../../sessions/index.js';
import type { Flags } from './selecting-command.js';
import { SessionCommand } from './session-command.js';

type OwnReport = SessionReport & { readonly ownId: string };

export abstract class SessionListCommand<Result extends object> extends SessionCommand<Result> {
  /** If a server may have room for only one more connection, the command opens its session after the other queries. */
  protected async reportSessions(flags: Flags, withWatches: boolean): Promise<OwnReport> {
    const signal = this.interruption();
    const connection = await this.connection(flags);
    const inspectorOptions = this.inspectorOptions(flags, 'cannot tell which containers they are');
    const probeLookup = { connection, ...inspectorOptions, signal, onPartial: () => this.setExitCode('partial') };
    if (!(await mayLackRoom(probeLookup))) {
      return this.withLookup(flags, async (lookup) => report(lookup, await readSessionWords(lookup, withWatches)));
    }
    const reportWithOneConnection = async (): Promise<OwnReport> => {
      const words = await readSessionWords(probeLookup, withWatches);
      const { session } = await this.sessions.open(connection, { signal, isProbe: true });
      return report({ ...probeLookup, session }, words);
    };
    return unlessAborted(reportWithOneConnection(), signal);
  }
}

async function report(lookup: LookupContext, words: SessionWords): Promise<OwnReport> {
  return { ...(await reportSessionWords(lookup, words)), ownId: lookup.session.id };
}
