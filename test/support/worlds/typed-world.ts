/** Applies files with the commands on a tree in memory, and renders the files that a delivery would write. */
import { expect } from 'vitest';
import { renderContent } from '../../../src/services/configuration/delivery/delivery-source.js';
import type { KeyFormat } from '../../../src/services/configuration/formats/key-formats.js';
import { keysSource, readSources } from '../../../src/services/configuration/index.js';
import { openFakeSession } from '../../fakes/fake-session.js';
import { createZnodeWorld } from './znode-world.js';

export interface Access {
  /** A digest credential, such as `alice:pass`. */
  readonly user?: string;
  readonly root?: string;
}

export function createTypedWorld() {
  const world = createZnodeWorld('config');
  const open = (user?: string) =>
    openFakeSession(world.znodes, {
      servers: [{ host: 'fake', port: 2181 }],
      auth: user === undefined ? [] : [{ scheme: 'digest', credential: user }],
    });
  const run = (id: string, argv: readonly string[], { user, root, input }: Access & { input?: string } = {}) =>
    world.run(id, [...argv, ...(root === undefined ? [] : ['--root', root])], {
      input,
      env: user === undefined ? {} : { ZKD_AUTH: `digest:${user}` },
    });
  const fileOf = async (format: KeyFormat, prefix = ['shop'], { user, root = '/config' }: Access = {}) => {
    await using session = await open(user);
    const sources = await readSources(session, { templates: [], prefix, root, registry: '/docker', env: {} });
    return (await renderContent(keysSource(prefix, format), sources)).bytes.toString();
  };
  return {
    znodes: world.znodes,
    json: (id: string, argv: readonly string[]) => world.json(id, argv),
    open,
    run,
    fileOf,
    documentOf: async (prefix?: string[], access?: Access): Promise<unknown> =>
      JSON.parse(await fileOf('json', prefix, access)),
    /** Applies a file to the application `shop`, and expects that to succeed. */
    async apply(file: string | object, flags: readonly string[] = [], access: Access = {}) {
      const input = typeof file === 'string' ? file : JSON.stringify(file);
      const result = await run('apply', ['-', '--app', 'shop', '--yes', ...flags], { ...access, input });
      expect(result.exitCode, `${input.slice(0, 2000)}\n${result.stderr}`).toBe(0);
      return result;
    },
    /** Returns the paths of the records of types. */
    records: () => world.znodes.tree.paths.filter((path) => path.startsWith('/zkd/config/roots/config/')),
  };
}
