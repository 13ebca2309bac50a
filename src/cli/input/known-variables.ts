/** The variables that have a meaning for zkd, and so are never a mistake, whichever flag has the same name. Pure. */
import { isFlagVariable } from '../command-table/find.js';
import { TOPIC_VARIABLES } from './topic-variables.js';

const READ_WITHOUT_FLAG = [
  ...['ZKD_AUTH', 'ZKD_TLS_PASSPHRASE', 'ZKD_TO_TLS_PASSPHRASE', 'ZKD_TLS_CLUSTER'],
  ...['ZKD_CLIENT', 'ZKD_DEBUG', 'ZKD_IMAGE_REPOSITORY'],
];

/** zkd sets these for the user's commands and hooks, which may call zkd again. */
const SET_FOR_COMMANDS = [
  ...['ZKD_LOCK_PATH', 'ZKD_LOCK_NODE', 'ZKD_SESSION', 'ZKD_FENCING_TOKEN'],
  ...['ZKD_EVENT', 'ZKD_PATH', 'ZKD_RENDERED'],
  ...['ZKD_DRILL_SCENARIO', 'ZKD_DRILL_READY', 'ZKD_DRILL_HEALED'],
  ...['ZKD_EXEC_ID', 'ZKD_FAMILY'],
];

/** CI jobs pin the release of a tool this way. */
const RELEASE_VARIABLE = 'ZKD_VERSION';

export function isKnownVariable(name: string): boolean {
  const others = [...READ_WITHOUT_FLAG, ...SET_FOR_COMMANDS, RELEASE_VARIABLE];
  return others.includes(name) || TOPIC_VARIABLES.some((variable) => variable.name === name) || isFlagVariable(name);
}
