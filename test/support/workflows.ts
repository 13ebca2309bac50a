/** Reads the project's own workflows for GitHub Actions. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parse } from 'yaml';

export const WORKFLOW_FOLDER = fileURLToPath(new URL('../../.github/workflows/', import.meta.url));

export interface Job {
  readonly uses?: string;
  readonly needs?: string | readonly string[];
  readonly if?: string;
  readonly 'continue-on-error'?: boolean;
  readonly permissions?: Readonly<Record<string, string>>;
  readonly strategy?: { readonly matrix: Matrix };
  readonly steps?: readonly Step[];
}

interface Matrix {
  readonly shard?: readonly string[];
}

interface Step {
  readonly name?: string;
  readonly run?: string;
  readonly with?: Readonly<Record<string, unknown>>;
}

interface Workflow {
  readonly permissions: Readonly<Record<string, string>>;
  readonly jobs: Readonly<Record<string, Job>>;
}

export const readWorkflow = (name: string): Workflow => parse(readFileSync(WORKFLOW_FOLDER + name, 'utf8')) as Workflow;
