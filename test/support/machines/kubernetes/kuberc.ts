/** Home folders with preferences for kubectl. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { CACHE } from '../machine.js';

const withDefault = (command: string, name: string): object => ({ command, options: [{ name, default: 'true' }] });

/** The first two defaults are those that kubectl's manual recommends. The others change what a command prints. */
export const KUBERC = {
  apiVersion: 'kubectl.config.k8s.io/v1beta1',
  kind: 'Preference',
  defaults: [
    withDefault('apply', 'server-side'),
    withDefault('delete', 'interactive'),
    withDefault('logs', 'prefix'),
    withDefault('config view', 'minify'),
  ],
  aliases: [{ name: 'ls', command: 'get' }],
};

export const PLUGIN_POLICY = { credentialPluginPolicy: 'DenyAll' };

/** Stands in for kubectl, and prints the path and the content of the file that it gets with `--kuberc`. */
export const PRINT_KUBERC =
  'for word; do case $word in --kuberc=*) echo "# ${word#*=}"; cat "${word#*=}" ;; esac; done';

/** Returns the environment of a user with this kuberc and no cluster. `kubectl` is shell code in place of kubectl. */
export function createKubeHome(kuberc: string, kubectl?: string): Record<'HOME' | 'PATH' | 'KUBECONFIG', string> {
  const home = mkdtempSync(join(tmpdir(), 'zkd-kube-home-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  mkdirSync(join(home, '.kube'));
  writeFileSync(join(home, '.kube/kuberc'), kuberc);
  if (kubectl !== undefined) writeFileSync(join(home, 'kubectl'), `#!/bin/sh\n${kubectl}\n`, { mode: 0o755 });
  const folders = [home, join(CACHE, 'kubernetes/bin'), process.env['PATH']];
  return { HOME: home, PATH: folders.join(delimiter), KUBECONFIG: process.env['KUBECONFIG'] ?? '' };
}
