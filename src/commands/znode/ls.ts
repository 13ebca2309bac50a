import { boolean } from '@oclif/core/flags';
import { outputFlag, type OutputFormat } from '../../cli/flags/output.js';
import { superUserFlag } from '../../cli/flags/super-user.js';
import { readOnlyFlag, recursiveFlag, rootArgument } from '../../cli/flags/znode.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { listChildren, listTree, type ListedNode, type TreeNode } from '../../znodes/index.js';

interface LsResult {
  readonly path: string;
  readonly children: readonly string[];
  /** The children with their stats. Present only with `--long` or `--output wide`. */
  readonly nodes?: readonly ListedNode[];
  /** The nodes that could not be read completely. Present only with `--long`, `--output wide` or `--recursive`. */
  readonly denied?: readonly string[];
}

interface Listing {
  readonly nodes: readonly (Pick<ListedNode, 'name'> & Partial<ListedNode>)[];
  readonly denied: readonly string[];
}

export default class ZnodeLs extends SessionCommand<LsResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial', 'denied'];
  static override summary = "List a znode's children.";
  static override description = `Prints the names, one per line, sorted by code point; without PATH, those of the root. With --recursive, the names are paths below PATH. Nodes that are removed in the meantime are left out.
--long prints a table with kind, size, children, version, time of the last change and owning session. Kinds other than persistent are highlighted. --output wide adds more columns.
If you may not read some of the nodes, warnings name them (exit code 9).
Servers 3.8 and 3.9 do not tell clients which nodes are container or TTL nodes; these are shown as persistent.`;
  static override examples = [
    { description: 'Names, for a pipe', command: '<%= config.bin %> znode ls /app' },
    { description: 'With kinds, sizes and owners', command: '<%= config.bin %> znode ls /app --long' },
    { description: 'All paths below it, for a script', command: '<%= config.bin %> znode ls /app --recursive --json' },
  ];
  static override args = rootArgument;
  static override flags = {
    ...readOnlyFlag,
    long: boolean({
      char: 'l',
      env: 'ZKD_LONG',
      summary: 'Show the kind, size, versions, times and owner of each node.',
    }),
    ...recursiveFlag('List all nodes below it, too, parents first.'),
    ...outputFlag,
    ...superUserFlag,
  };

  async run(): Promise<LsResult> {
    const { args, flags } = await this.parse(ZnodeLs);
    const { path } = args;
    const isLong = flags.long || flags.output === 'wide';
    const showsNamesOnly = flags.output === 'name' || (!isLong && flags.output === 'table');
    const { nodes, denied } = await this.inSession(flags, async (session, signal): Promise<Listing> => {
      if (flags.recursive)
        return this.#collectTree(listTree(session, path, { signal }), !this.jsonEnabled() && showsNamesOnly);
      if (isLong) return listChildren(session, path);
      return { nodes: (await session.children(path)).children.map((name) => ({ name })), denied: [] };
    });
    const result = {
      path,
      children: nodes.map(({ name }) => name),
      ...(isLong && { nodes: nodes as readonly ListedNode[] }),
      ...((isLong || flags.recursive) && { denied }),
    };
    for (const deniedPath of denied)
      this.printWarning(`"${deniedPath}" is listed incompletely: access control denies reading it`);
    if (denied.length > 0) await this.reportPartialAccess();
    if (!this.jsonEnabled()) await this.#printResult(result, showsNamesOnly ? 'name' : flags.output);
    return result;
  }

  /**
   * Collects the nodes of a tree for a table or a JSON document. With `isStreamed`, the nodes are not collected: their
   * names are printed as they arrive, so that memory use does not grow with the tree.
   */
  async #collectTree(tree: AsyncIterable<TreeNode>, isStreamed: boolean): Promise<Listing> {
    const nodes: ListedNode[] = [];
    const denied: string[] = [];
    for await (const { name, stat, path, isDenied } of tree) {
      if (isDenied) denied.push(path);
      if (name === '') continue;
      if (!isStreamed) {
        nodes.push({ name, stat });
        continue;
      }
      const isOutputOpen = await this.writeLines(name);
      if (!isOutputOpen) break;
    }
    return { nodes, denied };
  }

  async #printResult(result: LsResult, format: OutputFormat): Promise<void> {
    if (format === 'name') {
      this.print(result.children);
      return;
    }
    // Load this only here, because the table library takes time to load.
    const { nodeList } = await import('../../cli/render/znode-list.js');
    const style = this.style.stdout;
    await this.printList(result.nodes ?? [], result, nodeList(style), format);
  }
}
