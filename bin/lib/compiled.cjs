// Loads the files of `dist` with V8's code cache, because compiling them takes longer than most commands do. Run as a
// program, which the build does, this file writes a cache next to each file of `dist`. An installed package has no such
// files, so there zkd keeps the cache in the user's cache folder.
const {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} = require('node:fs');
const { createRequire } = require('node:module');
const { homedir } = require('node:os');
const { dirname, isAbsolute, join, resolve, sep } = require('node:path');
const { Script } = require('node:vm');
const { crc32 } = require('node:zlib');

const DIST = resolve(__dirname, '../../dist') + sep;
const cachePathOf = (file) => `${file}c`;

const compile = (file, cachedData) =>
  new Script(`(function (exports, require, module, __filename, __dirname) {${readFileSync(file, 'utf8')}\n})`, {
    filename: file,
    cachedData,
  });

/** A cache ends with a checksum, because V8 crashes on a damaged one. */
const CHECKSUM_BYTES = 4;

function checksumOf(data) {
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  checksum.writeUInt32LE(crc32(data));
  return checksum;
}

/**
 * Reads a cache if it is intact, and has the timestamp of its source. V8 rejects a cache of another Node release, but
 * would accept one of another source with the same length.
 */
function readCache(path, sourceTimeMs) {
  if (Math.round(statSync(path).mtimeMs) !== sourceTimeMs) return undefined;
  const content = readFileSync(path);
  const data = content.subarray(0, -CHECKSUM_BYTES);
  return data.length > 0 && checksumOf(data).equals(content.subarray(-CHECKSUM_BYTES)) ? data : undefined;
}

function write(path, data, sourceTimeMs) {
  const part = `${path}.${process.pid}.part`;
  writeFileSync(part, Buffer.concat([data, checksumOf(data)]), { mode: 0o600 });
  utimesSync(part, sourceTimeMs / 1000, sourceTimeMs / 1000);
  renameSync(part, path);
}

/** Reads the cache that the build has written next to a file, unless the file was changed since. */
function readBuildCache(file) {
  try {
    return readCache(cachePathOf(file), Math.round(statSync(file).mtimeMs));
  } catch {
    return undefined;
  }
}

/** Returns the folder of the user's cache. Throws if there is none. A relative path would name the working folder. */
function findUserFolder() {
  const configured = process.env.XDG_CACHE_HOME ?? '';
  const base = isAbsolute(configured) ? configured : join(homedir(), '.cache');
  // zkd sets HOME to /nonexistent while oclif loads, and root could create that folder.
  if (!isAbsolute(base) || base.startsWith('/nonexistent/')) throw new Error('The user has no home folder');
  return join(base, 'zkd');
}

/** The name of an entry consists of the release of Node and the path of the source. */
const entryNameOf = (file) => `${process.version.split('.', 1)[0]}${encodeURIComponent(file)}c`;
const ENTRY_NAME = /^v\d+(?<file>.+\.js)c(?:\.\d+\.part)?$/;

/** The files of a package have the same mtime in every release, but their ctime is that of the installation. */
const installedAtMs = (file) => Math.round(statSync(file).ctimeMs);

const isOwnUser = (uid) => process.getuid === undefined || uid === process.getuid();

function readUserCache(file) {
  try {
    const path = join(findUserFolder(), entryNameOf(file));
    // A process of another user, as with sudo, must not run code that the owner of the home folder has written.
    return isOwnUser(statSync(path).uid) ? readCache(path, installedAtMs(file)) : undefined;
  } catch {
    return undefined;
  }
}

/** Returns whether the folder is, or would be, in that of another user, who could not change what zkd creates there. */
function belongsToAnotherUser(folder) {
  const uid = statSync(folder, { throwIfNoEntry: false })?.uid;
  if (uid === undefined) return dirname(folder) === folder || belongsToAnotherUser(dirname(folder));
  // Shared folders, such as /tmp, belong to root.
  return uid !== 0 && !isOwnUser(uid);
}

/** Removes the entries of sources that no longer exist, such as those of an installation that is gone. */
function removeOrphans(folder) {
  for (const name of readdirSync(folder)) {
    const file = ENTRY_NAME.exec(name)?.groups.file;
    if (file !== undefined && !existsSync(decodeURIComponent(file))) rmSync(join(folder, name), { force: true });
  }
}

const uncachedScripts = new Map();

/** Saves the caches at exit, when they contain the functions that were called. */
function saveUserCache() {
  try {
    const folder = findUserFolder();
    if (belongsToAnotherUser(folder)) return;
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    for (const [file, script] of uncachedScripts)
      write(join(folder, entryNameOf(file)), script.createCachedData(), installedAtMs(file));
    removeOrphans(folder);
  } catch {
    // The cache is optional. Without it, as in a read-only home folder, the next start is only slower.
  }
}

function scriptOf(file) {
  const built = readBuildCache(file);
  let script = built && compile(file, built);
  if (!script || script.cachedDataRejected) script = compile(file, readUserCache(file));
  if (script.cachedDataRejected !== false) {
    if (uncachedScripts.size === 0) process.on('exit', saveUserCache);
    uncachedScripts.set(file, script);
  }
  return script;
}

const modules = new Map();

/** Loads a file of `dist` and returns its exports, as `require` does for other files. */
function load(file) {
  const loaded = modules.get(file);
  if (loaded) return loaded.exports;
  const module = { exports: {}, filename: file };
  modules.set(file, module);
  const requireOther = createRequire(file);
  const requireAny = (id) => {
    const path = id.startsWith('.') ? join(dirname(file), id) : id;
    return path.startsWith(DIST) ? load(path) : requireOther(id);
  };
  const run = scriptOf(file).runInThisContext();
  run.call(module.exports, module.exports, Object.assign(requireAny, requireOther), module, file, dirname(file));
  return module.exports;
}

function compileAhead(file) {
  const { setFlagsFromString } = require('node:v8');
  const changedAtMs = Math.round(statSync(file).mtimeMs);
  // By default, V8 compiles a function only when it is called.
  setFlagsFromString('--no-lazy');
  const script = compile(file);
  // V8 accepts only a cache that was created with the flags that it runs with.
  setFlagsFromString('--lazy');
  write(cachePathOf(file), script.createCachedData(), changedAtMs);
  chmodSync(cachePathOf(file), 0o644);
}

/** Writes the cache of every file. A failure, as on a full disk, only slows down the start, so the build continues. */
function compileAll() {
  const names = existsSync(DIST) ? readdirSync(DIST, { recursive: true }) : [];
  try {
    for (const name of names) if (name.endsWith('.js')) compileAhead(join(DIST, name));
  } catch (error) {
    process.stderr.write(`Cannot write the code cache of zkd: ${error.message}\n`);
  }
}

/** Loads an entry point, or exits with an explanation if zkd has not been built. */
function start(name) {
  const file = join(DIST, name);
  try {
    return load(file);
  } catch (error) {
    if (error.code !== 'ENOENT' || error.path !== file) throw error;
    process.stderr.write(`Error: zkd is not built yet\nTry:   npm ci && npm run build, in ${resolve(DIST, '..')}\n`);
    process.exit(1);
  }
}

if (require.main === module) compileAll();
else module.exports = { load: start };
