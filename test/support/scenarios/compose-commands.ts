/** Runs zkd on compose projects. */
import { expect, onTestFinished } from 'vitest';
import { removeProject, startProject, type ComposeProject, type Service } from '../machines/compose-project.js';
import type { Ensembles, StatusDocument } from '../scenario.js';
import { zkd } from '../zkd.js';

export async function run(command: string, exitCode = 0): Promise<string> {
  const result = await zkd(command.split(' '));
  const output = `${result.stdout}\n${result.stderr}`;
  expect(result.exitCode, `${command}: ${output}`).toBe(exitCode);
  return command.includes('--json') ? result.stdout : output;
}

export const read = async (command: string, exitCode = 0) =>
  JSON.parse(await run(`${command} --json`, exitCode)) as StatusDocument & { sessions: unknown };
export const waitFor = ({ name }: ComposeProject) => run(`cluster wait --docker ${name} --timeout 150s`);

/** Starts a project for the length of the test. */
export async function useProject(ensembles: Ensembles, services: Record<string, Service>) {
  const project = await startProject(ensembles, services);
  onTestFinished(() => removeProject(project));
  return { ...project, target: `--docker ${project.name}` };
}

/** Follows the preview of an undo. */
export async function undoDelete(path: string, target: string): Promise<void> {
  const preview = await run(`znode restore ${path} --deleted --dry-run ${target}`);
  const [suggested = ''] = /znode restore .*--before .*/.exec(preview) ?? [];
  await run(suggested.includes('--yes') ? suggested : `${suggested} --yes`);
}
