/** Reads what a server has logged about its configuration at the last start of its container. */
import type { ContainerDetails, Engine } from '../../engine/index.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';

export interface LoggedStart {
  /** The path may be relative. */
  readonly configFile: string | undefined;
  /** The folders and the port, as far as the log has them. */
  readonly settings: ReadonlyMap<string, string>;
}

const MAX_LINES = 1000;
const TIMEOUT_MS = 3000;
const START_LINES = [
  /(?:Reading configuration from|^Using config): (?<configFile>[^\s"]+)/,
  /Created server with .* data(?:Log)?dir (?<dataLogDir>\S+)\/version-2 snapdir (?<dataDir>\S+)\/version-2/,
  /binding to port \S*:(?<clientPort>\d+)/,
];

export async function readLoggedStart(engine: Engine, { id, startedAt }: ContainerDetails): Promise<LoggedStart> {
  const lines = startedAt === null ? [] : await readFirstLines(engine, id, startedAt);
  const values = START_LINES.flatMap((pattern) => {
    const line = lines.findLast((each) => pattern.test(each)) ?? '';
    return Object.entries(pattern.exec(line)?.groups ?? {});
  });
  const { configFile, ...settings } = Object.fromEntries(values);
  return { configFile, settings: new Map(Object.entries(settings)) };
}

async function readFirstLines(engine: Engine, id: string, startedAt: string): Promise<string[]> {
  const lines: string[] = [];
  // The engine records the start only after the command has begun to write.
  const since = Math.floor(Date.parse(startedAt) / 1000) - 1;
  try {
    for await (const { line } of engine.logs(id, { since, signal: AbortSignal.timeout(TIMEOUT_MS) })) {
      lines.push(line);
      if (lines.length === MAX_LINES) break;
    }
  } catch (error) {
    logIgnoredError('The configuration can also be in a usual place', error);
  }
  return lines;
}
