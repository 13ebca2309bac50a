/**
 * The defaults in a kuberc change what a command of kubectl does and prints. The same file can restrict credential
 * plugins, so zkd must not simply switch it off.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments, type Document } from 'yaml';
import { logIgnoredError } from '../../runtime/ignore-error.js';

/** `overrides` is the name of `defaults` in v1alpha1. */
const COMMAND_KEYS = ['defaults', 'overrides', 'aliases'];
const TYPE_KEYS = ['apiVersion', 'kind'];
const PROBE_TIMEOUT_MS = 5000;

/** Returns the text of the kuberc that kubectl must get, or an empty text if kubectl needs none. */
export function chooseKuberc(env: NodeJS.ProcessEnv): string {
  const text = removeCommandSettings(readKuberc(env));
  return text === '' || isKubercUnknown(env) ? '' : text;
}

/** Whether kubectl would reject `--kuberc`, as releases before 1.34 do. They do not read that file either. */
function isKubercUnknown(env: NodeJS.ProcessEnv): boolean {
  const { status, stdout } = spawnSync('kubectl', ['options'], { env, encoding: 'utf8', timeout: PROBE_TIMEOUT_MS });
  return status === 0 && stdout.includes('--kubeconfig') && !stdout.includes('--kuberc');
}

/** Returns a kuberc without the settings for commands, or an empty text if it has no others. */
function removeCommandSettings(text: string): string {
  const documents = parseAllDocuments(text, { merge: true, uniqueKeys: false });
  try {
    // kubectl uses the first document whose version it knows, so all of them stay.
    const remainders = documents.map(removeCommandKeys).filter((settings) => Object.keys(settings).length > 0);
    const hasSettings = remainders.flatMap(Object.keys).some((key) => !TYPE_KEYS.includes(key));
    return hasSettings ? remainders.map((settings) => JSON.stringify(settings)).join('\n---\n') : '';
  } catch (error) {
    logIgnoredError('The parser of kubectl decides whether a policy in the kuberc is valid', error);
    return text.includes('credentialPlugin') ? text : '';
  }
}

function readKuberc(env: NodeJS.ProcessEnv): string {
  const file = env['KUBERC'] || join(env['HOME'] ?? '', '.kube', 'kuberc');
  if (file === 'off') return '';
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    logIgnoredError('kubectl works without a kuberc', error);
    return '';
  }
}

/** Throws if the document is not valid YAML. */
function removeCommandKeys(document: Document): Record<string, unknown> {
  const [error] = document.errors;
  if (error) throw error;
  const entries = Object.entries((document.toJS() ?? {}) as object);
  return Object.fromEntries(entries.filter(([key]) => !COMMAND_KEYS.includes(key)));
}
