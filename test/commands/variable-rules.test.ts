/** No variable selects or widens what a command changes, and a variable has one meaning in all commands. */
import { expect, it } from 'vitest';
import { flagsOf, loadCommands } from '../support/commands.js';

/** Each flag that has a variable. */
const uses = [...(await loadCommands())].flatMap(([id, command]) =>
  Object.entries(flagsOf(command)).flatMap(([flag, { env, type, options }]) => {
    if (env === undefined) return [];
    const [topic = ''] = id.split(':');
    // The `config` commands have another `--root`, so their flag for the root of the services has another name.
    const name = flag === 'registry' ? 'root' : flag;
    return [{ id, topic, name, variable: env, values: options?.join('|') ?? type }];
  }),
);
type Use = (typeof uses)[number];

const CONFIRMING_FLAGS = ['accept-data-loss', 'force', 'rebuild', 'replace', 'replace-host', 'yes'];
const SELECTING_FLAGS = [
  'app container dir explicit export filter forget from-cluster from-container from-dir from-member from-volume',
  'member out path pid-file scenario sequential target template version',
].flatMap((line) => line.split(' '));
const WIDENING_FLAGS = [
  'create delete ephemerals exec keep parents prune recursive signal volumes watch write',
].flatMap((line) => line.split(' '));
/** The names of these flags select or widen only in some commands. */
const HARMFUL_USES = ['config:sync service', 'config:sync restart', 'znode:cp mode', 'znode:import mode'];
const HARMLESS_USES = ['znode:create container'];

/** Each of these has the same meaning in all topics that read it. Any other variable belongs to one topic. */
const OF_SEVERAL_TOPICS = [
  // The target and the login
  'ADMIN_URL AUTH_FILE CLUSTER CONNECT CONTAINERS_ROOT CONTEXT DOCKER_HOST',
  'TLS_CA TLS_CERT TLS_KEY TLS_PASSPHRASE_FILE TLS_SERVER_NAME',
  // The output
  'DRY_RUN OUTPUT OWN_EXIT_BASE QUIET RESULT',
  // Limits, and how a lock is held
  'GRACE NO_WAIT ON_SUSPEND SESSION_TIMEOUT TIMEOUT',
  // Where images come from
  'PULL',
].flatMap((line) => line.split(' ').map((name) => `ZKD_${name}`));

/** Returns the variables whose uses differ in a property. */
function findVariablesThatDiffer(propertyOf: (use: Use) => string): string[] {
  const variables = [...new Set(uses.map(({ variable }) => variable))];
  const countValues = (name: string): number =>
    new Set(uses.filter(({ variable }) => variable === name).map(propertyOf)).size;
  return variables.filter((name) => countValues(name) > 1).sort();
}

it('no flag that confirms, selects or widens a change has a variable', () => {
  const flags = [...CONFIRMING_FLAGS, ...SELECTING_FLAGS, ...WIDENING_FLAGS];
  const isHarmful = ({ id, name }: Use): boolean =>
    flags.includes(name) ? !HARMLESS_USES.includes(`${id} ${name}`) : HARMFUL_USES.includes(`${id} ${name}`);
  expect(uses.filter(isHarmful)).toEqual([]);
});

it('a variable is named after its flag, with or without the topic', () => {
  const isNamedAfterFlag = ({ topic, name, variable }: Use): boolean => {
    // Balancers and deliveries read the same registry as the `containers` commands.
    const owner = variable === 'ZKD_CONTAINERS_ROOT' ? 'containers' : topic;
    return [name, `${owner}-${name}`].some((words) => variable === `ZKD_${words.toUpperCase().replaceAll('-', '_')}`);
  };
  expect(uses.filter((use) => !isNamedAfterFlag(use))).toEqual([]);
});

it('a variable sets the same flag in all commands, and takes the same values', () => {
  expect(findVariablesThatDiffer(({ name, values }) => `${name} ${values}`)).toEqual([]);
});

it('only a variable with a general meaning is read by several topics', () => {
  expect(findVariablesThatDiffer(({ topic }) => topic)).toEqual(OF_SEVERAL_TOPICS.toSorted());
});
