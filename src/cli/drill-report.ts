/**
 * Writes the report of `cluster drill --junit`. The file is valid XML from the start of the drill, and shows an error
 * until the drill has finished.
 */
import { access, constants, mkdir, stat, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { DrillProgress, DrillResult, ScenarioResult } from '../cluster/index.js';
import { messageOf, ZkdError } from '../errors.js';
import { checkCreatable } from '../runtime/check-writable.js';
import { renderJunit } from './render/drill.js';

const NOT_FINISHED = 'zkd is still running, or was killed';

function throwUnwritable(error: unknown): never {
  throw new ZkdError('usage', `The file of --junit cannot be written: ${messageOf(error)}`, { cause: error });
}

/** Rejects if the report cannot be written. Changes nothing. */
export async function checkReportFile(file: string): Promise<void> {
  const existing = await stat(file).catch(() => undefined);
  if (existing?.isDirectory()) throwUnwritable(new Error('It is a folder'));
  await (existing ? access(file, constants.W_OK) : checkCreatable(dirname(file))).catch(throwUnwritable);
}

/** Runs a drill, and updates the report after each scenario. */
export async function withJunitReport(
  file: string,
  { cluster, names }: { readonly cluster: string; readonly names: readonly string[] },
  drill: (onProgress: DrillProgress) => Promise<DrillResult>,
): Promise<DrillResult> {
  await mkdir(dirname(file), { recursive: true }).catch(throwUnwritable);
  const existing = await stat(file).catch(() => undefined);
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
    // A pipe or a device can take only one report.
    if (!isStream) await saveUnfinished(NOT_FINISHED);
  };
  await onProgress([]);
  const result = await drill(onProgress).catch(async (error: unknown) => {
    // The error of the drill matters more, and the previous report shows that it has not finished.
    await saveUnfinished(messageOf(error)).catch(() => undefined);
    throw error;
  });
  await save(renderJunit(result));
  return result;
}
