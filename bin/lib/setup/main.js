// The entry point of bin/setup. It checks the version of Node before it loads code that an older one cannot run.
if (Number.parseInt(process.versions.node, 10) < 20) {
  console.error(`setup: zkd needs Node.js 20 or later; this is v${process.versions.node}`);
  process.exit(1);
}
void import('./setup.js').then(({ main }) => main(process.argv.slice(2)));
