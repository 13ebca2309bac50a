import { custom as customArg } from '@oclif/core/args';
import { SessionCommand } from '../../cli/base/session-command.js';
import { sessionIdCandidates } from '../../cli/flags/sessions/session-id.js';
import { adminFlag } from '../../cli/flags/target/session.js';
import { watchesFlag } from '../../cli/flags/sessions/watches.js';
import { formatLastOperation } from '../../cli/render/sessions/operation.js';
import { describeOwner } from '../../cli/render/sessions/owner.js';
import { reportSessions } from '../../cli/shared/report-sessions.js';
import { renderFields, type Field } from '../../cli/terminal/fields.js';
import { ZkdError } from '../../errors.js';
import { adviseWhitelist } from '../../zookeeper/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { watchedPathsOf, type SessionEntry } from '../../servers/sessions/index.js';
import { cmd } from '../../runtime/text/suggestion.js';

interface InspectResult {
  readonly session: SessionEntry & {
    /** The paths of the session's ephemeral znodes, or null if no member reports them. */
    readonly ephemeralPaths: readonly string[] | null;
    /** The paths whose data the session watches, or null if they were not requested or not reported. */
    readonly watchedPaths: readonly string[] | null;
  };
}

function parseSession(input: string): string[] {
  const candidateIds = sessionIdCandidates(input);
  if (candidateIds.length > 0) return candidateIds;
  throw new ZkdError(
    'usage',
    `${JSON.stringify(input)} is not a session id: pass it in hex, as "zkd session ls" prints it, or in decimal`,
  );
}

export default class SessionInspect extends SessionCommand<InspectResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial', 'denied'];
  static override summary = 'Show the details of a session.';
  static override description = `Shows the client's address and container, the member that it is connected to, and the paths of its ephemeral znodes. With --watches, it also shows the paths that the session watches.`;
  static override examples = [
    {
      description: 'Show a session from "zkd session ls"',
      command: '<%= config.bin %> session inspect 0x1000553d0620004',
    },
    { description: 'Include its watches', command: '<%= config.bin %> session inspect 0x1000553d0620004 --watches' },
  ];
  static override args = {
    id: customArg({ parse: async (input) => parseSession(input) })({
      description: 'Session ID, in hex or decimal.',
      required: true,
      ignoreStdin: true,
    }),
  };
  static override flags = { ...adminFlag, ...watchesFlag };

  async run(): Promise<InspectResult> {
    const { args, flags } = await this.parse(SessionInspect);

    const request = { withWatches: flags.watches, signal: this.interruption() };
    const { sessions, view } = await reportSessions(this.sessions, this.lookups, request);
    const [entry] = args.id.flatMap((candidateId) => sessions.filter((session) => session.id === candidateId));
    const id = entry?.id ?? args.id[0] ?? '';
    if (!entry && !view.hasAllSessions)
      throw new ZkdError('partial', `Cannot determine whether session ${id} exists: no server lists all sessions`, {
        details: { session: id },
        suggestions: [
          adviseWhitelist(['dump'], view) + (view.isKeeper ? '' : ', or pass the --admin-url of the leader'),
        ],
      });
    if (!entry) {
      throw new ZkdError('not-found', `Session ${id} does not exist`, {
        details: { session: id },
        suggestions: [cmd`zkd session ls`],
      });
    }
    const ephemeralPaths = view.ephemerals === null ? null : (view.ephemerals.get(id) ?? []);
    const watchedPaths = watchedPathsOf(id, view);
    const result = { session: { ...entry, ephemeralPaths, watchedPaths } };
    if (!this.output.isJson) this.#show(result);
    return result;
  }

  #show({ session }: InspectResult): void {
    const { id, address, connected, member, timeoutMs, owner } = session;
    const { containerGone, ephemeralPaths, watchedPaths, childWatches } = session;
    const style = this.output.style.stdout;
    const facts: readonly Field[] = [
      ['Session', id],
      ['Address', address ?? (connected === false ? 'none: it has no connection' : 'not known')],
      ['Member', member === null ? '-' : String(member)],
      ['Timeout', timeoutMs === null ? '-' : `${timeoutMs / 1000} s`],
      ['Last', formatLastOperation(session)],
      ['Owner', describeOwner(owner)],
      ['Container', owner.container ? `${owner.container.id.slice(0, 12)} ${owner.container.image}` : '-'],
      ['Job', owner.declared?.job ?? '-'],
      ['Note', containerGone ? style.bad('its container is no longer running') : '-'],
      ...listRows('Ephemerals', ephemeralPaths ?? ['not known']),
      ...(watchedPaths === null ? [] : listRows('Watches', [...watchedPaths, ...describeChildWatches(childWatches)])),
    ];
    this.output.printReport(renderFields(facts, style));
  }
}

/** Describes the child watches by their number, because ZooKeeper does not list their paths. */
function describeChildWatches(count: number | null): string[] {
  if (count === null) return ['child watches: not known'];
  return count === 0 ? [] : [`child watches: ${count}`];
}

/** Returns one row for each value. Only the first row has the name. */
const listRows = (name: string, values: readonly string[]): [string, string][] =>
  (values.length === 0 ? ['none'] : values).map((value, index) => [index === 0 ? name : '', value]);
