/** Explains that a command ignores ZKD_CONNECT although it accepts `--connect`. */
import { logIgnoredError } from '../../runtime/ignore-error.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { formatConnectString, parseConnectString, type ConnectTarget } from '../../zookeeper/index.js';
import { TARGET_FLAGS } from '../flags/target/names.js';
import type { Invocation } from '../input/invocation.js';

/** Returns the value of ZKD_CONNECT if this is such a command, and no flag selects its target. */
export function readIgnoredConnect(invocation: Invocation, env: NodeJS.ProcessEnv): ConnectTarget | undefined {
  const value = env['ZKD_CONNECT'];
  const isIgnored = invocation.accepts('connect') && !invocation.isSet('connect');
  if (!value || !isIgnored || TARGET_FLAGS.some(invocation.isExplicit)) return undefined;
  try {
    return parseConnectString(value);
  } catch (error) {
    logIgnoredError('An invalid ZKD_CONNECT selects no servers for any command', error);
    return undefined;
  }
}

export const suggestConnectFlag = (connect: ConnectTarget): Suggestion =>
  advice`For the servers in ZKD_CONNECT, add ${cmd`--connect ${formatConnectString(connect)}`}`;

export const ignoredConnectWarning = (ensemble: string, connect: ConnectTarget): Suggestion =>
  advice`This command ignores ZKD_CONNECT, and works on ensemble "${ensemble}". If you mean that one, add ${cmd`--cluster ${ensemble}`}\n${suggestConnectFlag(connect)}`;
