/** What the user of the service drill intends, according to the manual. It never depends on zkd's output. Pure. */
import { isDeepStrictEqual } from 'node:util';

/** How a program reaches the ensemble. zkd puts these values into its container. */
export interface Access {
  readonly connect: string;
  /** The content of `ca.pem`, or '' for a plain ensemble. */
  readonly ca: string;
}

export interface Replica {
  /** The number at the end of the container's name. */
  readonly number: number;
  /** The value of a variable that rollouts change. */
  readonly version: string;
  readonly access: Access;
  readonly state: 'serving' | 'drained' | 'crashed';
}

export interface Intent {
  readonly replicas: readonly Replica[];
  /** The replicas before the last rollout. */
  readonly previous: readonly Replica[] | undefined;
  /** Whether an undo has returned to `previous`. */
  readonly isUndone?: boolean;
  /** During a scaling: the value of `previous` before it, if an undo would have changed a version. */
  readonly earlier?: readonly Replica[];
  /** The value in the last delivered file, or '' before the first delivery. */
  readonly color: string;
  /** The current access, which a replica gets at the next rollout. */
  readonly access: Access;
}

export const replicasIn = ({ replicas }: Intent, state: Replica['state']): Replica[] =>
  replicas.filter((replica) => replica.state === state);

const undrained = ({ replicas }: Intent): Replica[] => replicas.filter(({ state }) => state !== 'drained');

export const hasMixedVersions = (intent: Intent): boolean =>
  new Set(undrained(intent).map(({ version }) => version)).size > 1;

/** Returns whether any rollout has to replace a replica, even if it changes no setting. */
export const needsRepair = (intent: Intent): boolean =>
  undrained(intent).some(({ state, access }) => state === 'crashed' || !isDeepStrictEqual(access, intent.access));

export const withState = (intent: Intent, { number }: Replica, state: Replica['state']): Intent => ({
  ...intent,
  replicas: intent.replicas.map((replica) => (replica.number === number ? { ...replica, state } : replica)),
});

/** Returns the intent once a rollout has started, but has not changed a replica yet. */
export const started = (intent: Intent): Intent => ({ ...intent, previous: intent.replicas, isUndone: false });

/** Works like {@link started}, for a rollout that changes only the number of replicas. */
export function startedScaling(intent: Intent): Intent {
  const hasChanged = ({ number, version }: Replica): boolean =>
    intent.replicas.some((replica) => replica.number === number && replica.version !== version);
  const hasVersionToUndo = intent.isUndone !== true && intent.previous?.some(hasChanged) === true;
  return { ...started(intent), earlier: hasVersionToUndo ? intent.previous : undefined };
}

/** Returns the intent after any rollout to these replicas. It skips drained replicas, and replaces crashed ones. */
function withReplicas(intent: Intent, desired: readonly Pick<Replica, 'number' | 'version'>[]): Intent {
  const drained = replicasIn(intent, 'drained');
  const replicas = desired.map(
    ({ number, version }): Replica =>
      drained.find((replica) => replica.number === number) ?? {
        number,
        version,
        access: intent.access,
        state: 'serving',
      },
  );
  return { ...intent, replicas };
}

export function rolledOut(intent: Intent, version: string): Intent {
  const desired = intent.replicas.map(({ number }) => ({ number, version }));
  return withReplicas(started(intent), desired);
}

/** A new replica gets the settings of those that are not drained. */
export function scaled(intent: Intent, count: number): Intent {
  const version = undrained(intent)[0]?.version ?? '';
  const desired = Array.from({ length: count }, (_, index) => intent.replicas[index] ?? { number: index + 1, version });
  const result = { ...withReplicas(started(intent), desired), earlier: undefined };
  const { earlier = [] } = intent;
  const template = earlier.find(({ state }) => state === 'serving') ?? earlier[0];
  if (!template) return result;
  const previous = desired.map(({ number }) => earlier.find((old) => old.number === number) ?? { ...template, number });
  return { ...result, previous };
}

export function undone(intent: Intent): Intent {
  const { earlier, previous } = intent;
  const result = withReplicas(intent, previous ?? intent.replicas);
  return { ...result, previous: earlier ?? previous, earlier: undefined, isUndone: earlier === undefined };
}
