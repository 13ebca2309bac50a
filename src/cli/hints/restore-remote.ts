/** Explains what to do if `cluster restore` gets the name of a remote. Pure. */
import { ZkdError } from '../../errors.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';

/** `file` is the backup, if the data comes from one. */
export function remoteTargetError(name: string, file: string | undefined): ZkdError {
  const backup = file === undefined || file === '-' ? 'FILE' : file;
  const writeTree = cmd`zkd znode restore PATH --backup ${backup} --cluster ${name}`;
  return new ZkdError(
    'usage',
    `"${name}" is a remote, and zkd cannot replace the files of servers that it does not manage`,
    {
      suggestions: [
        advice`To write a script that replaces them: ${cmd`zkd cluster restore ${backup} ${name} --runbook recover.sh`}`,
        advice`To write a tree from a backup into the remote: ${writeTree}`,
        'To open the data in an ensemble on this engine, run the same command with another name',
      ],
      details: { remote: name, reason: 'not-managed' },
    },
  );
}

export function remoteSourceError(name: string): ZkdError {
  const backUp = cmd`zkd cluster backup ${name} ${`${name}.tar.gz`}`;
  return new ZkdError('usage', `"${name}" is a remote, and --from-cluster reads only ensembles on this engine`, {
    suggestions: [advice`Back it up, and then pass the file in place of --from-cluster: ${backUp}`],
    details: { remote: name, reason: 'not-managed' },
  });
}
