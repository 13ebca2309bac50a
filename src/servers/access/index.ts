/**
 * Reaches a server beyond its client port: its log, its files, a shell and its runtime state. Other modules import only
 * from this file.
 */
export { limitOf, RAISE_TIMEOUT, type AccessOptions } from './access-options.js';
export { composeCommand, isAnonymousVolume, type ComposeService } from '../../engine/index.js';
export { ContainerAccess } from './container-access.js';
export { findClientPorts, type PortSearch } from './client-ports.js';
export { isUsedFolder } from './container-config.js';
export { readContainerStartFacts, type ContainerStartFacts } from './container-start.js';
export { readContainerSetup } from './container-setup.js';
export {
  findContainerAccess,
  findRunningContainers,
  findStoppedContainers,
  inspectAll,
  isOnThisMachine,
} from './find-container.js';
export { RUN_AS_OWNER } from './find-server.js';
export { measureCpu, type CpuFacts, type CpuLimit } from './cpu-facts.js';
export { HostAccess } from './host-access.js';
export { collectLog, createLogCursor, decodeLines } from './log-stream.js';
export { BEHIND_TUNNEL, NO_CONTAINER, NOT_SELECTED, ON_THIS_MACHINE, withoutAccess } from './no-access.js';
export { withOpenShell } from './open-shell-access.js';
export type { ClientPods, Platform, PodAtAddress, ReplacedClaims } from './platform.js';
export { describeCrashLoop, describeExit } from './pod-crash.js';
export type { ContainerExit, PodMount, PodObstacle, PodPlacement, PodState, ProbeFailure } from './pod-state.js';
export { openProgramShell } from './program-shell.js';
export { parseDisk, parseKernelSocket, readProcessFacts, type ProcessFacts } from './process-facts.js';
export type { Disk, ServerSetup } from './server-setup.js';
export {
  DEFAULT_CLIENT_PORT,
  findConfigFile,
  hasServerImage,
  isServerCommand,
  mentionsZooKeeper,
  startsOtherServer,
  startsServer,
  type ContainerLaunch,
} from './recognize-container.js';
export { RemoteFile } from './remote-file.js';
export { AdminShell } from './admin-shell.js';
export { runScript } from './run-script.js';
export type {
  AssignedAddress,
  ContainerRun,
  DataLocation,
  HelperPod,
  Listing,
  LogCursor,
  LogOptions,
  LogStream,
  LogStreamOptions,
  ServerAccess,
  ServerFolders,
  ServerLog,
  ServerRuntime,
} from './server-access.js';
export { openFilesThroughShell } from './shell-files.js';
export type { Scope, Shell } from './shell.js';
export { readStartFacts, type StartFacts } from './start-facts.js';
export { ifAvailable, isNodeUnavailable, requireAvailable, Unavailable, type Machine } from './unavailable.js';

/** Loads the access that copies a container's files, which only commands with --from-container need. */
export const loadCopyingContainerAccess = () => import('./copying-container-access.js');
export { selectClientPort, toNetworkSettings } from './network-settings.js';
