/** Describes a container whose delivery has lost its lease, and so can neither finish nor roll back. */
import { describeState, type Engine } from '../../../engine/index.js';
import { readWithBackup, type FileWithBackup } from './backup.js';
import type { ContainerDelivery } from './into-container.js';

export async function describeLeftFiles(
  engine: Engine,
  delivery: ContainerDelivery,
  isDrained: boolean,
): Promise<string[]> {
  const subject = `Container "${delivery.container}"`;
  const container = await engine.findContainer(delivery.container);
  if (!container) return [`${subject} no longer exists`];
  const files = await Promise.all(delivery.paths.map((path) => readWithBackup(engine, container.id, path)));
  const drain = isDrained ? ', and zkd has started to drain it' : '';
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
