/**
 * The engine's calls for the scripts in bin/images, which must work without a docker CLI. A failure is printed to
 * stderr, with exit code 1.
 *
 *   labels <label> <image>...  prints a line for each image: the label's value, "-" without the label, or "absent"
 *   pull <image> <ms>          pulls the image; fails if the pull has not started after <ms>
 *   import <change>...         creates an image from the tar stream on stdin, and prints its id
 *   build <json>               builds the context on stdin with {"buildargs", "labels"}, and prints the image's id
 *   tag <id> <image>           moves the tag, and removes the image that had it if nothing else uses that
 */
import { selectEndpoint } from './engine/endpoint.js';
import { buildImage, findLabels, importImage, pullImage, tagImage } from './engine/images.js';

/** @type {Record<string, (host: string, ...args: string[]) => Promise<string | void>>} */
const commands = {
  async labels(host, label, ...images) {
    const found = await Promise.all(images.map((image) => findLabels(host, image)));
    return found.map((labels) => (labels ? labels[label] || '-' : 'absent')).join('\n');
  },
  pull: (host, image, timeoutMs) => pullImage(host, image, { startTimeoutMs: Number(timeoutMs) }),
  import: (host, ...changes) => importImage(host, process.stdin, changes),
  build: (host, json) => buildImage(host, process.stdin, JSON.parse(json)),
  tag: tagImage,
};

const [name, ...args] = process.argv.slice(2);
try {
  const output = await commands[name](selectEndpoint().host, ...args);
  if (output !== undefined) console.log(output);
} catch (error) {
  console.error(error.message || error.code);
  process.exitCode = 1;
}
