/** Describes a container and its files after a delivery that could neither finish nor roll back. */
import { describeState, type Engine } from '../../../engine/index.js';
import { hasReason } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { readWithBackup, type FileWithBackup } from './backup.js';
import type { ContainerDelivery } from './container-delivery.js';
import { findRecipient } from './recipient.js';

const UNKNOWN_STATE = 'zkd could not check which file the container has';

/** Adds a clause to the first line of a message. The other lines may be a container's log. */
export function addClause(message: string, clause: string): string {
  const [first, ...others] = message.split('\n');
  return [`${first}; ${clause}`, ...others].join('\n');
}

/** Says in a clause which file the container has after `error`. Returns undefined if there is no such container. */
export async function describeFileState(
  engine: Engine,
  delivery: ContainerDelivery,
  error: unknown,
): Promise<string | undefined> {
  if (hasReason(error, 'unreachable')) return UNKNOWN_STATE;
  const describe = async (): Promise<string | undefined> => {
    const container = await findRecipient(engine, delivery);
    if (!container) return undefined;
    const files = await Promise.all(delivery.paths.map((path) => readWithBackup(engine, container.id, path)));
    const states = files.map((file) => `the container ${describeVersion(file, delivery)}`);
    if (new Set(states).size === 1) return states[0];
    return states.map((state, index) => `${state} (${delivery.paths[index]})`).join(', and ');
  };
  return describe().catch(ignoreError('The original error is reported', { fallback: UNKNOWN_STATE }));
}

function describeVersion({ current, unproven }: FileWithBackup, { content }: ContainerDelivery): string {
  if (!current) return 'does not have the file';
  if (!current.content.equals(content)) return 'has the old file';
  return unproven.length > 0 ? 'has the new file, which zkd has not checked' : 'has the new file';
}

/** Returns sentences about a container whose delivery has lost its lease. */
export async function describeLeftFiles(
  engine: Engine,
  delivery: ContainerDelivery,
  drainedIds: ReadonlySet<string> | undefined,
): Promise<string[]> {
  const subject = `Container "${delivery.container}"`;
  const container = await findRecipient(engine, delivery);
  if (!container) return [`${subject} no longer exists`];
  const files = await Promise.all(delivery.paths.map((path) => readWithBackup(engine, container.id, path)));
  const drain = drainedIds?.has(container.id) ? ', and zkd has started to drain it' : '';
  return [
    `${subject} ${describeState(container.state)}${drain}`,
    ...files.map((file) => `Its file ${file.path} ${describeFile(file, delivery)}`),
  ];
}

function describeFile({ current, unproven }: FileWithBackup, { content }: ContainerDelivery): string {
  if (!current) return 'does not exist';
  const version = current.content.equals(content) ? 'has the new content' : 'does not have the new content';
  return unproven.length > 0 ? `${version}, and zkd has not verified that the program works with it` : version;
}
