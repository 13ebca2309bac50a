/** A program named kubectl that prints prepared responses, and records its calls. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { inShellQuotes } from '../../src/runtime/text/encode-text.js';

/** A text or an object for stdout, or an error. */
export type KubectlResponse = string | { readonly error: string } | object;

/** kubectl hangs until it is stopped. */
export const NO_RESPONSE: KubectlResponse = {};

export const notFound = (resource: string, name: string): KubectlResponse => ({
  error: `Error from server (NotFound): ${resource} "${name}" not found`,
});

export function forbidden(verb: string, resource: string, where = 'in the namespace "prod"'): KubectlResponse {
  const denial = `User "ops" cannot ${verb} resource "${resource}" in API group "" ${where}`;
  return { error: `Error from server (Forbidden): ${resource} is forbidden: ${denial}` };
}

const CONTAINER = { name: 'zookeeper', ports: [{ name: 'client', containerPort: 2181 }] };

export const statefulSet = (name: string, replicas = 3, containers: object[] = [CONTAINER]): object => ({
  kind: 'StatefulSet',
  metadata: { name, namespace: 'prod' },
  spec: { replicas, serviceName: 'headless', template: { metadata: { labels: { app: name } }, spec: { containers } } },
});

function toCase([text, response]: [string, KubectlResponse]): string {
  const pattern = `*${inShellQuotes(text)}*`;
  if (response === NO_RESPONSE) return `${pattern}) exec sleep 600 ;;`;
  if (typeof response === 'object' && 'error' in response)
    return `${pattern}) echo ${inShellQuotes(response.error)} >&2; exit 1 ;;`;
  const output = typeof response === 'string' ? response : JSON.stringify(response);
  return `${pattern}) printf %s ${inShellQuotes(output)} ;;`;
}

/** A call gets the response of the first key that its arguments contain. The current context is `eu-1`. */
export async function createFakeKubectl(responses: Readonly<Record<string, KubectlResponse>> = {}) {
  const folder = await mkdtemp(join(tmpdir(), 'zkdtest-kubectl-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const callsFile = join(folder, 'calls');
  const script = [
    '#!/bin/sh',
    `printf '%s\\n' "$*" >>${inShellQuotes(callsFile)}`,
    'case "$*" in',
    ...Object.entries({ 'config view': 'eu-1', ...responses }).map(toCase),
    '*) echo "unexpected call: $*" >&2; exit 1 ;;',
    'esac',
  ];
  await writeFile(callsFile, '');
  await writeFile(join(folder, 'kubectl'), script.join('\n'), { mode: 0o755 });
  return {
    env: { PATH: `${folder}:/usr/bin:/bin` },
    readCalls: async (): Promise<string[]> => (await readFile(callsFile, 'utf8')).split('\n').filter(Boolean),
  };
}
