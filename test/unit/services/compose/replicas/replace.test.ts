import { expect, it } from 'vitest';
import { ZkdError } from '../../../../../src/errors.js';
import { cmd } from '../../../../../src/runtime/text/suggestion.js';
import type { ServiceRun } from '../../../../../src/services/compose/replicas/plan.js';
import { stoppedUpdateError } from '../../../../../src/services/compose/replicas/replace.js';

it.each([
  [true, /run: zkd compose up --build$/],
  [false, /run: zkd compose up$/],
])('a failed replacement suggests a new build only for a built image (%s)', (isBuilt, expected) => {
  const compose = { suggestZkd: (command: string, args: string[] = []) => cmd`zkd compose ${command} ${args}` };
  const run = { service: { name: 'api', isBuilt }, compose } as unknown as ServiceRun;
  const { suggestions } = stoppedUpdateError(run, new ZkdError('negative', 'It has crashed'), []);
  expect(String(suggestions.at(-1))).toMatch(expected);
});
