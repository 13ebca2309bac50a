/** Gives every command that works with `--kube` an example of that flag. Pure. */

export interface Example {
  readonly description: string;
  readonly command: string;
}

/** These commands cannot use `--kube`, because their containers connect to ZooKeeper by themselves. */
const WITHOUT_KUBE = ['compose up', 'containers rm', 'containers run', 'lb up'];
/** Matches a line that starts with zkd, or with a variable for it. */
const PLAIN_COMMAND = /^(?:[A-Z]+=\w+ )?zkd /;
/** Matches the name of a managed ensemble, which `--kube` replaces. */
const ENSEMBLE = / (?:--cluster )?zk(?= |$)/;
/** Matches the position after zkd's own arguments. */
const END_OF_ARGUMENTS = /(?= -- | [|>] )|$/;

/** Repeats the first plain example for a ZooKeeper on Kubernetes, unless there is such an example. */
export function withKubeExample(commandName: string, examples: readonly Example[]): readonly Example[] {
  if (WITHOUT_KUBE.includes(commandName)) return examples;
  if (examples.some(({ command }) => command.includes(' --kube '))) return examples;
  const index = examples.findIndex(({ command }) => PLAIN_COMMAND.test(command));
  const original = examples[index];
  if (original === undefined) return examples;
  const command = original.command.replace(ENSEMBLE, '').replace(END_OF_ARGUMENTS, ' --kube prod/zk');
  return examples.toSpliced(index + 1, 0, { description: 'Do the same with a ZooKeeper on Kubernetes', command });
}
