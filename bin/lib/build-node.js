// The releases of Node that can build zkd. On any other, npm leaves out the native part of the bundler. The built
// package needs only the `engines` of package.json. Old releases load this file too, so it uses no recent syntax.

export const BUILD_RANGE = '^20.19.0 || >=22.12.0';

/** Returns the alternatives of the range. One that is open also includes all later major releases. */
function parseRange() {
  return BUILD_RANGE.split(' || ').map((text) => {
    const [major, minor] = text.replace(/^\D+/, '').split('.').map(Number);
    return { major, minor, isOpen: text.startsWith('>=') };
  });
}

/** @param {string} version */
export function canBuildWith(version) {
  const [major, minor] = version.split('.').map(Number);
  return parseRange().some((min) => (major === min.major ? minor >= min.minor : min.isOpen && major > min.major));
}

export function describeBuildRange() {
  const describe = ({ major, minor, isOpen }) => `${major}.${minor} or ${isOpen ? 'later' : `a later ${major}.x`}`;
  return `Node.js ${parseRange().map(describe).join(', or ')}`;
}

/**
 * Exits if this Node cannot build zkd. Call it before the bundler is imported, whose own error gives the wrong advice.
 * @param {string} nextStep What to do with the right release. It must install the packages that npm has left out.
 */
export function requireBuildNode(nextStep) {
  if (canBuildWith(process.versions.node)) return;
  console.error(`Building zkd needs ${describeBuildRange()}. This is v${process.versions.node}.`);
  console.error(`Switch to such a release, and then ${nextStep}.`);
  process.exit(1);
}
