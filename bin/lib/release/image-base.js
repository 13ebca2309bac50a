// Installs Debian packages into an image, and prints the id of the result, for bin/images/zkd/build. The other builds
// of images have no network, which apt needs.
import { pack } from 'tar-stream';
import { streamEvents } from '../engine/api.js';
import { selectEndpoint } from '../engine/endpoint.js';
import { FAILED, messageOf, SetupError } from '../setup/output.js';
import { runCommand } from './command.js';

const help = 'Usage: node image-base.js IMAGE "PACKAGE..."';

await runCommand({ name: 'image', help, options: {}, argumentCount: 2 }, async (_runner, _flags, [image, packages]) => {
  const install = `apt-get update && apt-get install --yes --no-install-recommends ${packages}`;
  const body = pack();
  body.entry({ name: 'Dockerfile' }, `FROM ${image}\nRUN ${install} && rm -rf /var/lib/apt/lists/*\n`);
  body.finalize();
  let id;
  let log = '';
  try {
    for await (const event of streamEvents(selectEndpoint().host, '/build?forcerm=1', {
      body,
      type: 'application/x-tar',
    })) {
      log += event.stream ?? '';
      id = event.aux?.ID ?? id;
    }
  } catch (error) {
    throw new SetupError(FAILED, `cannot install ${packages} into ${image}: ${messageOf(error)}\n${log}`.trimEnd());
  }
  console.log(id);
});
