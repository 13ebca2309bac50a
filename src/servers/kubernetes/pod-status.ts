/** Reads single facts from the status of a pod. Pure. */
import { redactOutput } from '../../runtime/text/application-secrets.js';
import type { ContainerExit } from '../access/index.js';
import type { ContainerStatus, Pod } from './objects.js';

const MAX_DETAIL_LENGTH = 300;

/** Returns a text of Kubernetes on one line. It may quote a command or its output, so secrets are redacted. */
export function toDetail(text: string | undefined): string | undefined {
  const line = redactOutput(text ?? '')
    .replace(/\s+/g, ' ')
    .trim()
    .replace(/\.$/, '');
  if (line === '') return undefined;
  return line.length > MAX_DETAIL_LENGTH ? `${line.slice(0, MAX_DETAIL_LENGTH)}...` : line;
}

export function findReadyTime({ status }: Pod): number | undefined {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  return ready?.status === 'True' ? Date.parse(ready.lastTransitionTime ?? '') : undefined;
}

export function findLastExit(status: ContainerStatus | undefined): ContainerExit | undefined {
  const exit = status?.state?.terminated ?? status?.lastState?.terminated;
  if (!exit) return undefined;
  return {
    code: exit.exitCode,
    isOutOfMemory: exit.reason === 'OOMKilled',
    atMs: Date.parse(exit.finishedAt ?? '') || 0,
    detail: toDetail(exit.message),
  };
}
