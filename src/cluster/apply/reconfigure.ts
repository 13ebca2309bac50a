/** Runs ZooKeeper's `reconfig`, which changes the list of servers that all members share. */
import { serverLines, type DesiredMember } from '../model/members.js';
import type { AdminCommand, Placement } from '../placement/placement.js';
import type { ServerList } from '../../zookeeper/index.js';

export type ReconfigureRequest = Omit<AdminCommand, 'line'> & { readonly change: ServerChange };

export interface ServerChange {
  /** The kind of change. `add` also changes the address of an existing member. */
  readonly action: 'add' | 'remove';
  readonly members: readonly DesiredMember[];
  /** The expected version of the list, in hex. The servers reject the change if the version differs. */
  readonly version?: string | null;
  /**
   * The full server list at that version. It is set only if the list's entries have no client address. ZooKeeper can
   * add such an entry only if it is given the full list.
   */
  readonly listed?: ServerList;
}

/** The reason why a change was not committed. */
export interface ReconfigFailure {
  readonly reason: string;
  /** Whether the servers rejected the super user's credential. */
  readonly isCredentialRejected: boolean;
  /** Whether the servers accept only sessions with another login than the super user's, such as SASL. */
  readonly isLoginRequired?: boolean;
}

const AUTH_FAILURE = /insufficient permission|not authenticated|authentication is not valid|NoAuth|AuthFailed/i;
const LOGIN_REQUIRED = /Session closed because client failed to authenticate/;
const OTHER_FAILURE = /exception|error|denied|quorum|progress/i;

/**
 * Runs `reconfig`, and returns undefined if the servers committed the change. Safe to repeat. A change that removes the
 * leader is committed although the response is lost, so in that case the caller has to read the server list.
 */
export async function reconfigure(
  placement: Placement,
  { container, args, credential, change }: ReconfigureRequest,
): Promise<ReconfigFailure | undefined> {
  const isAddition = change.action === 'add';
  const entries = isAddition ? linesToAdd(change) : change.members.map(({ id }) => String(id));
  const versionFlag = change.version ? `-v ${change.version} ` : '';
  const mode = isAddition && change.listed ? 'members' : change.action;
  const command = `reconfig ${versionFlag}-${mode} ${entries.join(',')}`;
  const { stdout, stderr, exitCode } = await placement.runAdmin({ container, args, credential, line: command });
  const output = `${stdout.toString('utf8')}\n${stderr.toString('utf8')}`;
  const isListed = !isAddition || entries.every((line) => output.includes(line));
  if (isListed && /Committed new configuration/i.test(output)) return undefined;
  if (LOGIN_REQUIRED.test(output))
    return {
      reason: "SASL is required, and zkd's super user has no SASL login",
      isCredentialRejected: false,
      isLoginRequired: true,
    };
  const errorLines = output
    .split('\n')
    .filter((line) => AUTH_FAILURE.test(line) || OTHER_FAILURE.test(line))
    // The credential must never appear in a message.
    .filter((line) => !line.includes(credential));
  const authError = errorLines.find((line) => AUTH_FAILURE.test(line));
  return {
    reason: (authError ?? errorLines.at(-1) ?? `zkCli.sh exited with code ${exitCode}`).trim(),
    isCredentialRejected: authError !== undefined,
  };
}

function linesToAdd({ members, listed }: ServerChange): string[] {
  const others = [...(listed ?? [])].filter(([id]) => members.every((member) => member.id !== id));
  return [
    ...others.map(([id, { peerPart }]) => `server.${id}=${peerPart}`),
    ...serverLines(members, listed !== undefined),
  ];
}
