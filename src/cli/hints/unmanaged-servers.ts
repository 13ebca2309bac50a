/** Points to the ZooKeepers that zkd does not manage if it finds no ensemble. It never selects one by itself. */
import type { Engine } from '../../engine/index.js';
import { hasReason, type ZkdError } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { listServerGroups } from '../../servers/containers/index.js';
import type { CommandSummary } from './table/scope.js';

/** These commands have the flag, but reject it. */
const WITHOUT_DOCKER = ['containers run', 'lb up', 'cluster helper-pod'];

export async function suggestUnmanagedServers(
  error: ZkdError,
  command: CommandSummary & { readonly argv: readonly string[] },
  engine: Engine,
): Promise<ZkdError> {
  const { cluster } = error.details;
  const isEngineEmpty = hasReason(error, 'no-ensembles');
  if (!isEngineEmpty && !hasReason(error, 'no-such-ensemble')) return error;
  const groups = await listServerGroups(engine).catch(ignoreError('The error needs no hint', { fallback: [] }));
  const singles = groups.flatMap(({ containers }) => containers.map((name) => ({ name, containers: [name] })));
  const named = [...groups, ...singles].filter(({ name }) => name === cluster).slice(0, 1);
  const acceptsFlag = command.flags.includes('docker') && !WITHOUT_DOCKER.includes(command.name);
  const isSecondSide = command.argv.join('=').includes(`--to-cluster=${String(cluster)}`);
  // The arguments are not repeated, because they may have secret data.
  const suggest = (name: string): Suggestion => {
    if (!acceptsFlag) return cmd`zkd cluster status --docker ${name}`;
    if (command.argv.length === 0) return cmd`zkd ${command.name.split(' ')} --docker ${name}`;
    const selection = cmd`${isSecondSide ? '--to-docker' : '--docker'} ${name}`;
    return advice`run the same command with ${selection}${isEngineEmpty ? '' : ' in place of the ensemble'}`;
  };
  const hints = (isEngineEmpty ? groups : named).map(
    ({ name, containers }) => advice`For the ZooKeeper in ${containers.join(', ')}: ${suggest(name)}`,
  );
  return hints.length > 0 ? error.with({ suggestions: [...hints, ...error.suggestions] }) : error;
}
