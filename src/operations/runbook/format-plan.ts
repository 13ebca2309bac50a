/** Writes the comment with which a runbook starts, and which it prints before it asks. Pure. */
import { escapeLine } from '../../runtime/text/encode-text.js';
import type { RunbookRequest } from './request.js';
import type { Site } from './site.js';

const PURPOSES = { rescue: 'the most complete data that any server has', restore: 'the data that REQUEST names' };
const QUESTION = '(asks you)';

const formatStep = (step: number, commands: readonly string[]): string[] =>
  commands.map((command, index) => `${index === 0 ? `${step}.` : '  '} ${command}`);

export function formatPlan(request: Pick<RunbookRequest, 'recovery' | 'targetName'>, site: Site, id: string): string[] {
  const { notes, rehearse, stop, openFiles, shell, start } = site.commands;
  const renames = [`mv version-2 version-2.before-${id}`, `mv version-2.new-${id} version-2`];
  const steps = [
    ...formatStep(1, [...rehearse, QUESTION]),
    ...formatStep(2, stop),
    ...formatStep(3, openFiles),
    ...formatStep(4, [QUESTION, `${shell} mkdir version-2.new-${id}, and write the data and a missing myid`]),
    ...formatStep(
      5,
      renames.map((command) => `${shell} ${command}`),
    ),
    ...formatStep(6, start),
  ];
  return [
    `Recovers the ZooKeeper ${request.targetName} with ${PURPOSES[request.recovery.kind]}. All sessions end.`,
    `These commands change something, in this order. SERVER stands for each of ${site.names.join(', ')}.`,
    ...steps.map((line) => `  ${line}`),
    'It deletes no data. If it is interrupted, run it again. Before step 5, --cancel starts the servers instead.',
    ...notes.map((note) => `${note}.`),
    ...site.preparations.map((text) => `BEFORE YOU RUN IT: ${String(text)}`),
  ].map((line) => `# ${escapeLine(line)}`);
}
