/**
 * The worker thread of `services/configuration/templates/template-limits.ts`: renders one template and posts the
 * result.
 */
import { parentPort, workerData } from 'node:worker_threads';
import type { WorkerResponse } from '../services/configuration/templates/template-limits.js';
import { prepareTask, type TemplateTask } from '../services/configuration/templates/template-task.js';
import { ZkdError } from '../errors.js';

async function runTask(task: TemplateTask): Promise<WorkerResponse> {
  try {
    const work = await prepareTask(task);
    return { result: work() };
  } catch (error) {
    if (!(error instanceof ZkdError)) throw error;
    const { code, message, details, suggestions } = error;
    return { failure: { code, message, details, suggestions } };
  }
}

void runTask(workerData as TemplateTask).then((response) => parentPort?.postMessage(response));
