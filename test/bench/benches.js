// All benchmarks by name, in the order in which they run. Each returns one comparison or a list of them.
import { backupBenches } from './backup.js';
import { composeUpBenches } from './compose-up.js';
import { configBenches } from './config.js';
import { deliveryBenches } from './delivery.js';
import { distantBenches } from './distant.js';
import { dockerFlagBenches } from './docker-flag.js';
import { doctorBenches } from './doctor.js';
import { drillBenches } from './drills.js';
import { engineRestartBenches } from './engine-restart.js';
import { ensembleBenches } from './ensembles.js';
import { explorationBenches } from './exploration.js';
import { historyBenches } from './history.js';
import { inspectionBenches } from './inspection.js';
import { jobBenches } from './jobs.js';
import { kubernetesBenches } from './kubernetes.js';
import { PREFIX } from './leftovers.js';
import { lockBenches } from './locks.js';
import { logBenches } from './logs.js';
import { timeProcess } from './measure.js';
import { registryBenches } from './registry.js';
import { secureBenches } from './secure.js';
import { swarmBenches } from './swarm.js';
import { uiBenches } from './ui.js';
import { undoReadBenches } from './undo-reads.js';
import { undoBenches } from './undo.js';
import { znodeBenches } from './znodes.js';

/**
 * Returns all benchmarks for the flags of the run. Each topic receives a context: `ensemble` has `name`, `containers`,
 * `up` and `remove`; `rounds` and `nodes` map a row's default number of rounds or znodes to the number to use; and
 * `zkdScript` is the path of bin/run.js in the installed package.
 */
export function allBenches({ image, zkdScript, ...options }) {
  const zkd = (...args) => timeProcess(process.execPath, [zkdScript, ...args], { ZKD_CLUSTER: '', CI: '' });
  const ensemble = {
    name: PREFIX,
    containers: [1, 2, 3].map((id) => `zkd-${PREFIX}-${id}`),
    up: (...args) => zkd('cluster', 'up', PREFIX, '--image', image, '--client-port', '24181', '--quiet', ...args),
    remove: () => zkd('cluster', 'down', PREFIX, '--volumes', '--quiet'),
  };
  const rounds = (usual) => Number(options.rounds ?? usual);
  const nodes = (usual) => Number(options.nodes ?? usual);
  const context = { ensemble, zkd, zkdScript, rounds, image, nodes };
  const topics = [
    ensembleBenches,
    composeUpBenches,
    secureBenches,
    swarmBenches,
    backupBenches,
    kubernetesBenches,
    historyBenches,
    undoBenches,
    undoReadBenches,
    doctorBenches,
    drillBenches,
    znodeBenches,
    dockerFlagBenches,
    distantBenches,
    explorationBenches,
    registryBenches,
    logBenches,
    engineRestartBenches,
    lockBenches,
    inspectionBenches,
    jobBenches,
    configBenches,
    deliveryBenches,
    uiBenches,
  ];
  return Object.fromEntries(topics.flatMap((benchesOf) => Object.entries(benchesOf(context))));
}
