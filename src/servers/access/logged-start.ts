/** Reads what a server has logged about its configuration at the last start of its container. */
import { readLogHead, type ContainerDetails, type Engine } from '../../engine/index.js';

export interface LoggedStart {
  /** The path may be relative. */
  readonly configFile: string | undefined;
  /** The folders and the port, as far as the log has them. */
  readonly settings: ReadonlyMap<string, string>;
}

const TIMEOUT_MS = 3000;
const START_LINES = [
  /(?:Reading configuration from|^Using config): (?<configFile>[^\s"]+)/,
  /Created server with .{0,500} data(?:Log)?dir (?<dataLogDir>\S+)\/version-2 snapdir (?<dataDir>\S+)\/version-2/,
  /binding to port \S*:(?<clientPort>\d+)/,
];

export async function readLoggedStart(engine: Engine, container: ContainerDetails): Promise<LoggedStart> {
  const lines = await readLogHead(engine, container, AbortSignal.timeout(TIMEOUT_MS));
  const values = START_LINES.flatMap((pattern) => {
    const line = lines.findLast((each) => pattern.test(each.line))?.line ?? '';
    return Object.entries(pattern.exec(line)?.groups ?? {});
  });
  const { configFile, ...settings } = Object.fromEntries(values);
  return { configFile, settings: new Map(Object.entries(settings)) };
}
