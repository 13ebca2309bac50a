// Loads the files of `dist` with V8's code cache, because compiling them takes longer than most commands do. Node has a
// cache of its own only from release 22. Run as a program, which the build does, this file writes a cache next to each
// file of `dist`. An installed package has no such files, so there zkd keeps the cache in the user's cache folder.
const {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  statSync,
  utimesSync,
  writeFileSync,
} = require('node:fs');
const { createRequire } = require('node:module');
const { homedir } = require('node:os');
const { dirname, join, resolve, sep } = require('node:path');
const { Script } = require('node:vm');

const DIST = resolve(__dirname, '../../dist') + sep;
const cachePathOf = (file) => `${file}c`;

const compile = (file, cachedData) =>
  new Script(`(function (exports, require, module, __filename, __dirname) {${readFileSync(file, 'utf8')}\n})`, {
    filename: file,
    cachedData,
  });

/**
 * Reads a cache if it has the timestamp of its source. V8 rejects a cache of another Node release, but would accept one
 * of another source with the same length.
 */
const readCache = (path, sourceTimeMs) =>
  Math.round(statSync(path).mtimeMs) === sourceTimeMs ? readFileSync(path) : undefined;

function write(path, data, sourceTimeMs) {
  const part = `${path}.${process.pid}.part`;
  writeFileSync(part, data, { mode: 0o600 });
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

/** The cache in the user's home folder. Undefined if the user has no home folder. */
const userCache = (() => {
  try {
    const folder = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'zkd');
    const release = process.version.split('.', 1)[0];
    const pathOf = (file) => join(folder, `${release}${file.replaceAll(/[^\w.]+/g, '-')}c`);
    // The files of a package have the same mtime in every release, but their ctime is that of the installation.
    const installedAtMs = (file) => Math.round(statSync(file).ctimeMs);
    return {
      read(file) {
        const path = pathOf(file);
        // A process of another user, as with sudo, must not run code that the owner of the home folder has written.
        if (process.getuid && statSync(path).uid !== process.getuid()) return undefined;
        return readCache(path, installedAtMs(file));
      },
      write(file, data) {
        mkdirSync(folder, { recursive: true, mode: 0o700 });
        write(pathOf(file), data, installedAtMs(file));
      },
    };
  } catch {
    return undefined;
  }
})();

function readUserCache(file) {
  try {
    return userCache?.read(file);
  } catch {
    return undefined;
  }
}

const uncachedScripts = new Map();

/** Saves the caches at exit, when they contain the functions that were called. */
function saveUserCache() {
  try {
    for (const [file, script] of uncachedScripts) userCache?.write(file, script.createCachedData());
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
