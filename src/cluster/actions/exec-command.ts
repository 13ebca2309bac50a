/** Adapts the user's command to a member, which listens on its own port instead of localhost:2181 (ADR 3). Pure. */
import { posix } from 'node:path';
import type { ExecTarget } from './exec.js';

export interface MemberCommand {
  readonly command: readonly string[];
  /** Set if the command probably connects to an address at which the member does not listen. */
  readonly warning?: string;
}

const DEFAULT_PORT = /\b2181\b/;

/** Connects a zkCli.sh without `-server` to the member. Any other command stays as it is. */
export function adaptCommand(command: readonly string[], { member, address, shell }: ExecTarget): MemberCommand {
  const [program = '', ...args] = command;
  const line = command.join(' ');
  if (posix.basename(program) === 'zkCli.sh' && !args.includes('-server'))
    return { command: [program, ...shell.slice(1), ...args] };
  const usesDefaultPort = DEFAULT_PORT.test(line) || (line.includes('zkCli.sh') && !line.includes('-server'));
  if (!usesDefaultPort || DEFAULT_PORT.test(address) || line.includes(address)) return { command };
  return { command, warning: `Member ${member} listens on ${address}, and not on port 2181` };
}
