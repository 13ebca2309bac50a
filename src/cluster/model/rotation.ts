/**
 * Tracks the state of a secure ensemble's keys (ADR 32). A rotation creates a new generation in two steps: first
 * the members present certificates of the new CA, and then they stop trusting the old one. Pure.
 */
import type { EnsembleRecord } from './record.js';
import type { KeyState, Security } from './security.js';

export const FIRST_GENERATION = 1;

export const keyStateOf = (security: Security | undefined): KeyState =>
  security?.keys ?? { generation: FIRST_GENERATION, trusted: FIRST_GENERATION };

/**
 * Returns the record with its keys marked as exposed. This is necessary when a server that has the keys leaves the
 * ensemble.
 */
export function withExposedKeys(record: EnsembleRecord): EnsembleRecord {
  const { security } = record;
  if (!security) return record;
  return { ...record, security: { ...security, keys: { ...keyStateOf(security), isExposed: true } } };
}

/**
 * Corrects a record whose key generation is older than the keys that the members have. This happens if the newer
 * records were lost together with the data.
 */
export function withKeyGeneration(record: EnsembleRecord, generation: number): EnsembleRecord {
  const { security } = record;
  if (!security || keyStateOf(security).generation >= generation) return record;
  const keys = { generation, trusted: generation };
  return { ...record, security: { ...security, keys }, revision: record.revision + 1 };
}

/** Returns the state after the next step of a rotation; undefined if no step is due. */
export function nextKeyState(state: KeyState, isRequested = false): KeyState | undefined {
  const { generation, trusted, isExposed } = state;
  if (trusted < generation) return { ...state, trusted: generation };
  if (isExposed || isRequested) return { generation: generation + 1, trusted };
  return undefined;
}

export const isRotationDue = (security: Security | undefined): boolean =>
  nextKeyState(keyStateOf(security)) !== undefined;

/** Describes how a member's keys change. */
export const describeKeyChanges = (from: KeyState, to: KeyState): string[] => [
  ...(from.generation === to.generation ? [] : ['a new CA and a new super user password']),
  ...(from.trusted === to.trusted ? [] : ['stop trusting the old CA']),
];
