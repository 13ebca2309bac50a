/** Derives an image that starts as slowly as the official one. Plain JavaScript, because the bench uses it too. */
import { execa } from 'execa';

/**
 * Builds `tag` from `image` without its class-data archives, which also turns off its extra option for zkCli.sh (see
 * bin/images/zookeeper/zkEnv.sh). An image that has no archives runs as before.
 *
 * @param {string} image
 * @param {string} tag
 * @returns {Promise<void>}
 */
export async function buildWithoutArchives(image, tag) {
  const dockerfile = `FROM ${image}\nRUN rm -rf /apache-zookeeper-*/classes\n`;
  await execa('docker', ['build', '--quiet', '--force-rm', '--network', 'none', '--tag', tag, '-'], {
    input: dockerfile,
  });
}
