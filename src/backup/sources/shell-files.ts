/** Files in a running container, read through its shell, one at a time. */
import { ZkdError } from '../../errors.js';
import { asShellWord } from '../../runtime/text/encode-text.js';
import { VERSION_FOLDER } from '../formats/data-files.js';
import type { ContainerShell } from './container-shell.js';
import { sourceOf, type DataLocation, type DataSource, type Listing } from './data-source.js';
import { MIB } from '../../runtime/bytes.js';

/** So much is read for nothing at most if the caller does not need the rest of a file. */
const MAX_BLOCKS_PER_READ = 8;

/** Lists all that is below `roots`. One that does not exist is empty. */
export async function openThroughShell(shell: ContainerShell, roots: readonly string[]): Promise<DataLocation> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of shell.run(`ls -lnR ${roots.map(asShellWord).join(' ')} 2>&1`)) chunks.push(chunk);
  const text = Buffer.concat(chunks).toString();
  const errorLine = text.split('\n').find((line) => line.startsWith('ls: ') && !/No such file/i.test(line));
  if (errorLine !== undefined) throw new ZkdError('failure', `Cannot list the files of ZooKeeper: ${errorLine}`);
  return {
    folders: parseListing(text),
    async *read(path, size) {
      const blocks = Math.ceil(size / MIB);
      for (let first = 0; first < blocks;) {
        // Most logs are short and followed by zeros, so the first request is small.
        const count = Math.min(blocks - first, first === 0 ? 1 : MAX_BLOCKS_PER_READ);
        yield* shell.run(`dd if=${asShellWord(path)} bs=${MIB} skip=${first} count=${count} 2>/dev/null`);
        first += count;
      }
    },
  };
}

/** The data of a member of an ensemble. */
export async function openMemberFiles(shell: ContainerShell): Promise<DataSource> {
  const data = `/data/${VERSION_FOLDER}`;
  const datalog = `/datalog/${VERSION_FOLDER}`;
  const location = await openThroughShell(shell, [data, datalog]);
  return sourceOf({ data: { location, path: data }, datalog: { location, path: datalog } });
}

/** Returns the regular files by folder. Each folder begins with a line that has its path and a colon. */
function parseListing(text: string): ReadonlyMap<string, Listing> {
  const folders = new Map<string, Map<string, number>>();
  let files = new Map<string, number>();
  for (const line of text.split('\n')) {
    const folder = /^(\/.*):$/.exec(line)?.[1];
    // Mode, links, owner, group, size, time in several words, name.
    const [, size, name] = /^-\S+ +\d+ +\d+ +\d+ +(\d+) .* (\S+)$/.exec(line) ?? [];
    if (folder !== undefined) {
      files = new Map<string, number>();
      folders.set(folder, files);
    }
    if (name !== undefined) files.set(name, Number(size));
  }
  return folders;
}
