/** The tasks for templates, which run in this thread or in a worker thread. */
import { explainGoSyntax } from './go-syntax.js';
import type { Sources } from './template-data.js';
import { loadEngine, render, usesOf, type TemplateUse } from './template-engine.js';
import { createHelpers } from './template-helpers.js';

/**
 * A task for a template. `render` returns the rendered text, and `uses` returns the helpers that the template calls.
 */
export type TemplateTask =
  | { readonly kind: 'render'; readonly template: string; readonly sources: Sources }
  | { readonly kind: 'uses'; readonly template: string };
export type ResultOf<Task extends TemplateTask> = Task extends { readonly kind: 'render' }
  ? string
  : readonly TemplateUse[];

/** Loads the library and returns the task as a synchronous function. */
export async function prepareTask<Task extends TemplateTask>(task: Task): Promise<() => ResultOf<Task>> {
  const engine = await loadEngine();
  const work = (): string | TemplateUse[] => {
    try {
      if (task.kind === 'uses') return usesOf(engine, task.template);
      return render(engine, task.template, createHelpers(task.sources));
    } catch (error) {
      throw explainGoSyntax(error, task.template);
    }
  };
  return work as () => ResultOf<Task>;
}
