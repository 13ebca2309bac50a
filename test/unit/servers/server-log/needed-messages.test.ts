/** Removes from real logs what `--log-level warn` hides, and compares what zkd reads in both forms. */
import { readdirSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { EnsembleHistory } from '../../../../src/servers/server-log/elections/index.js';
import {
  analyzeLog,
  findExpiries,
  NEEDED_INFO_MESSAGES,
  readLoggedSettings,
  type LogEntry,
} from '../../../../src/servers/server-log/index.js';
import { ZabReader } from '../../../../src/servers/server-log/trace/zab-reader.js';
import { analyzeMemberLog } from '../../../support/logs/ensembles.js';
import { listSamples, readSample, SAMPLES_FOLDER } from '../../../support/logs/samples.js';

const isLogged = (line: string) =>
  !line.includes(' - INFO ') || NEEDED_INFO_MESSAGES.some((message) => line.includes(message));

function readSteps(entries: readonly LogEntry[], id: number) {
  const reader = new ZabReader(id);
  return entries.flatMap((entry) => reader.read({ ...entry, timestamp: '', memberId: id }) ?? []);
}

const readEnsemble = (logs: (readonly LogEntry[])[]) => ({
  elections: new EnsembleHistory(logs.map((entries, index) => ({ name: `zk${index + 1}`, entries }))).findElections(0),
  steps: logs.map((entries, index) => readSteps(entries, index + 1)),
  settings: logs.map(readLoggedSettings),
  expired: findExpiries(logs).map(({ session }) => session),
});

describe('a log with only the needed INFO messages', () => {
  it.each(listSamples())('has the same state and causes for %s', (name) => {
    const full = analyzeLog(readSample(name));
    const quietLines = readSample(name).filter(({ line }) => isLogged(line));
    const quiet = analyzeLog(quietLines, { nowMs: full.nowMs });
    expect(quiet.state).toBe(full.state);
    expect(quiet.findings.map(({ cause }) => cause)).toEqual(full.findings.map(({ cause }) => cause));
  });

  const incidents = readdirSync(`${SAMPLES_FOLDER}/../ensembles`).map((file) => file.replace('.txt', ''));
  it.each(incidents)('has the same elections and expiries for %s', (incident) => {
    const full = [1, 2, 3].map((id) => analyzeMemberLog(incident, id).entries);
    const quiet = full.map((entries) => entries.filter(({ text }) => isLogged(text)));
    expect(readEnsemble(quiet)).toEqual(readEnsemble(full));
  });
});
