/** Converts the error of a command into a failure with hints. Each kind of hint loads only when it can apply. */
import type { Engine } from '../../engine/index.js';
import { hasReason, ZkdError } from '../../errors.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import { toFailure, type Failure } from '../failure.js';
import type { UsedVariable } from '../input/invocation.js';
import type { CommandSummary } from './table/scope.js';

interface FailedCall extends CommandSummary {
  /** The words on the command line, which may not have been parsed. */
  readonly argv: readonly string[];
  /** Whether the command is a line of `znode shell`, which has neither aliases nor templates. */
  readonly isInShell: boolean;
  readonly variables: readonly UsedVariable[];
  /** Returns the engine if the command has opened it. */
  readonly peekEngine: () => Promise<Engine | undefined>;
}

export async function explainFailure(error: Error, call: FailedCall): Promise<Failure<Suggestion>> {
  const { name, flags, argv } = call;
  const failure = toFailure(error, name, flags);
  if (failure.code !== 'usage' && failure.code !== 'not-found') return failure;
  const explained = await explainMissingEnsemble(error, call);
  if (failure.code === 'not-found') return toFailure(explained, name, flags);
  const { findHints, nameUnsupportedVariables } = await import('./usage-error.js');
  const { withVariableSources } = await import('./variable-source.js');
  const { explainFormatValue } = await import('./format-value.js');
  const formatError = call.isInShell ? undefined : explainFormatValue(error, call, argv);
  const named = formatError ?? nameUnsupportedVariables(explained, call, argv);
  return withVariableSources(toFailure(named, name, flags, findHints(error, call, argv)), error, call);
}

async function explainMissingEnsemble(error: Error, call: FailedCall): Promise<Error> {
  if (!(error instanceof ZkdError) || !hasReason(error, 'no-such-ensemble', 'no-ensembles')) return error;
  const engine = await call.peekEngine();
  if (!engine) return error;
  const { explainContainerName } = await import('./member-container.js');
  const { explainCopiedVolumes } = await import('./copied-volumes.js');
  const { suggestUnmanagedServers } = await import('./unmanaged-servers.js');
  const explained = await explainCopiedVolumes(await explainContainerName(error, call, engine), engine);
  return suggestUnmanagedServers(explained, call, engine);
}
