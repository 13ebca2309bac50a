/** Keeps a remote with `--docker` on its engine, because another engine can have a project of the same name. */
import { ZkdError } from '../../errors.js';
import type { Remote } from '../../servers/remotes/index.js';
import { describeEngine } from '../flags/target/engine.js';
import type { Invocation } from '../input/invocation.js';

/** Throws `usage` if the command line has another engine than the remote. */
export function rejectOtherEngine({ name, docker }: Remote, invocation: Invocation): void {
  if (!docker) return;
  for (const flag of ['docker-host', 'context'] as const) {
    if (!invocation.isExplicit(flag) || invocation.explicitValueOf(flag) === docker.engine[flag]) continue;
    throw new ZkdError('usage', `Remote "${name}" has its own engine ${describeEngine(docker.engine)}: omit --${flag}`);
  }
}
