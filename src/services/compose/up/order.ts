/** Runs a task for each service as soon as those of its dependencies have ended. */
import { settleAll } from '../../../runtime/async/settle-all.js';
import type { ProjectService } from '../project/index.js';

/**
 * `services` must list each service after those that it depends on. A service is skipped if the task of a required
 * dependency has failed. Rejects with the first error when all other tasks have ended.
 */
export function runInOrder<Result>(
  services: readonly ProjectService[],
  task: (service: ProjectService) => Promise<Result>,
): Promise<Result[]> {
  const tasks = new Map<string, Promise<Result>>();
  const started: ProjectService[] = [];
  for (const service of services) {
    const taskOf = (name: string): Promise<Result>[] => [tasks.get(name)].filter((found) => found !== undefined);
    const required = service.dependencies.filter(({ isRequired }) => isRequired).flatMap((one) => taskOf(one.service));
    const dependencies = service.dependencies.flatMap((one) => taskOf(one.service));
    // Services that register the same name share a lease.
    const namesakes = started.filter((other) => sharesName(service, other)).flatMap(({ name }) => taskOf(name));
    const run = async (): Promise<Result> => {
      await Promise.allSettled([...dependencies, ...namesakes]);
      await Promise.all(required);
      return task(service);
    };
    tasks.set(service.name, run());
    started.push(service);
  }
  return settleAll([...tasks.values()]);
}

const sharesName = (one: ProjectService, other: ProjectService): boolean =>
  one.registeredNames.some((name) => other.registeredNames.includes(name));
