/** An ensemble with a SolrCloud on it, whose operator follows docs/solr.md. */
import { cp, readdir, readFile, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { SolrLedger } from '../../clients/solr-ledger.js';
import { SOLR_POLL } from '../../clients/solr-node.js';
import { CONFIGSET, SolrCloud, type Replica } from '../../clients/solr.js';
import { IMAGE, SMALL_LOGS, succeed, up, WITHOUT_SYNC, type Ensembles } from '../../scenario.js';
import { zkd } from '../../zkd.js';
import { sectionOf } from '../manual-section.js';
import { followSteps, readSteps } from '../manual-steps.js';

const DOCS = fileURLToPath(new URL('../../../../docs', import.meta.url));
export const REBUILD_SCRIPT = join(DOCS, 'examples/solr/rebuild-collections.py');
export const REBUILD = '4. Rebuild the collections from the cores';

export interface SiteOptions {
  readonly chroot: '' | '/solr';
  /** Flags of `cluster up`. By default, the ensemble has one member. */
  readonly settings?: readonly string[];
}

export class SolrSite {
  readonly name: string;
  readonly chroot: string;
  readonly cloud: SolrCloud;
  ledger: SolrLedger;

  private constructor(name: string, chroot: string, cloud: SolrCloud) {
    this.name = name;
    this.chroot = chroot;
    this.cloud = cloud;
    this.ledger = new SolrLedger(cloud);
  }

  /** Starts an ensemble with the configset `shop`, and creates two stopped nodes. */
  static async create(ensembles: Ensembles, { chroot, settings = ['--size', '1'] }: SiteOptions): Promise<SolrSite> {
    const name = ensembles.name();
    const common = ['--image', IMAGE, '--client-port', 'auto', ...WITHOUT_SYNC, ...SMALL_LOGS];
    const { cluster } = await up(name, ...common, ...settings);
    const site = new SolrSite(name, chroot, await SolrCloud.create(`${cluster.connect}${chroot}`, 2));
    await symlink(CONFIGSET, site.pathOf('conf'));
    await symlink(REBUILD_SCRIPT, site.pathOf('rebuild-collections.py'));
    if (chroot) await site.follow('Connect Solr');
    await site.uploadConfigset('shop');
    return site;
  }

  /** Returns the path of a file in the operator's folder. */
  pathOf(file: string): string {
    return join(this.cloud.folder, file);
  }

  /** Runs a command of zkd on the ensemble, and expects it to succeed. */
  run<T>(...args: string[]): Promise<T> {
    return succeed<T>([...args, '--cluster', this.name]);
  }

  async backUp(): Promise<void> {
    await this.run('cluster', 'backup', this.pathOf('zk.tar.gz'), '--no-verify');
  }

  async uploadConfigset(name: string): Promise<void> {
    const [upload = ''] = await this.#readCommands('Upload a configset');
    await this.#runCommands([upload.replace('/shop', `/${name}`)]);
  }

  /** Runs the commands of a section. If the section offers alternatives, `choice` selects one. */
  async follow(heading: string, choice = /./): Promise<void> {
    const commands = (await this.#readCommands(heading)).filter((command) => choice.test(command));
    expect(commands, heading).not.toEqual([]);
    await this.#runCommands(commands);
  }

  /** Checks that step 4 stops because of this core and imports nothing. Then removes the core, as advised. */
  async removeLeftover({ core, node }: Replica): Promise<void> {
    const failures = await this.#tryCommands(await this.#readCommands(REBUILD));
    expect(failures).toEqual([expect.stringContaining(`--keep ${core}`), expect.stringMatching(/^zkd znode import/)]);
    for (const home of [node.home, this.#copyOf(this.cloud.nodes.indexOf(node))])
      await rm(join(home, core), { recursive: true });
  }

  /** Follows step 1. */
  async stopAndCopy(): Promise<void> {
    await this.cloud.stop();
    await this.waitUntilUnregistered();
    await this.follow('1. Stop Solr');
    await rm(this.pathOf('copies'), { recursive: true, force: true });
    for (const [index, { home }] of this.cloud.nodes.entries())
      await cp(home, this.#copyOf(index), { recursive: true });
  }

  async waitUntilUnregistered(): Promise<void> {
    const listNodes = async () =>
      (await zkd(['znode', 'ls', `${this.chroot}/live_nodes`, '--cluster', this.name])).stdout;
    await expect.poll(listNodes, SOLR_POLL).toBe('');
  }

  /** Kills the nodes, and gives them the files that they had in step 1. */
  async resetNodes(): Promise<void> {
    await this.cloud.stop('SIGKILL');
    for (const [index, { home }] of this.cloud.nodes.entries()) {
      await rm(home, { recursive: true });
      await cp(this.#copyOf(index), home, { recursive: true });
    }
  }

  /** Removes the ensemble with its volumes, and restores it as step 2 says. */
  async loseVolumesAndRestore(): Promise<void> {
    await succeed(['cluster', 'down', this.name, '--volumes', '--yes']);
    await this.follow('2. Restore the data', /^zkd cluster restore \S+ \S+$/);
    // Another test may have taken the former ports.
    const { cluster } = await up(this.name);
    this.cloud.zkHost = `${cluster.connect}${this.chroot}`;
  }

  #copyOf(index: number): string {
    return this.pathOf(`copies/solr${index + 1}`);
  }

  /** Returns the commands of a section, with the names and addresses of this site. */
  async #readCommands(heading: string): Promise<string[]> {
    const section = sectionOf(await readFile(join(DOCS, 'solr.md'), 'utf8'), heading);
    const previous = (await readdir(this.cloud.folder)).find((file) => file.includes('-before-restore-'));
    return readSteps(section).map(({ command }) =>
      command
        .replace(/\S+-before-restore-\S+/, (example) => `PREVIOUS=${previous ?? example}`)
        .replaceAll(' /solr/', ` ${this.chroot}/`)
        .replaceAll(/http:\/\/solr(\d):8983/g, (example, number) => this.cloud.nodes[number - 1]?.url ?? example),
    );
  }

  async #runCommands(commands: readonly string[]): Promise<void> {
    expect(await this.#tryCommands(commands)).toEqual([]);
  }

  /** Returns the commands that have failed, with their output. */
  #tryCommands(commands: readonly string[]): Promise<string[]> {
    const steps = [`cd ${this.cloud.folder}`, ...commands].map((command) => ({ command, shown: [] }));
    return followSteps(steps, { TARGET: `--cluster=${this.name}`, no_proxy: '127.0.0.1' });
  }
}
