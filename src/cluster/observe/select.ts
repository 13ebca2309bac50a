/** Selects the ensemble that a command applies to: the one that the user specified, or the only one that exists. */
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { maskValue } from '../../runtime/text/encode-text.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { adoptCommand } from '../model/adoption.js';
import { listUnlabelledEnsembles } from './files/copied-volumes.js';
import { listLabelled } from './list.js';
import { DEFAULT_CLUSTER, LABEL, parseClusterName, parseContainerName, type NamedMember } from '../model/names.js';

export interface Selection {
  /** The NAME argument. */
  readonly argument: string | undefined;
  /** The value of `--cluster` or `ZKD_CLUSTER`. */
  readonly flag: string | undefined;
  /** Whether `--cluster` was on the command line. The variable has lower priority than the argument. */
  readonly isFlagExplicit: boolean;
  /** Prompts the user to choose an ensemble. Undefined if prompting is not possible. */
  readonly prompt: ((names: readonly string[]) => Promise<string>) | undefined;
  /**
   * Whether the user must pass the ensemble's name if there is no TTY, unless it is the default name. Destructive
   * commands set this.
   */
  readonly requiresExplicitName: boolean;
  /** Whether the command only reads. It then prefers the one ensemble with containers to those with only volumes. */
  readonly onlyReads?: boolean;
}

/** Returns the name that the user specified, if any. Throws `usage` if the argument and the flag differ. */
export function explicitName({
  argument,
  flag,
  isFlagExplicit,
}: Pick<Selection, 'argument' | 'flag' | 'isFlagExplicit'>): string | undefined {
  if (argument !== undefined && flag !== undefined && isFlagExplicit && argument !== flag) {
    throw new ZkdError(
      'usage',
      `Two different ensembles were specified: "${maskValue(argument)}", and "${maskValue(flag)}" with --cluster`,
    );
  }
  const explicit = argument ?? flag;
  return explicit === undefined ? undefined : parseClusterName(explicit);
}

/**
 * Returns the name of the selected ensemble. Rejects with `usage` if there is none, or if there are several and the
 * user cannot be prompted.
 */
export async function selectCluster(engine: () => Promise<Engine>, selection: Selection): Promise<string> {
  const explicit = explicitName(selection);
  if (explicit !== undefined) return explicit;
  const ensembles = await listLabelled(await engine());
  const [withContainers, another] = ensembles.filter(({ containers }) => containers.length > 0);
  if (selection.onlyReads && withContainers && !another) return withContainers.record.cluster;
  const names = ensembles.map(({ record }) => record.cluster);
  const [only] = names;
  if (selection.requiresExplicitName && !selection.prompt) {
    // Never guess which ensemble to remove. Only the default name may be omitted.
    if (names.length === 0 || names.includes(DEFAULT_CLUSTER)) return DEFAULT_CLUSTER;
    throw new ZkdError('usage', `No ensemble was specified: choose one of ${names.join(', ')}`, {
      suggestions: ['--cluster NAME'],
      details: { clusters: names, reason: 'ensemble-not-chosen' },
    });
  }
  if (only !== undefined && names.length === 1) return only;
  if (only === undefined)
    throw new ZkdError('usage', 'There is no ensemble on this engine', {
      suggestions: [await suggestFirstEnsemble(await engine())],
      details: { clusters: [], reason: 'no-ensembles' },
    });
  if (selection.prompt) return selection.prompt(names);
  throw new ZkdError('usage', `There are several ensembles: choose one of ${names.join(', ')}`, {
    suggestions: ['--cluster NAME', 'To select one for all commands in this shell: export ZKD_CLUSTER=NAME'],
    details: { clusters: names, reason: 'ensemble-not-chosen' },
  });
}

/** Suggests how to get an ensemble on an engine that has none. */
export async function suggestFirstEnsemble(engine: Engine): Promise<Suggestion> {
  const [copied] = await listUnlabelledEnsembles(engine);
  return copied === undefined ? cmd`zkd cluster up` : adoptCommand(copied);
}

/** Finds the member whose container has this name. Users often pass it in place of the name of the ensemble. */
export async function findMemberByContainer(engine: Engine, name: string): Promise<NamedMember | undefined> {
  const member = parseContainerName(name);
  if (!member) return undefined;
  const containers = await engine.listContainers({ [LABEL.cluster]: member.cluster, [LABEL.member]: `${member.id}` });
  return containers.some((container) => container.name === name) ? member : undefined;
}
