/** Runs ZooKeeper's `reconfig`, which changes the list of servers that all members share. */
import { serverLines, withoutClientPart, type DesiredMember } from '../model/members.js';
import type { AdminCommand, Placement } from '../placement/placement.js';

export type ReconfigureRequest = Omit<AdminCommand, 'line'> & { readonly change: ServerChange };

export interface ServerChange {
  /** `add` also gives a member another address. */
  readonly action: 'add' | 'remove';
  readonly members: readonly DesiredMember[];
  /** The version of the list, in hex. The servers refuse if it has changed since. */
  readonly version?: string | null;
  /**
   * Set if the list has no client parts: the list of that version. Servers without a client part can be added only
   * together with all others.
   */
  readonly listed?: ReadonlyMap<number, string> | undefined;
}

/** Why a change was not committed. */
export interface ReconfigFailure {
  readonly reason: string;
  /** The servers do not accept the super-user credential. */
  readonly isCredentialRejected: boolean;
}

const AUTH_FAILURE = /insufficient permission|not authenticated|authentication is not valid|NoAuth|AuthFailed/i;
const OTHER_FAILURE = /exception|error|denied|quorum|progress/i;

/**
 * Returns undefined if the servers have committed the change. Safe to repeat. A change that removes the leader is
 * carried out although the answer is lost, so then the caller has to read the servers' configuration.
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
  const errorLines = output
    .split('\n')
    .filter((line) => AUTH_FAILURE.test(line) || OTHER_FAILURE.test(line))
    // The credential must never appear in a message.
    .filter((line) => !line.includes(credential));
  const authError = errorLines.find((line) => AUTH_FAILURE.test(line));
  return {
    reason: (authError ?? errorLines.at(-1) ?? `zkCli.sh ended with ${exitCode}`).trim(),
    isCredentialRejected: authError !== undefined,
  };
}

function linesToAdd({ members, listed }: ServerChange): string[] {
  const others = [...(listed ?? [])].filter(([id]) => members.every((member) => member.id !== id));
  return [
    ...others.map(([id, line]) => `server.${id}=${withoutClientPart(line)}`),
    ...serverLines(members, listed !== undefined),
  ];
}
