/**
 * Writes the report of `cluster drill --junit`. The file is valid XML from the start of the drill, and shows an error
 * until the drill has finished.
 */
import type { Stats } from 'node:fs';
import { access, constants, stat, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { DrillProgress, DrillResult, ScenarioResult } from '../cluster/index.js';
import { messageOf, ZkdError } from '../errors.js';
import { checkCreatable } from '../runtime/check-writable.js';
import { isOldReport } from './old-report.js';
import { renderJunit } from './render/cluster/drill.js';
import { createFolders, SHARED_FOLDER_MODE } from '../runtime/folders.js';
import { ignoreError } from '../runtime/ignore-error.js';

const NOT_FINISHED = 'zkd is still running, or was killed';

function throwUnwritable(error: unknown): never {
  throw new ZkdError('usage', `Cannot write the --junit file: ${messageOf(error)}`, { cause: error });
}

const statIfExists = (file: string): Promise<Stats | undefined> =>
  stat(file).catch(ignoreError('The report may not exist yet, and writing it reports other errors'));

/** Rejects if the report cannot be written. Changes nothing. */
export async function checkReportFile(file: string): Promise<void> {
  const existing = await statIfExists(file);
  if (existing?.isDirectory()) throwUnwritable(new Error('It is a folder'));
  const check = existing ? access(file, constants.W_OK) : checkCreatable(dirname(file));
  await check.catch(throwUnwritable);
}

/** Replaces the report of an earlier drill with one of a drill that has not started. Never rejects. */
export async function replaceOldJunitReport(file: string, cluster: string, cause = NOT_FINISHED): Promise<void> {
  if (!(await isOldReport(file, (text) => text.includes('<testsuite name="zkd cluster drill')))) return;
  const xml = renderJunit({ cluster, scenarios: [], tookMs: 0 }, { cause, remaining: ['start'] });
  await writeFile(file, xml).catch(ignoreError('A drill that gets further reports that it cannot write the file'));
}

/** Runs a drill, and updates the report after each scenario. */
export async function withJunitReport(
  file: string,
  { cluster, names }: { readonly cluster: string; readonly names: readonly string[] },
  drill: (onProgress: DrillProgress) => Promise<DrillResult>,
): Promise<DrillResult> {
  await createFolders(dirname(file), SHARED_FOLDER_MODE).catch(throwUnwritable);
  const existing = await statIfExists(file);
  const isStream = existing?.isFile() === false;
  // The file is written in place, because a file that is mounted into a container cannot be replaced.
  const save = (xml: string): Promise<void> => writeFile(file, xml).catch(throwUnwritable);
  const startedAt = performance.now();
  let scenarios: readonly ScenarioResult[] = [];
  const saveUnfinished = (cause: string): Promise<void> => {
    const tookMs = Math.round(performance.now() - startedAt);
    return save(renderJunit({ cluster, scenarios, tookMs }, { cause, remaining: names.slice(scenarios.length) }));
  };
  const onProgress = async (finished: readonly ScenarioResult[]): Promise<void> => {
    scenarios = [...finished];
    // A pipe or a device cannot be overwritten, so it gets only the final report.
    if (!isStream) await saveUnfinished(NOT_FINISHED);
  };
  await onProgress([]);
  const result = await drill(onProgress).catch(async (error: unknown) => {
    await saveUnfinished(messageOf(error)).catch(
      ignoreError('The previous report already shows that the drill did not finish'),
    );
    throw error;
  });
  await save(renderJunit(result));
  return result;
}
