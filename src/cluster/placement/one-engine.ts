/** Members as containers of one engine, each with a port of its own. zkd writes their files itself. */
import type { ContainerSummary, Engine, VolumeMount } from '../../engine/index.js';
import { configureMember, isConfigured, pinClientPort, writeMemberFiles } from '../member/configure.js';
import { memberContainerSpec } from '../member/container-spec.js';
import { nextKeysFile } from '../member/files.js';
import { createSecrets } from '../member/secrets.js';
import { firstPort, memberIds, initialServerList } from '../model/members.js';
import { volumeTarget, settingsVolumeName } from '../model/names.js';
import { isNeverStarted, type ObservedEnsemble } from '../observe/observe.js';
import { recordInUse } from '../observe/addresses.js';
import { withFilesContainer } from './files-container.js';
import type { Placement } from './placement.js';
import {
  checkBindAddress,
  choosePorts,
  requirePortsFrom,
  choosePortsForUnstarted,
  withAdditionalPorts,
} from './port-choice.js';
import { explainPortTaken } from './port-owner.js';
import { TUNE_ZKCLI } from './zkcli-options.js';
import { PENDING_REVISION, pendingMarkLabels } from '../model/record-file.js';
import { writeRecordFiles } from './record-files.js';
import { copyData } from './copy-data.js';
import { readFileCredentials } from './credentials.js';

/** Whether zkd may choose the ports again: the user has given none, and no member has run with them. */
export const mayChoosePortsAgain = (observed: ObservedEnsemble): boolean =>
  observed.record === undefined || (observed.record.settings.clientPort === 'auto' && isNeverStarted(observed));

const mountsOf = ({ volumes }: ContainerSummary): VolumeMount[] =>
  Object.entries(volumes).map(([target, volume]) => ({ volume, target }));

export const createOneEnginePlacement = (engine: Engine): Placement => ({
  updatesImageConf: true,
  settings: (explicitSettings) => explicitSettings,
  image: async (choice) => choice,

  async placeNew({ name, settings, explicitSettings, preferredPort: preferred }, refused) {
    const { ports, movedFrom } = await choosePorts(engine, name, settings, explicitSettings.clientPort, {
      refused,
      preferred,
    });
    const moved = `${movedFrom} free; using ports from ${ports[1]} on instead (choose others with --client-port)`;
    return { ports, questions: [], warnings: movedFrom === null ? [] : [moved] };
  },

  placeAdditional: async (record, ids, refused) => ({ ports: await withAdditionalPorts(engine, record, ids, refused) }),

  async portsAfter(observed, record, { clientPort, bind = record.settings.bind }, refused) {
    if (bind !== record.settings.bind) await checkBindAddress(engine, bind);
    if (typeof clientPort !== 'number' && mayChoosePortsAgain(observed))
      return choosePortsForUnstarted(engine, record, refused);
    if (typeof clientPort !== 'number' || clientPort === firstPort(record)) return record.ports;
    // New ports must not overlap the present ones, because members move one by one.
    return requirePortsFrom(engine, clientPort, {
      ids: memberIds(record),
      bind,
      inUse: recordInUse(observed)?.ports ?? {},
    });
  },

  prerequisites: async () => ((await engine.createsDependenciesFirst()) ? ['network', 'volumes'] : []),
  spec: async (member, { members, record, network }) => memberContainerSpec(member, members, record, network),
  explainPortConflict: (bind, port, details) => explainPortTaken(engine, bind, port, details),

  createNetwork: (spec) => engine.createNetwork(spec),
  async createLabelVolume(name, labels) {
    await engine.createVolume(name, labels);
  },
  async markRecordPending(record) {
    await engine.createVolume(settingsVolumeName(record.cluster, PENDING_REVISION), pendingMarkLabels(record));
  },
  copyRecordToMembers: (record) => writeRecordFiles(engine, record),
  preserveData: (data, observed) => copyData(engine, data, observed),
  async releaseVolumes({ mounts }) {
    // The order matters: `up` removes a log that has no snapshots.
    for (const { volume } of mounts) await engine.removeVolume(volume);
  },

  readCredentials: (_record, containers) => readFileCredentials(engine, containers),
  secrets: (record, containers) =>
    createSecrets(engine, record, { keyContainers: containers, credentialContainers: containers }),
  async storeNextKeys(_record, keys, containers) {
    await Promise.all(containers.map((id) => engine.writeFiles(id, [nextKeysFile(keys)])));
  },
  configure: (request) => configureMember(engine, request),
  pinClientPort: (containerId, port) => pinClientPort(engine, containerId, port),
  isConfigured: (request) => isConfigured(engine, request),
  writeFiles: (request) =>
    writeMemberFiles(engine, { ...request, members: initialServerList(request.member, request.members) }),

  async resetServerList(request) {
    const present = await engine.readFiles(request.containerId, volumeTarget('conf'));
    await writeMemberFiles(
      engine,
      { ...request, members: initialServerList(request.member, request.members) },
      present,
    );
  },
  mountsOf: async (container) => mountsOf(container),
  runOnFiles: ({ record, member, command }) =>
    withFilesContainer(engine, { record, id: member.id, mounts: mountsOf(member.container) }, (containerId) =>
      engine.exec(containerId, { command }),
    ),
  runAdmin: ({ container, args, credential, line }) =>
    engine.exec(container, {
      command: ['/bin/bash', '-c', `${TUNE_ZKCLI}; exec zkCli.sh "$@"`, 'zkd', ...args],
      stdin: `addauth digest ${credential}\n${line}\nquit\n`,
    }),
});
