/** The base of the commands that report the sessions of an ensemble. */
import { unlessAborted } from '../../runtime/process/interruption.js';
import {
  mayLackRoom,
  readSessionWords,
  reportSessionWords,
  type Inquiry,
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
    const insight = this.insight(flags, 'cannot tell which containers they are');
    const wordInquiry = { connection, ...insight, signal, onPartial: () => this.setExitCode('partial') };
    if (!(await mayLackRoom(wordInquiry))) {
      return this.inquire(flags, async (lookup) => report(lookup, await readSessionWords(lookup, withWatches)));
    }
    const reportSparingly = async (): Promise<OwnReport> => {
      const words = await readSessionWords(wordInquiry, withWatches);
      const { session } = await this.sessions.open(connection, { signal, isProbe: true });
      return report({ ...wordInquiry, session }, words);
    };
    return unlessAborted(reportSparingly(), signal);
  }
}

async function report(lookup: Inquiry, words: SessionWords): Promise<OwnReport> {
  return { ...(await reportSessionWords(lookup, words)), ownId: lookup.session.id };
}
