/** Pods in Bitnami's layout and their warnings, from Kubernetes 1.34. Most fields are left out. */
import { readFileSync } from 'node:fs';
import type { KubeEvent, Pod } from '../../../src/servers/kubernetes/objects.js';

export interface CapturedPod {
  readonly capturedAt: string;
  readonly pod: Pod;
  readonly warnings: KubeEvent[];
}

export const readCapturedPod = (name: string): CapturedPod =>
  JSON.parse(readFileSync(new URL(`${name}.json`, import.meta.url), 'utf8')) as CapturedPod;
